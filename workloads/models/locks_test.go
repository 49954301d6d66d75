package models

import (
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/importer"
)

// Each operation is a process and "+" for acquire or "-" for release, with "?" if it has no
// response.
func TestReentrantMutexAndSemaphore(t *testing.T) {
	for _, tc := range []struct {
		name, model, initial, ops string
		want                      check.Validity
	}{
		{"the owner acquires again", "reentrant-mutex", "", "0+ 0+ 0- 0- 1+", check.Valid},
		{"the owner has released once of twice", "reentrant-mutex", "", "0+ 0+ 0- 1+", check.Invalid},
		{"two owners", "reentrant-mutex", "", "0+ 1+", check.Invalid},
		{"an owner that may have released", "reentrant-mutex", "", "0+ 0+ 0-? 1+", check.Valid},
		{"an owner that disappears", "reentrant-mutex", "", "0+ 0+? 1+ 1-", check.Valid},
		{"an owner that had no answer once, and has acquired it since", "reentrant-mutex", "",
			"0+? 0+ 1+", check.Invalid},
		{"an owner that may have acquired it twice", "reentrant-mutex", "", "0+? 0+ 0- 1+", check.Valid},
		{"one free place, and two that take it", "reentrant-mutex", "", "0+ 0-? 1+ 2+", check.Invalid},
		{"as many as there are permits", "semaphore", "2", "0+ 1+ 0- 2+", check.Valid},
		{"one more than there are permits", "semaphore", "2", "0+ 1+ 2+", check.Invalid},
		{"unknown number of permits", "semaphore", "", "0+ 1+ 2+", check.Unknown},
		{"an acquire was refused with one holder", "semaphore", "", "0+ 1+! 0- 0+ 1+", check.Invalid},
		{"an acquire was refused with two holders", "semaphore", "", "0+ 1+ 2+! 0- 2+", check.Valid},
	} {
		t.Run(tc.name, func(t *testing.T) {
			var b strings.Builder
			b.WriteString("{:process :nemesis :type :info :f :start}\n")
			for op := range strings.FieldsSeq(tc.ops) {
				f, end := "acquire", "ok"
				if op[1] == '-' {
					f = "release"
				}
				switch op[2:] {
				case "?":
					end = "info"
				case "!":
					end = "fail"
				}
				b.WriteString("{:process " + op[:1] + " :type :invoke :f :" + f + "}\n" +
					"{:process " + op[:1] + " :type :" + end + " :f :" + f + "}\n")
			}
			r, err := importer.Read(strings.NewReader(b.String()), importer.Options{})
			if err != nil {
				t.Fatal(err)
			}
			h := r.History
			if tc.initial != "" {
				if h, err = WithInitial(h, tc.model, tc.initial); err != nil {
					t.Fatal(err)
				}
			}
			res := checkModel(t, h, tc.model)
			if res.Validity != tc.want {
				t.Errorf("got %v (%s), want %v", res.Validity, res.Reason, tc.want)
			}
			for _, f := range res.Findings {
				if last := int64(h.Ops.Len() - 2); f.Wrong == nil || f.Wrong.Op != last {
					t.Errorf("got %+v as wrong, want the last acquire, %d", f.Wrong, last)
				}
			}
		})
	}
}
