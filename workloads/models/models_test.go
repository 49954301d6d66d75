package models

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/importer"
)

// sequential returns a history of operations that do not overlap. An operation is written as "f
// argument -> response", with "f argument !" for a fail and "f argument ?" for an info.
func sequential(t *testing.T, ops ...string) *history.History {
	t.Helper()
	var b strings.Builder
	for _, op := range ops {
		f, value, _ := strings.Cut(op, " ")
		arg, answer, answered := strings.Cut(value, " -> ")
		kind := "ok"
		for mark, k := range map[string]string{" !": "fail", " ?": "info"} {
			if cut, found := strings.CutSuffix(arg, mark); found {
				arg, kind = cut, k
			}
		}
		if !answered {
			answer = arg
		}
		b.WriteString("{:process 0 :type :invoke :f :" + f + " :value " + arg + "}\n" +
			"{:process 0 :type :" + kind + " :f :" + f + " :value " + answer + "}\n")
	}
	r, err := importer.Read(strings.NewReader(b.String()), importer.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return r.History
}

// checkModel checks a history against a model.
func checkModel(t *testing.T, h *history.History, model string) check.Result {
	t.Helper()
	m, err := ModelNamed(model)
	if err != nil {
		t.Fatal(err)
	}
	return m.Checkers()[0].Check(t.Context(), &check.Input{History: h})
}

func TestUnwrittenInfersInitialValues(t *testing.T) {
	for _, tc := range []struct {
		name, model, want string
		ops               []string
	}{
		{"all was written", "register", "", []string{"write 1", "read nil -> 1"}},
		{"one register", "register", "0", []string{"read nil -> 0", "write 1", "read nil -> 7"}},
		{"one that is written later", "register", "0", []string{"read nil -> 0", "write 0"}},
		{"one that is found by a cas", "cas-register", "0", []string{"cas [0 1]", "read nil -> 1"}},
		{"a cas that found something else", "cas-register", "",
			[]string{"write 1", "cas [5 2] -> false", "read nil -> 1"}},
		{"by key", "register", `{":x":0}`, []string{"read [:x nil] -> [:x 0]", "write [:y 1]"}},
		{"transactions", "multi-register", `{":x":0,":y":1}`,
			[]string{"txn [[:r :x] [:r :y]] -> [[:r :x 0] [:r :y 1]]", "txn [[:w :x 1]]"}},
		{"transactions that promise less", "rw-register/serializable", `{":x":0}`,
			[]string{"txn [[:r :x]] -> [[:r :x 0]]"}},
		{"a set", "set", "[1,2]", []string{"add 5", "read nil -> #{1 2 5}", "add 6"}},
		{"a set whose elements were all added", "set", "", []string{"add 5", "read nil -> #{5}"}},
		{"a queue", "fifo-queue", "[3,4]",
			[]string{"dequeue nil -> 3", "enqueue 5", "dequeue nil -> 4", "dequeue nil -> 5"}},
		{"lists", "list-append", `{"1":[7,8]}`,
			[]string{"txn [[:append 1 9]]", "txn [[:r 1 nil]] -> [[:r 1 [7 8 9]]]"}},
		{"a counter", "counter", "5", []string{"add 2", "add -3", "read nil -> 4"}},
		{"a counter that forgot something", "counter", "", []string{"add 2", "read nil -> 1"}},
		{"a counter with conflicting initial values", "counter", "",
			[]string{"read nil -> 5", "add 1", "read nil -> 7"}},
		{"a text", "kv", `"a"`, []string{`append "b"`, `get nil -> "ab"`}},
		{"a text that was written", "kv", "",
			[]string{`put "a"`, `append "b"`, `get nil -> "ab"`}},
		{"a lock", "mutex", `"held"`, []string{"release nil", "acquire nil"}},
		{"no object", "unique-ids", "", []string{"generate nil -> 5"}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			initials := append(guessInitials(sequential(t, tc.ops...), tc.model), "")
			if got := initials[0]; got != tc.want {
				t.Errorf("got %q, want %q", got, tc.want)
			}
		})
	}
}

func TestSuggest(t *testing.T) {
	for op, want := range map[string]string{
		"dequeue nil -> 1": "fifo-queue", "enqueue 1": "fifo-queue", "acquire nil": "mutex",
		"txn [[:append 1 1]]": "list-append", "txn [[:r 1 nil]]": "rw-register", "write 1": "",
	} {
		if got := Suggest(sequential(t, op)); got != want {
			t.Errorf("%s: got %q, want %q", op, got, want)
		}
	}
}

func TestInitialValuesOfOtherKeysAreRefused(t *testing.T) {
	h := sequential(t, "write [:x 1]", "read [:x nil] -> [:x 1]")
	if _, err := WithInitial(h, "register", `{"y":0}`); err == nil {
		t.Error("an initial value for an unknown key was accepted")
	}
}

