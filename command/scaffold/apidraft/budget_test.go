package apidraft

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// levels returns n copies of a line, in which THIS is its number and BELOW the number before.
func levels(n int, line string) (text string) {
	for i := range n {
		text += strings.NewReplacer("THIS", fmt.Sprint(i+1), "BELOW", fmt.Sprint(i)).Replace(line)
	}
	return text
}

// withBody returns the beginning of a description whose write has the schema at ref.
func withBody(ref string) string {
	return `openapi: 3.0.0
paths: {/a: {get: {}, put: {requestBody: {content: {application/json: {schema: {$ref: "` + ref +
		`"}}}}}}}
`
}

const (
	schemas    = "components:\n schemas:\n"
	schemaPath = "#/components/schemas/"
)

func TestACommonBaseIsInheritedOnce(t *testing.T) {
	for _, key := range []string{"allOf", "oneOf", "anyOf"} {
		below := `{$ref: "` + schemaPath + `LBELOW"}`
		got, err := draftOf(t, "api.yaml", withBody(schemaPath+"L60")+schemas+
			"  L0: {properties: {name: {}}}\n"+levels(60, "  LTHIS: {"+key+": ["+below+", "+below+"]}\n"))
		wantLines(t, got, err, map[bool]string{true: "json: {name: $name}}"}[key == "allOf"])
	}
}

// spend drafts the first of the files, given as names and texts, with a budget.
func spend(t *testing.T, b *budget, files ...string) error {
	t.Helper()
	t.Chdir(t.TempDir())
	for i := 0; i < len(files); i += 2 {
		if err := os.WriteFile(files[i], []byte(files[i+1]), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	_, err := from([]string{files[0]}, ".", b)
	return err
}

func TestEveryExpansionIsBounded(t *testing.T) {
	object := func(ref string) string {
		return strings.ReplaceAll("{required: ["+levels(12, "fTHIS, ")+"], properties: {"+
			levels(12, `fTHIS: {$ref: "REF"}, `)+"}}\n", "REF", ref)
	}
	long := strings.Repeat("x", 100_000)
	manyFiles := []string{"a.yaml", withBody("9.yaml"), "0.yaml", "{}"}
	for i := range 9 {
		manyFiles = append(manyFiles, fmt.Sprint(i+1, ".yaml"), object(fmt.Sprint(i, ".yaml")))
	}
	for _, c := range []struct {
		why, place string // without a place, the description needs only little of the budget
		files      []string
	}{
		{"required fields", "", []string{"a.yaml",
			withBody(schemaPath+"T") + schemas + "  T: " + object(schemaPath+"T")}},
		{"a long value", "", []string{"a.yaml", withBody(schemaPath+"T") + schemas +
			"  T: " + object(schemaPath+"E") + "  E: {enum: [" + long + "]}"}},
		{"a chain of bases", "PUT /a", []string{"a.yaml", withBody(schemaPath+"L500") + schemas +
			"  L0: {}\n" + levels(500,
			`  LTHIS: {allOf: [{$ref: "`+schemaPath+`LBELOW"}], properties: {fTHIS: {}}}`+"\n")}},
		{"references to an extension", "", []string{"a.yaml",
			withBody("#/x-9") + "x-0: {}\n" + levels(9, "x-THIS: "+object("#/x-BELOW"))}},
		{"references to files", "", manyFiles},
		{"aliases of a text", "", []string{"a.yaml",
			withBody("#/x-b") + "x-a: &a " + long + "\nx-b: [" + levels(99, "*a, ") + "]"}},
		{"nesting", "", []string{"a.yaml",
			withBody("#/x-a") + "x-a: " + levels(300, "[") + levels(300, "]")}},
		{"aliases of aliases", "PUT /a", []string{"a.yaml", withBody("#/x-b") + "x-0: &a0 [1]\n" +
			levels(40, "x-THIS: &aTHIS ["+strings.Repeat("*aBELOW, ", 20)+"]\n") + "x-b: {example: *a40}"}},
		{"merged keys", "the description", []string{"a.yaml", withBody("#/x-0") + "x-0: &a0 {}\n" +
			levels(300, "x-THIS: &aTHIS {<<: *aBELOW, kTHIS: 1}\n")}},
		{"a recursive message", "", []string{"a.proto", `syntax = "proto2"; message T {` +
			levels(12, "required T fTHIS = THIS;") +
			"} service S { rpc Put(T) returns (T); rpc Get(T) returns (T); }"}},
	} {
		t.Run(c.why, func(t *testing.T) {
			err := spend(t, &budget{spent: maxValues - 200_000}, c.files...) // the rest only takes time
			want := c.files[0] + ": " + c.place
			if c.place == "" && err == nil {
				return
			}
			if err == nil || !strings.HasPrefix(err.Error(), want) ||
				!strings.Contains(err.Error(), "too large") {
				t.Errorf("got %v, want a refusal at %s", err, want)
			}
		})
	}
}

func TestALargeAPINeedsLessThanATenthOfTheBudget(t *testing.T) {
	const pairs = 225
	fields := levels(14, "someFieldTHIS: {type: string, description: "+levels(40, "word ")+"}, ")
	var b budget
	err := spend(t, &b, "api.yaml", "openapi: 3.0.0\npaths:\n"+
		levels(pairs, `  /notesTHIS: {get: {}, post: {requestBody: {content: {application/json: `+
			`{schema: {$ref: "`+schemaPath+`TTHIS"}}}}}}`+"\n")+schemas+"  T0: {}\n"+
		levels(pairs, "  TTHIS: {properties: {"+fields+`part: {$ref: "`+schemaPath+`TBELOW"}}}`+"\n"))
	if err != nil || b.spent > maxValues/10 {
		t.Errorf("got %v, and spent %d of %d", err, b.spent, maxValues)
	}
}
