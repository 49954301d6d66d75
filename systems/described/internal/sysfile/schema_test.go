package sysfile

import (
	"encoding/json"
	"maps"
	"os"
	"slices"
	"testing"
)

// The keys of these maps are in no Go type, so the generator of the schema has its own lists.
func TestSchemaHasAllOperations(t *testing.T) {
	type object struct{ Properties map[string]object }
	var file object
	raw, err := os.ReadFile("../../../../schemas/system.json")
	if err == nil {
		err = json.Unmarshal(raw, &file)
	}
	if err != nil {
		t.Fatal(err)
	}
	expect := func(parent object, key string, operations []Operation) {
		got := slices.Sorted(maps.Keys(parent.Properties[key].Properties))
		if want := slices.Sorted(slices.Values(OperationNames(operations))); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v; edit command/schema/descriptions.yaml",
				key, got, want)
		}
	}
	expect(file, "operations", ExtraOperations())
	expect(file, "versions", BasicOperations())
	for name, operations := range NativeOperations() {
		expect(file.Properties["workloads"], name, operations)
	}
}
