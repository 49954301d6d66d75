package importer

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/history"
)

// wantHistory reads file and compares the short form of its history with want.
func wantHistory(t *testing.T, file string, opts Options, want string) *Reading {
	t.Helper()
	r, err := Read(strings.NewReader(file), opts)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, brief(r.History)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	return r
}

// brief returns the short form of a history: process, type, function, key, value, version, error.
func brief(h *history.History) string {
	var b strings.Builder
	for op := range h.Ops.All() {
		fmt.Fprintf(&b, "%v %v %s", op.Process, op.Type, op.F)
		if op.Key != "" {
			fmt.Fprintf(&b, " %s:", op.Key)
		}
		if op.Value != nil {
			fmt.Fprintf(&b, " %s", op.Value)
		}
		if op.Version != 0 {
			fmt.Fprintf(&b, " v%d", op.Version)
		}
		if op.Error != "" {
			fmt.Fprintf(&b, " (%s)", op.Error)
		}
		b.WriteByte('\n')
	}
	return b.String()
}

// lines expands operations from a short notation: process, type, function and value.
func lines(ops ...string) string {
	var b strings.Builder
	for _, op := range ops {
		f := strings.SplitN(op, " ", 4)
		fmt.Fprintf(&b, "{:process %s, :type :%s, :f :%s, :value %s}\n", f[0], f[1], f[2], f[3])
	}
	return b.String()
}

// remarks returns all notes, doubts and questions of r.
func remarks(r *Reading) string {
	// Most files of the tests name no clients; TestMadeUpProcessesAreNamed covers that note.
	all := slices.DeleteFunc(slices.Clone(r.Notes), isAboutMadeUpProcesses)
	for _, d := range r.Doubts {
		all = append(all, fmt.Sprintf("doubt %v %v %v", d.Valid, d.Invalid, d))
	}
	for _, q := range r.Questions {
		all = append(all, "question "+q.Text+"; "+q.Hint)
	}
	return strings.Join(all, "\n")
}

func isAboutMadeUpProcesses(note string) bool {
	return strings.HasPrefix(note, "operations without a client")
}

func TestMadeUpProcessesAreNamed(t *testing.T) {
	for file, want := range map[string]bool{
		"op,value,start,end\nput,1,1,2\n": true, "client,op,value,start,end\n0,put,1,1,2\n": false,
	} {
		r := wantHistory(t, file, Options{}, "0 invoke put 1\n0 ok put null\n")
		if got := slices.ContainsFunc(r.Notes, isAboutMadeUpProcesses); got != want {
			t.Errorf("%q: got the notes %q", file, r.Notes)
		}
	}
}

