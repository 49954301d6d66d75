package nemesis

import (
	"reflect"
	"testing"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
)

func TestSchemaHasAllKeysOfAPlan(t *testing.T) {
	schema, err := yamldoc.Read("../schemas/plan.json")
	if err != nil {
		t.Fatal(err)
	}
	for field := range reflect.TypeFor[planFile]().Fields() {
		if key := field.Tag.Get("json"); !schema.At("properties").At(key).IsMap() {
			t.Errorf("the schema lacks %s; add it to planFile in command/schema", key)
		}
	}
}
