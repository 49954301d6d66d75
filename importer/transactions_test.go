package importer

import (
	"strings"
	"testing"
)

// TestNoStepIsLost checks that an unrecognised step reaches the model, which rejects it.
func TestNoStepIsLost(t *testing.T) {
	for _, tc := range []struct{ name, step, want string }{
		{"a known function", `{"op":"get","key":"a","value":[4]}`, `["r","a",[4]]`},
		{"a list with another name for one", `["Fetch","a",[4]]`, `["r","a",[4]]`},
		{"an answer with a name of its own", `{"op":"get","key":"a","result":[4],"value":null}`,
			`["r","a",[4]]`},
		{"an unknown function", `{"op":"peek","key":"a","value":[4]}`, `["peek","a",[4]]`},
		{"a function that is called a type", `{"type":"peek","key":"a","value":[4]}`,
			`["peek","a",[4]]`},
		{"no known key", `{"op":"get","shelf":"a","value":[4]}`, `"shelf":"a"`},
		{"a field of unknown meaning", `{"op":"get","key":"a","shelf":3,"value":[4]}`, `"shelf":3`},
		{"a step that failed", `{"op":"append","key":"a","value":4,"status":"failed"}`,
			`"status":"failed"`},
	} {
		t.Run(tc.name, func(t *testing.T) {
			file := `{"op":"txn","value":[` + tc.step + `],"start":1,"end":2}`
			r, err := Read(strings.NewReader(file), Options{})
			if err != nil {
				t.Fatal(err)
			}
			if got := brief(r.History); !strings.Contains(got, tc.want) {
				t.Errorf("got %s, want %s in it", got, tc.want)
			}
			understood := tc.want[0] == '['
			if got := remarks(r); strings.Contains(got, "is not understood") == understood {
				t.Errorf("got remarks %q", got)
			}
		})
	}
}
