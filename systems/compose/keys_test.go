package compose

import (
	"flag"
	"fmt"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/compose-spec/compose-go/v2/types"
)

var update = flag.Bool("update", false, "rewrite the manual's list of keys")

func TestEveryKeyHasOneRule(t *testing.T) {
	found := map[string]bool{}
	var walk func(typ reflect.Type, key string)
	walk = func(typ reflect.Type, key string) {
		switch kind := typ.Kind(); {
		case treatmentOf(key) != "":
			found[key] = true
		case kind == reflect.Pointer, kind == reflect.Map, kind == reflect.Slice:
			walk(typ.Elem(), key)
		case kind == reflect.Struct:
			for f := range typ.Fields() {
				if below, ok := keyOf(key, f); ok {
					walk(f.Type, below)
				}
			}
		default:
			t.Errorf("%s has no rule", key)
		}
	}
	walk(reflect.TypeFor[types.Project](), "/")
	for _, r := range rules {
		for key := range strings.FieldsSeq(r.keys) {
			if !found[key] {
				t.Errorf("%s is not a key, or has another rule", key)
			}
			delete(found, key)
		}
	}
}

func TestManualListsTheRules(t *testing.T) {
	const page = "../../docs/reference/COMPOSE.md"
	const head = "| Compose keys | in a run |\n|---|---|\n"
	var table strings.Builder
	for _, r := range rules {
		// A key of a service and a top-level key, such as models, can look the same.
		keys := slices.Compact(displayKeys(strings.Fields(r.keys)))
		fmt.Fprintf(&table, "| `%s` | **%s**: %s |\n",
			strings.Join(keys, "`, `"), r.treatment, r.remark)
	}
	text, err := os.ReadFile(page)
	if err == nil && *update {
		old := regexp.MustCompile(regexp.QuoteMeta(head) + `(\|.*\n)*`)
		text = old.ReplaceAllLiteral(text, []byte(head+table.String()))
		err = os.WriteFile(page, text, 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(text), head+table.String()+"\n") {
		t.Error("the manual's list of keys is out of date; run make reference")
	}
}