func TestModels(t *testing.T) {
	for _, tc := range []struct {
		name, model string
		ops         []string
		initial     string
		want        check.Validity
		says        string
	}{
		{"sums stay", "bank", []string{"read nil -> {0 5, 1 5}", "transfer {:from 0 :to 1 :amount 2}",
			"read nil -> {0 3, 1 7}"}, "", check.Valid, ""},
		{"a sum that changes", "bank", []string{"read nil -> {0 5, 1 5}", "read nil -> {0 5, 1 6}"}, "",
			check.Invalid, "wrong sum"},
		{"a sum that was never right", "bank", []string{"read nil -> {0 5, 1 5}"}, "12", check.Invalid,
			"wrong sum"},
		{"a negative balance", "bank", []string{"read nil -> {0 -1, 1 11}"}, "", check.Invalid,
			"overdrawn"},
		{"a negative balance, with overdrafts allowed", "bank-total",
			[]string{"read nil -> {0 5, 1 5}", "read nil -> {0 -1, 1 11}"}, "", check.Valid, ""},
		{"a sum that changes, with overdrafts allowed", "bank-total",
			[]string{"read nil -> {0 5, 1 5}", "read nil -> {0 -1, 1 5}"}, "", check.Invalid, "wrong sum"},
		{"a stale read before the last", "eventual-set",
			[]string{"add 1", "read nil -> []", "read nil -> [1]"}, "", check.Valid, ""},
		{"a stale last read", "eventual-set", []string{"add 1", "add 2", "read nil -> [2]"}, "",
			check.Invalid, "missing element"},
		{"an element from nowhere before the last read", "eventual-set",
			[]string{"add 1", "read nil -> [7]", "read nil -> [1]"}, "", check.Invalid, "phantom"},
		{"no read after the last add", "eventual-set", []string{"read nil -> []", "add 1"}, "",
			check.Unknown, "no final read"},
		{"a counter that was behind", "eventual-counter", []string{"add 2", "add -3 ?", "read nil -> 0",
			"read nil -> -1"}, "", check.Valid, ""},
		{"a counter that stays behind", "eventual-counter", []string{"add 2", "add -3 ?",
			"read nil -> 0"}, "", check.Invalid, "not linearizable"},
		{"a counter", "counter", []string{"add 2", "add 3 ?", "read nil -> 5"}, "", check.Valid, ""},
		{"a counter that forgets", "counter", []string{"add 2", "read nil -> 0"}, "", check.Invalid, ""},
		{"a counter with an initial value", "counter", []string{"add 2", "read nil -> 9"},
			"7", check.Valid, ""},
		{"a set", "set-full", []string{"add 1", "add 2", "read nil -> #{2 1}"}, "", check.Valid, ""},
		{"an element that is missed", "set-full", []string{"add 1", "add 2", "read nil -> #{2}"}, "",
			check.Invalid, "stale read"},
		{"a set that answers a number", "set", []string{"add 1", "read nil -> 1"}, "", check.Unknown,
			"is not a list"},
		{"one order of writes", "long-fork",
			[]string{"read [[:r 1 nil] [:r 2 nil]] -> [[:r 1 1] [:r 2 nil]]",
				"read [[:r 2 nil] [:r 1 nil]] -> [[:r 2 1] [:r 1 1]]"}, "", check.Valid, ""},
		{"two orders of writes", "long-fork", []string{
			"read [[:r 1 nil] [:r 2 nil]] -> [[:r 1 1] [:r 2 nil]]",
			"read [[:r 2 nil] [:r 1 nil]] -> [[:r 2 1] [:r 1 nil]]"}, "", check.Invalid, "long fork"},
		{"lists", "list-append", []string{"txn [[:append :x 1]]", "txn [[:r :x nil]] -> [[:r :x [1]]]"},
			"", check.Valid, ""},
		{"an aborted read", "list-append", []string{"txn [[:append 1 1]] !",
			"txn [[:r 1 nil]] -> [[:r 1 [1]]]"}, "", check.Invalid, "G1a"},
		{"a lost update of a list", "list-append", []string{
			"txn [[:r 1 nil] [:append 1 1]] -> [[:r 1 []] [:append 1 1]]",
			"txn [[:r 1 nil] [:append 1 2]] -> [[:r 1 []] [:append 1 2]]"}, "", check.Invalid,
			"lost update"},
		{"blind writes that have an order", "rw-register", []string{"txn [[:w 1 1]]", "txn [[:w 1 2]]",
			"txn [[:r 1 nil]] -> [[:r 1 2]]"}, "", check.Valid, "a valid order was found"},
		{"blind writes that have none", "rw-register", []string{"txn [[:w 1 1]]", "txn [[:w 1 2]]",
			"txn [[:r 1 nil]] -> [[:r 1 2]]", "txn [[:r 1 nil]] -> [[:r 1 1]]"}, "", check.Invalid, ""},
		{"registers that begin with 0", "multi-register", []string{
			"txn [[:r :x nil] [:r :y nil]] -> [[:r :x 0] [:r :y 1]]"}, `{"x":0,"y":1}`, check.Valid, ""},
		{"a register that begins with 0", "register", []string{"read nil -> 0"}, "0", check.Valid, ""},
		{"a register that does not", "register", []string{"read nil -> 0"}, "", check.Invalid, ""},
		{"a lock that is held", "mutex", []string{"acquire nil"}, "true", check.Invalid, ""},
		{"locks by key", "mutex", []string{"acquire [1 nil]", "acquire [2 nil]"}, "", check.Valid, ""},
		{"a queue with something in it", "fifo-queue", []string{"dequeue nil -> 1"}, "[1]",
			check.Valid, ""},
		{"nothing was answered", "register", []string{"write 1 ?", "write 2 !"}, "", check.Unknown,
			"no operation succeeded"},
		{"versions that go back", "register", []string{"write [nil 1] -> [2 1]", "write [nil 2] -> [1 2]",
			"read [nil nil] -> [1 2]"}, "", check.Invalid, "version"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			h := sequential(t, tc.ops...)
			if tc.initial != "" {
				var err error
				if h, err = WithInitial(h, tc.model, tc.initial); err != nil {
					t.Fatal(err)
				}
			}
			res := checkModel(t, h, tc.model)
			said := res.Reason + res.Summary + res.Property
			for _, f := range res.Findings {
				said += f.Class
			}
			if res.Validity != tc.want || !strings.Contains(said, tc.says) {
				t.Errorf("got %v (%s), want %v, %q", res.Validity, said, tc.want, tc.says)
			}
		})
	}
}

