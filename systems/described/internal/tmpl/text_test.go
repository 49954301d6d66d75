package tmpl

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
)

// decode returns the template or the condition with the given text.
func decode[T any](t *testing.T, text string) (v T) {
	t.Helper()
	doc, err := yamldoc.Parse("file.yaml", fmt.Sprintf("key: %q", text))
	if err == nil {
		err = doc.At("key").Decode(&v)
	}
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func TestTemplatesCannotNameInternalFields(t *testing.T) {
	for _, name := range []string{".All", ".NodeData", ".ReadOnly", ".Node.KindIndex"} {
		err := decode[Text](t, "{{"+name+"}}").CheckNames(ResponseData{}, nil)
		if strings.Count(fmt.Sprint(err), name) != 1 {
			t.Errorf("got %v, want an error that refuses %s and does not suggest it", err, name)
		}
	}
}

func TestConditions(t *testing.T) {
	type values = []string // of .JSON.x
	truthy := values{`true`, `1`, `-0.5`, `10`, `"busy"`, `[0]`, `{"a":0}`}
	falsy := values{`false`, `0`, `0.0`, `-0`, `""`, `null`, `[]`, `{}`}
	for when, c := range map[string]struct{ holds, fails values }{
		`{{.JSON.x}}`:                            {truthy, falsy},
		" {{.JSON.x}}\n":                         {values{`"true"`}, values{`"false"`, `"False\n"`, `"0"`}},
		`{{json .JSON.x}}`:                       {truthy, falsy},
		`{{not .JSON.x}}`:                        {falsy, truthy},
		`{{and .JSON .JSON.x}}`:                  {truthy, falsy},
		`{{or .JSON.x .JSON.missing}}`:           {truthy, falsy},
		`{{with .JSON.x}}yes{{end}}`:             {truthy, falsy},
		`{{if .JSON.x}}true{{else}}false{{end}}`: {truthy, falsy},
		`{{if .JSON.x}}true{{else}}no{{end}}`:    {truthy, falsy},
		`{{range .JSON.x}}{{.}}{{end}}`:          {values{`[false,true]`}, values{`[false,false]`}},
		`{{.JSON.missing}}`:                      {nil, values{`"no value"`}},
		``:                                       {nil, truthy},
		`{{eq .JSON.x 0}}`:                       {values{`0`, `"0"`}, values{`1`, `null`}},
		`{{eq .JSON.x "0" "7"}}`:                 {values{`0`, `7`, `"7"`}, values{`1`, `"07"`}},
		`{{ne .JSON.x ""}}`:                      {values{`0`}, values{`""`}},
		`{{eq .JSON.x nil}}`:                     {values{`null`}, values{`0`}},
		`{{gt .JSON.x 9}}`:                       {values{`10`, `9.5`}, values{`0`, `9`}},
		`{{eq .JSON.x 9007199254740993}}`:        {values{`9007199254740993`}, values{`9007199254740992`}},
		`{{eq (printf "%s" .JSON.x) "0"}}`:       {values{`0`}, values{`1`}},
		`{{eq (b64 .JSON.x) "MA=="}}`:            {values{`0`, `"0"`}, values{`1`}},
	} {
		condition := decode[Predicate](t, when)
		for want, all := range map[bool]values{true: c.holds, false: c.fails} {
			for _, x := range all {
				body := `{"x":` + x + `}`
				got, err := condition.Holds(ResponseData{Body: body, JSON: DecodeJSON([]byte(body))})
				if got != want || err != nil {
					t.Errorf("%s of %s: got %v, %v, want %v", when, body, got, err, want)
				}
			}
		}
	}
}

func TestTextThatBeginsWithANumberIsNotJSON(t *testing.T) {
	if got := DecodeJSON([]byte("404 not found")); got != nil {
		t.Errorf("got %v", got)
	}
}

func TestOnlyNumbersOfGRPCAreQuotedZeros(t *testing.T) {
	const full = `{"all":[{"count":"0","text":"0"}]}`
	message := MarkQuotedZeros(DecodeJSON([]byte(full)), DecodeJSON([]byte(`{"all":[{"text":"0"}]}`)))
	when := decode[Predicate](t, `{{range .JSON.all}}{{and .text (not .count)}}{{end}}`)
	if holds, err := when.Holds(ResponseData{JSON: message}); !holds {
		t.Errorf("the condition does not hold: %v", err)
	}
	if got, err := json.Marshal(message); string(got) != full {
		t.Errorf("got %s, %v, want %s", got, err, full)
	}
}

func TestArithmetic(t *testing.T) {
	data := ResponseData{JSON: DecodeJSON([]byte(`{"zero":0,"text":"7","id":18446744073709551615,
		"list":["a","b"]}`))}
	for text, want := range map[string]string{
		"{{add .JSON.zero 1}} {{sub .JSON.text 8}}": "1 -1",
		`{{add (trim " 1\n") 1}}`:                   "2",
		"{{mul 2 3}} {{div 7 2}} {{mod -1 3}}":      "6 3 2",
		"{{sub .JSON.id 1}}":                        "18446744073709551614",
		"{{index .JSON.list (sub 2 1)}}":            "b",
		"{{eq .JSON.text (add 3 4)}}":               "true",
		"{{add .JSON.missing 1}}":                   "",
		"{{div 1 0}}":                               "error",
		"{{add 1.5 1}}":                             "error",
	} {
		got, err := decode[Text](t, text).RenderOptional(data)
		if err != nil {
			got = "error"
		}
		if got != want {
			t.Errorf("%s: got %q, %v; want %q", text, got, err, want)
		}
	}
}
