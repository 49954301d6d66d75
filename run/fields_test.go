package run

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/store"
)

// table writes operations that do not overlap as CSV. names and the rows lack the times.
func table(names string, rows ...string) string {
	text := "start,end," + names + "\n"
	for i, row := range rows {
		text += fmt.Sprintf("%d,%d,%s\n", 2*i+1, 2*i+2, row)
	}
	return text
}

// checkText checks a file with this text.
func checkText(t *testing.T, text string, opts CheckOptions) *CheckedRun {
	t.Helper()
	path := filepath.Join(t.TempDir(), "history")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	saved, err := store.Open("", path)
	if err != nil {
		t.Fatal(err)
	}
	defer saved.Close()
	opts.Timeout = time.Minute
	j, err := Check(t.Context(), saved, opts)
	if err != nil {
		t.Fatal(err)
	}
	return j
}

// TestEveryFieldIsCheckedOrNamed checks that a field that varies is used, or is named in a note,
// and that no verdict rests on leaving out a field that could change it. Each hint is tried as
// well.
func TestEveryFieldIsCheckedOrNamed(t *testing.T) {
	const valid, invalid, unknown = check.Valid, check.Invalid, check.Unknown
	sums := func(field, last string) string {
		return table("op,value,"+field, "add,3,3", "add,5,8", "add,2,"+last)
	}
	previous := func(field string) string {
		return table("op,value,"+field, "put,11,", "put,22,11", "put,33,22", "put,44,11", "get,44,")
	}
	twoKeys := table("op,key,register,value", "put,x,a,1", "put,x,a,2", "get,x,b,2")
	deletes := func(first string) string {
		return table("op,key,value,status", "put,x,1,200", "delete,"+first+",,200", "delete,x,,404")
	}
	locks := table("op,client,arg", "lock,1,a", "lock,2,b", "unlock,1,a", "unlock,2,b")
	for _, tc := range []struct {
		name, file, model, rules string
		want                     check.Validity
		says                     string // part of the reason or the notes
	}{
		{name: "right sums", file: sums("output", "10"), want: valid},
		{name: "a lost update", file: sums("output", "5"), model: "counter", want: unknown,
			says: "--map 'answer=.output' if it is, --map 'unchecked=.output' if not"},
		{name: "a lost update in named sums", file: sums("output", "5"), model: "counter",
			rules: "answer=.output", want: invalid},
		{name: "numbers that are no sums", file: sums("output", "5"), rules: "unchecked=.output",
			want: valid},
		{name: "named sums that equal the amounts", model: "counter", rules: "answer=.output",
			file: table("op,value,output", "add,1,1", "add,1,1"), want: unknown, says: "only repeats"},
		{name: "amounts in the field of the answers", rules: "answer=.value",
			file: table("op,value", "add,1", "add,2", "read,3"), want: valid},
		{name: "sums beside reads that answer in the field of the amounts", model: "counter",
			file: table("op,value,result", "incr,,1", "read,1,", "incr,,2", "incr,,2"), want: unknown,
			says: "whether .result of each increment is the new sum"},
		{name: "sums in a field of unknown meaning", file: sums("total", "5"), want: unknown,
			says: "answer=.total"},
		{name: "that field, named", file: sums("total", "5"), model: "counter", rules: "answer=.total",
			want: invalid},
		{name: "sums in Jepsen's format", model: "counter", want: unknown, says: "is the new sum",
			file: jepsen("add [:c 3] -> [:c 3]\nadd [:c 5] -> [:c 8]\nadd [:c 2] -> [:c 5]")},
		{name: "sums of a counter that may be stale", model: "eventual-counter", want: valid,
			file: table("op,value,output", "add,3,3", "add,5,5", "add,1,4", "read,,9")},
		{name: "previous values", file: previous("old"), want: unknown,
			says: ".old of a put has values that were written before"},
		{name: "previous values, accepted", file: previous("old"), rules: "unchecked=.old", want: valid},
		{name: "previous values in a field of unknown meaning", file: previous("was"), want: unknown,
			says: "the meaning of .was is not known"},
		{name: "a cas that returns what it found", want: unknown, says: ".output of a cas",
			file: table("op,value,old,new,output", "put,1,,,", "cas,,1,2,1", "cas,,1,3,2")},
		{name: "revisions that writes return", want: unknown, says: "--map unchecked=.output",
			file: table("op,value,output", "put,1,701", "put,2,705", "get,,2")},
		{name: "a write that ends with another value", want: unknown, says: "has different values",
			file: jepsen("write 1\nwrite 2\nwrite 3 -> 4\nread nil -> 3")},
		{name: "a second key", file: twoKeys, want: unknown, says: "'key=[.key,.register]' if it is"},
		{name: "both keys", file: twoKeys, rules: "key=[.key,.register]", want: unknown,
			says: "before any client wrote them"},
		{name: "only the first key", file: twoKeys, rules: "unused=.register", want: valid},
		{name: "a delete that misses a value", file: deletes("y"), want: unknown,
			says: "some deletes found nothing"},
		{name: "that delete as a read", file: deletes("y"), want: invalid,
			rules: `read=.op=="delete" and .status==404`},
		{name: "that delete, accepted", file: deletes("y"), rules: "unchecked=.status", want: valid},
		{name: "a delete that rightly finds nothing", file: deletes("x"), want: valid},
		{name: "locks that have their name as the argument", file: locks, model: "mutex", want: unknown,
			says: "--map 'key=.arg' if it is"},
		{name: "those locks by name", file: locks, rules: "key=.arg", want: valid},
		{name: "two fields for the end", want: unknown, says: "either .end or .committed can be the end",
			file: "op,value,start,end,committed\nput,1,1,2,2\nput,2,3,9,4\nget,1,5,6,6\n"},
		{name: "a column without a name", want: unknown, says: ".column5",
			file: "op,value,start,end,\nput,1,1,2,\nput,2,3,4,gave up\nget,2,5,6,\n"},
		{name: "the usual extra fields", want: valid, rules: "unused=.attempt",
			says: "fields that vary and were not used: .latency, .request_id, .server",
			file: table("op,key,value,node,server,attempt,latency,request_id", "put,x,1,n1,1,1,1,1",
				"put,x,2,n2,1,2,1,2", "put,x,3,n1,2,1,2,3", "get,x,3,n3,3,1,3,4")},
		{name: "a write that names a value that it expects", want: unknown, says: "unchecked=.expected",
			file: table("op,value,expected", "put,1,", "put,2,7", "get,1,")},
		{name: "a write that names a version", want: unknown, says: "unchecked=.version",
			file: table("op,value,version", "put,1,", "put,2,7", "get,1,")},
		{name: "a condition in a command", want: unknown, says: "the meaning of .command",
			file: table("command,reply", "SET x 1 NX,", "SET x 2 NX,", "GET x,1")},
		{name: "a condition in a URL", want: unknown, says: "the meaning of .url",
			file: table("op,url,value", "put,/a,1", "put,/b,3", "put,/a?new,2", "get,/a,1")},
		{name: "a write without the usual answer", want: unknown, says: `fail=(.op)=="put" and (.result)==null`,
			file: table("op,value,result", "put,1,OK", "put,2,", "get,,1")},
		{name: "extra fields at the end of Jepsen's operations", want: invalid, says: "used: .debug",
			file: strings.ReplaceAll(jepsen("write 1\nwrite 2\nread nil -> 1"), ":ok :f :read",
				":ok :debug {:term 4} :f :read")},
	} {
		t.Run(tc.name, func(t *testing.T) {
			j := checkText(t, tc.file, CheckOptions{Model: tc.model, FieldMap: tc.rules})
			said := j.Verdict.Reason + "\n" + strings.Join(j.Notes, "\n")
			if j.Verdict.Validity != tc.want || !strings.Contains(said, tc.says) {
				t.Errorf("got %v, want %v with %q:\n%s", j.Verdict.Validity, tc.want, tc.says, said)
			}
		})
	}
}