// TestInitialStateIsNotAnOperation checks that no proof attributes the initial state to a process.
func TestInitialStateIsNotAnOperation(t *testing.T) {
	for _, tc := range []struct {
		model, initial string
		ops            []string
	}{
		{"register", "0", []string{"write 1", "read nil -> 0"}},
		{"register", "0", []string{"read nil -> nil"}},
		{"kv", `"a"`, []string{`get nil -> "b"`, `get nil -> "a"`}},
		{"counter", "7", []string{"add 2", "read nil -> 2"}},
		{"counter", "7", []string{"read nil -> 2"}},
		{"set", "[1]", []string{"read nil -> #{}"}},
		{"set-full", "[1]", []string{"read nil -> #{}"}},
		{"eventual-set", "[1]", []string{"read nil -> #{}"}},
		{"fifo-queue", "[1]", []string{"dequeue nil -> nil"}},
		{"fifo-queue", "[1,2]", []string{"dequeue nil -> 2", "dequeue nil -> 1"}},
		{"mutex", "true", []string{"acquire nil"}},
		{"semaphore", "1", []string{"acquire nil", "acquire nil"}},
		{"list-append", "[1]", []string{"txn [[:r 1 nil]] -> [[:r 1 []]]"}},
		{"rw-register", "1", []string{"txn [[:r 1 nil]] -> [[:r 1 nil]]"}},
	} {
		h, err := WithInitial(sequential(t, tc.ops...), tc.model, tc.initial)
		if err != nil {
			t.Fatal(err)
		}
		res := checkModel(t, h, tc.model)
		if res.Validity != check.Invalid {
			t.Errorf("%s %q: got %v (%s), want invalid", tc.model, tc.ops, res.Validity, res.Reason)
		}
		for _, f := range res.Findings {
			if strings.Contains(f.Text, "rocess initial") {
				t.Errorf("%s %q: %s", tc.model, tc.ops, f.Text)
			}
		}
	}
}

// The names of the key-value logs that come with porcupine say whether they are linearizable.
func TestPorcupineLogs(t *testing.T) {
	out, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}",
		"github.com/anishathalye/porcupine").Output()
	if err != nil {
		t.Skip("the source of porcupine is not here")
	}
	for name, want := range map[string]check.Validity{
		"c01-ok": check.Valid, "c01-bad": check.Invalid, "c10-ok": check.Valid, "c10-bad": check.Invalid,
	} {
		path := filepath.Join(strings.TrimSpace(string(out)), "test_data", "kv", name+".txt")
		if _, err := os.Stat(path); err != nil {
			t.Skip(err)
		}
		r, err := importer.ReadFile(path, importer.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if model := Suggest(r.History); model != "kv" {
			t.Errorf("%s: got the model %q, want kv", name, model)
		}
		if res := checkModel(t, r.History, "kv"); res.Validity != want {
			t.Errorf("%s: got %v (%s), want %v", name, res.Validity, res.Reason, want)
		}
	}
}

func TestUniqueIDs(t *testing.T) {
	for want, ops := range map[check.Validity][]string{
		check.Valid:   {"generate nil -> 1", "generate nil -> 2", "generate nil ?"},
		check.Invalid: {"generate nil -> 1", "generate nil -> 2", "generate nil -> 1"},
	} {
		if res := checkModel(t, sequential(t, ops...), "unique-ids"); res.Validity != want {
			t.Errorf("%v: %v (%s)", ops, res.Validity, res.Reason)
		}
	}
}
