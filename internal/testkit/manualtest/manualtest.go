// Package manualtest compares the tables of docs/reference with the code.
package manualtest

import (
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Section is the text of a page between two headings.
type Section string

// Read returns the sections of a page that have these headings, joined.
func Read(t testing.TB, path string, headings ...string) (s Section) {
	t.Helper()
	page, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for _, heading := range headings {
		_, rest, ok := strings.Cut(string(page), "# "+heading+"\n")
		if !ok {
			t.Fatalf("%s has no heading %q", path, heading)
		}
		text, _, _ := strings.Cut(rest, "\n#")
		s += Section(text)
	}
	return s
}

var (
	tableRow = regexp.MustCompile(`(?m)^\| (.*?) \|(?:.*\|)? (.*) \|$`)
	codeSpan = regexp.MustCompile("`(.*?)`")
)

// Rows returns the names in backquotes in the first column of the tables, in order, and the last
// cell of the row of each name.
func (s Section) Rows() (names []string, lastCell map[string]string) {
	lastCell = map[string]string{}
	for _, row := range tableRow.FindAllStringSubmatch(string(s), -1) {
		for _, name := range codeSpan.FindAllStringSubmatch(row[1], -1) {
			names, lastCell[name[1]] = append(names, name[1]), row[2]
		}
	}
	return names, lastCell
}

// CheckJSON fails the test unless s names each JSON field of a type at any depth, and has no row
// for another field. It does not look inside the fields that are described elsewhere.
func (s Section) CheckJSON(t testing.TB, document reflect.Type, describedElsewhere ...string) {
	t.Helper()
	exists := map[string]bool{}
	var walk func(path string, typ reflect.Type)
	walk = func(path string, typ reflect.Type) {
		if k := typ.Kind(); k == reflect.Pointer || k == reflect.Slice || k == reflect.Map {
			walk(path, typ.Elem())
		}
		if typ.Kind() != reflect.Struct {
			return
		}
		for field := range typ.Fields() {
			name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			if name == "" && field.Anonymous {
				walk(path, field.Type)
			}
			if name == "" || name == "-" {
				continue
			}
			exists[name] = true
			if !strings.Contains(string(s), "`"+name+"`") {
				t.Errorf("the manual does not describe the field %s%s", path, name)
			}
			if !slices.Contains(describedElsewhere, path+name) {
				walk(path+name+".", field.Type)
			}
		}
	}
	walk("", document)
	names, _ := s.Rows()
	for _, name := range names {
		if !exists[name] {
			t.Errorf("the manual describes the field %s, which does not exist", name)
		}
	}
}
