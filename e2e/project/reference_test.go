package project_test

import (
	stdcmp "cmp"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/nemesis"
)

var update = flag.Bool("update", false, "rewrite the generated pages of docs/reference")

// checkGenerated compares the generated part of a page with want, or rewrites it.
func checkGenerated(t *testing.T, page, want string) {
	t.Helper()
	const marker = "<!-- make reference writes the rest of this page. -->\n"
	intro, got, _ := strings.Cut(readText(t, os.DirFS(root(t)), page), marker)
	if *update {
		err := os.WriteFile(filepath.Join(root(t), page), []byte(intro+marker+want), 0o644)
		if err != nil {
			t.Fatal(err)
		}
	} else if d := cmp.Diff(got, want); d != "" {
		t.Errorf("%s is out of date; run make reference (-got +want):\n%s", page, d)
	}
}

// escapeCell makes plain text safe for a cell of a Markdown table.
var escapeCell = strings.NewReplacer("|", `\|`, "*", `\*`, "<", "&lt;", "\n", " ").Replace

func codeList(words []string) string { return "`" + strings.Join(words, "`, `") + "`" }

func TestManualListsTheFaults(t *testing.T) {
	var page strings.Builder
	family := ""
	for _, f := range (nemesis.Catalog{}).Faults() {
		if f.Family() != family {
			family = f.Family()
			fmt.Fprintf(&page, "\n## %s\n\n| fault | effect | parameters |\n|---|---|---|\n", family)
		}
		var params []string
		for _, p := range nemesis.ParamsOf(f) {
			if !slices.Contains([]string{"target", "for", "when"}, p.Key) {
				params = append(params, "`"+p.Key+"`: "+escapeCell(p.Doc))
			}
		}
		fmt.Fprintf(&page, "| `%s` | %s | %s |\n",
			f.Name(), escapeCell(f.Doc()), strings.Join(params, "<br>"))
	}
	checkGenerated(t, "docs/reference/FAULT_LIST.md", page.String())
}

func TestManualListsTheKeys(t *testing.T) {
	page := keysPage{sectionOf: map[string]string{}}
	for _, kind := range []string{"system", "settings", "suite", "known", "plan", "regression"} {
		var file keySchema
		text := readText(t, os.DirFS(root(t)), "schemas/"+kind+".json")
		if err := json.Unmarshal([]byte(text), &file); err != nil {
			t.Fatal(err)
		}
		page.definitions = file.Definitions
		fmt.Fprintf(&page, "\n## %s\n\n%s.\n", kind, file.Title)
		page.writeObject(kind, kind+": ", &file)
	}
	checkGenerated(t, "docs/reference/KEYS.md", page.String())
}

// keySchema is the part of a JSON Schema that the page of keys shows.
type keySchema struct {
	Title, Description         string
	Ref                        string                `json:"$ref"`
	Definitions                map[string]*keySchema `json:"$defs"`
	Properties                 map[string]*keySchema
	AdditionalProperties       json.RawMessage
	AnyOf                      []*keySchema
	Items                      *keySchema
	Enum                       []any
	EnumDescriptions, Required []string
}

// sharedTitles names the objects that several keys share, by the path of the first such key.
var sharedTitles = map[string]string{
	"system: cas":                "system: request",
	"system: errors":             "system: rule",
	"system: faults.NAME.inject": "system: action",
	"system: mysql":              "system: SQL client",
	"system: operations.append":  "system: operation",
	"suite: faults":              "suite: entry",
}

// keysPage has a section for each object of the schemas.
type keysPage struct {
	strings.Builder
	definitions map[string]*keySchema // of the current kind of file
	sectionOf   map[string]string     // by the fingerprint of an object, or of one of its keys
}

// resolve returns the object or enumeration that a value, or each of its elements, may be, or nil.
// suffix is ".NAME" for the elements of a map.
func (p *keysPage) resolve(s *keySchema) (found *keySchema, suffix string) {
	if s == nil || s.Properties != nil || s.EnumDescriptions != nil {
		return s, ""
	}
	for _, form := range append([]*keySchema{p.definitions[path.Base(s.Ref)], s.Items}, s.AnyOf...) {
		if found, suffix = p.resolve(form); found != nil {
			return found, suffix
		}
	}
	var element keySchema
	// The value of a parameter has the schema "words" of a list of faults, but is seldom such a list.
	if json.Unmarshal(s.AdditionalProperties, &element) == nil && path.Base(element.Ref) != "words" {
		found, _ = p.resolve(&element)
	}
	return found, ".NAME"
}

// writeObject writes the keys of an object, and then a section for each new object below it, whose
// title begins with prefix. A key that an earlier section describes gets only a link.
func (p *keysPage) writeObject(title, prefix string, object *keySchema) {
	var rows string
	children, repeated := map[string]*keySchema{}, map[string][]string{}
	for _, key := range collect.SortedKeys(object.Properties) {
		value := object.Properties[key]
		meaning := escapeCell(value.Description)
		if child, suffix := p.resolve(value); child != nil && child.Properties != nil {
			keyPath := prefix + key + suffix
			section, isNew := p.claim(child, stdcmp.Or(sharedTitles[keyPath], keyPath))
			if isNew {
				children[section] = child
			}
			meaning += " Keys: " + sectionLink(section) + "."
		} else if child != nil {
			for i, text := range child.EnumDescriptions {
				meaning += fmt.Sprintf("<br>`%v`: %s", child.Enum[i], escapeCell(text))
			}
		}
		row := "| `" + key + "` | " + meaning + " |\n"
		if section, isNew := p.claim(row, title); isNew {
			rows += row
		} else {
			repeated[section] = append(repeated[section], key)
		}
	}
	if rows != "" {
		fmt.Fprintf(p, "\n| key | meaning |\n|---|---|\n%s", rows)
	}
	for _, section := range collect.SortedKeys(repeated) {
		fmt.Fprintf(p, "\nAs in %s: %s.\n", sectionLink(section), codeList(repeated[section]))
	}
	if object.Required != nil {
		fmt.Fprintf(p, "\nRequired: %s.\n", codeList(object.Required))
	}
	for _, section := range collect.SortedKeys(children) {
		fmt.Fprintf(p, "\n### %s\n", section)
		p.writeObject(section, section+".", children[section])
	}
}

// claim returns the section that shows an object or a row. A new one goes to the proposed section.
func (p *keysPage) claim(content any, proposed string) (section string, isNew bool) {
	fingerprint, _ := json.Marshal(content) // it came from JSON
	if earlier, ok := p.sectionOf[string(fingerprint)]; ok {
		return earlier, false
	}
	p.sectionOf[string(fingerprint)] = proposed
	return proposed, true
}

func sectionLink(title string) string { return "[" + title + "](#" + anchorOf(title) + ")" }