func TestValueFormats(t *testing.T) {
	for _, tc := range []struct {
		name string
		opts Options
		file string
		want string
		note string
	}{
		{name: "plain values",
			file: lines("0 invoke write 1", "0 ok write 1", "1 invoke read nil", "1 ok read 1"),
			want: "0 invoke write 1\n0 ok write 1\n1 invoke read null\n1 ok read 1\n"},
		{name: "pairs that are values",
			file: lines("0 invoke write [1 2]", "0 ok write [1 2]", "1 invoke read nil", "1 ok read [1 2]"),
			want: "0 invoke write [1,2]\n0 ok write [1,2]\n1 invoke read null\n1 ok read [1,2]\n"},
		{name: "keys, and answers without them",
			file: lines("0 invoke write [:x 5]", "0 ok write nil", "1 invoke read [:x nil]", "1 ok read 5",
				"1 invoke read [:y nil]", "1 ok read nil"),
			want: "0 invoke write :x: 5\n0 ok write :x: null\n1 invoke read :x: null\n1 ok read :x: 5\n" +
				"1 invoke read :y: null\n1 ok read :y: null\n"},
		{name: "keys where nobody reads",
			file: lines("0 invoke write [1 5]", "0 ok write [1 5]", "1 invoke cas [1 [5 7]]",
				"1 ok cas [1 [5 7]]"),
			want: "0 invoke write 1: 5\n0 ok write 1: 5\n1 invoke cas 1: [5,7]\n" +
				"1 ok cas 1: {\"swapped\":true}\n"},
		{name: "pairs that may be either", note: "--keyed no",
			file: lines("0 invoke write [1 5]", "0 ok write [1 5]"),
			want: "0 invoke write 1: 5\n0 ok write 1: 5\n"},
		{name: "pairs that are not to be keys", opts: Options{Keyed: No},
			file: lines("0 invoke write [1 5]", "0 ok write [1 5]"),
			want: "0 invoke write [1,5]\n0 ok write [1,5]\n"},
		{name: "a cas as key, old and new",
			file: lines(`0 invoke cas ["a" 1 2]`, `0 ok cas ["a" 1 2]`),
			want: "0 invoke cas a: [1,2]\n0 ok cas a: {\"swapped\":true}\n"},
		{name: "a cas as from and to",
			file: lines("0 invoke cas {:from 1 :to 2}", "0 ok cas false"),
			want: "0 invoke cas [1,2]\n0 ok cas {\"swapped\":false}\n"},
		{name: "locks by key",
			file: lines("0 invoke acquire [1 nil]", "0 ok acquire [1 nil]", "1 invoke release [2 nil]",
				"1 ok release nil"),
			want: "0 invoke acquire 1: null\n0 ok acquire 1: null\n1 invoke release 2: null\n" +
				"1 ok release 2: null\n"},
		{name: "a set whose answer has no key",
			file: lines("0 invoke add [0 0]", "0 ok add [0 0]", "0 invoke add [0 1]", "0 ok add [0 1]",
				"0 invoke add [0 2]", "0 ok add [0 2]", "0 invoke read [0 nil]", "0 ok read [0 1 2]",
				"0 invoke read [0 nil]", "0 ok read [0 #{0 1 2}]", "0 invoke read [0 nil]", "0 ok read [0 1]"),
			want: "0 invoke add 0: 0\n0 ok add 0: 0\n0 invoke add 0: 1\n0 ok add 0: 1\n" +
				"0 invoke add 0: 2\n0 ok add 0: 2\n0 invoke read 0: null\n0 ok read 0: [0,1,2]\n" +
				"0 invoke read 0: null\n0 ok read 0: [0,1,2]\n0 invoke read 0: null\n0 ok read 0: [0,1]\n"},
		{name: "keys in maps",
			file: lines("0 invoke put {:key :x :value 1}", "0 ok put nil", "0 invoke get {:key :x}",
				"0 ok get {:value 1}", "0 invoke cas {:key :x :old 1 :new 2}", "0 ok cas {:success false}"),
			want: "0 invoke put :x: 1\n0 ok put :x: null\n0 invoke get :x: null\n0 ok get :x: 1\n" +
				"0 invoke cas :x: [1,2]\n0 ok cas :x: {\"swapped\":false}\n"},
		{name: "keys alone where there is no argument",
			file: lines("0 invoke write [:x 1]", "0 ok write nil", "0 invoke read :x", "0 ok read 1",
				"0 invoke delete :x", "0 ok delete nil"),
			want: "0 invoke write :x: 1\n0 ok write :x: null\n0 invoke read :x: null\n0 ok read :x: 1\n" +
				"0 invoke delete :x: null\n0 ok delete :x: null\n"},
		{name: "locks by name", opts: Options{Keyed: Yes},
			file: lines("0 invoke lock :a", "0 ok lock :a", "0 invoke unlock :b", "0 fail unlock :b"),
			want: "0 invoke lock :a: null\n0 ok lock :a: \":a\"\n0 invoke unlock :b: null\n" +
				"0 fail unlock :b: \":b\"\n"},
		{name: "reads whose beginning has the answer, too",
			file: lines("0 invoke write 1", "0 ok write 1", "0 invoke read 1", "0 ok read 1",
				"0 invoke read 2", "0 ok read 2"),
			want: "0 invoke write 1\n0 ok write 1\n0 invoke read 1\n0 ok read 1\n" +
				"0 invoke read 2\n0 ok read 2\n"},
		{name: "counters by key",
			file: lines("0 invoke add [:a 2]", "0 ok add [:a 2]", "0 invoke read [:a nil]",
				"0 ok read [:a 2]"),
			want: "0 invoke add :a: 2\n0 ok add :a: 2\n0 invoke read :a: null\n0 ok read :a: 2\n"},
		{name: "a queue of pairs",
			file: lines("0 invoke enqueue [1 2]", "0 ok enqueue [1 2]", "0 invoke dequeue nil",
				"0 ok dequeue [1 2]"),
			want: "0 invoke enqueue [1,2]\n0 ok enqueue [1,2]\n0 invoke dequeue null\n" +
				"0 ok dequeue [1,2]\n"},
		{name: "transactions of two steps",
			file: lines("0 invoke txn [[:r 1 nil] [:append 1 2]]", "0 ok txn [[:r 1 []] [:append 1 2]]"),
			want: "0 invoke txn [[\":r\",1,null],[\":append\",1,2]]\n" +
				"0 ok txn [[\":r\",1,[]],[\":append\",1,2]]\n"},
		{name: "versions without keys",
			file: lines("0 invoke write [nil 3]", "0 ok write [1 3]", "1 invoke read [nil nil]",
				"1 ok read [1 3]", "0 invoke cas [nil [3 4]]", "0 ok cas [2 [3 4]]"),
			want: "0 invoke write 3\n0 ok write 3 v1\n1 invoke read null\n1 ok read 3 v1\n" +
				"0 invoke cas [3,4]\n0 ok cas {\"swapped\":true} v2\n"},
		{name: "versions in answers alone", note: "[version value]",
			file: lines("0 invoke write 3", "0 ok write 3", "1 invoke read nil", "1 ok read [1 3]"),
			want: "0 invoke write 3\n0 ok write 3\n1 invoke read null\n1 ok read 3 v1\n"},
		{name: "versions in the answers of reads alone, behind a key", note: "[version value]",
			file: lines("0 invoke write [3 5]", "0 ok write [3 5]", "0 invoke read [3 nil]",
				"0 ok read [3 [12 5]]", "0 invoke cas [3 [5 6]]", "0 ok cas [3 [5 6]]"),
			want: "0 invoke write 3: 5\n0 ok write 3: 5\n0 invoke read 3: null\n0 ok read 3: 5 v12\n" +
				"0 invoke cas 3: [5,6]\n0 ok cas 3: {\"swapped\":true}\n"},
		{name: "versions of answers without their key",
			file: lines("0 invoke write [1 [nil 3]]", "0 ok write [1 [7 3]]", "1 invoke read [1 [nil nil]]",
				"1 ok read [7 3]", "1 invoke read [1 [nil nil]]", "1 ok read [1 [7 3]]"),
			want: "0 invoke write 1: 3\n0 ok write 1: 3 v7\n1 invoke read 1: null\n1 ok read 1: 3 v7\n" +
				"1 invoke read 1: null\n1 ok read 1: 3 v7\n"},
		{name: "a value that is known at the end", note: "doubt false true line 5: the value that",
			file: lines("0 invoke write nil", "0 ok write 3", "1 invoke write nil", "1 info write 4",
				"2 invoke write nil", "2 info write nil"),
			want: "0 invoke write 3\n0 ok write 3\n1 invoke write 4\n1 info write 4\n" +
				"2 invoke write \"(not known: line 5)\"\n2 info write\n"},
		{name: "a field for the key",
			file: `{:process 0, :type :invoke, :f :get, :key "3", :value nil}
{:process 0, :type :ok, :f :get, :value [1 2]}`,
			want: "0 invoke get 3: null\n0 ok get 3: [1,2]\n"},
		{name: "names of processes", note: `"c-2" is 1`,
			file: lines(`"c-1" invoke write 1`, `"c-2" invoke write 2`, `"c-1" ok write 1`,
				":nemesis info kill :n1"),
			want: "0 invoke write 1\n1 invoke write 2\n0 ok write 1\nnemesis info kill \":n1\"\n"},
		{name: "names beside numbers", note: `"x" is 4`,
			file: lines("3 invoke write 1", "x invoke write 2"),
			want: "3 invoke write 1\n4 invoke write 2\n"},
		{name: "another word for a type",
			file: lines("3 invoke write 1", "3 timeout write 1"),
			want: "3 invoke write 1\n3 info write 1 (timeout)\n"},
		{name: "no processes",
			file: `[{:type :invoke :f :read} {:type :invoke :f :write :value 1} {:type :ok :f :write :value 1}
{:type :invoke :f :write :value 2} {:type :ok :f :read :value 1}]`,
			want: "0 invoke read null\n1 invoke write 1\n1 ok write 1\n1 invoke write 2\n0 ok read 1\n"},
		{name: "transactions without a function",
			file: "{:process 0 :type :invoke :value [[:r 1]]}{:process 0 :type :ok :value [[:r 1 2]]}",
			want: "0 invoke txn [[\":r\",1]]\n0 ok txn [[\":r\",1,2]]\n"},
		{name: "a cas that was refused", opts: Options{Refused: true},
			file: lines("0 invoke cas [1 2]", "0 fail cas [1 2]"),
			want: "0 invoke cas [1,2]\n0 ok cas {\"swapped\":false}\n"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			r := wantHistory(t, tc.file, tc.opts, tc.want)
			if notes := remarks(r); !strings.Contains(notes, tc.note) || tc.note == "" && notes != "" {
				t.Errorf("got the notes %q, want %q", notes, tc.note)
			}
		})
	}
}
