package run

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
)

// logRecord is an operation of a private log, without its times.
type logRecord map[string]any

// privateLog simulates a register whose writes have a field of the given meaning. A buggy store
// ends with a read of a value that was certainly replaced.
func privateLog(rng *rand.Rand, field, meaning string, buggy bool) (all []logRecord) {
	var stored any
	add := func(op string, value, result, extra any) {
		all = append(all, logRecord{"client": rng.IntN(3), "op": op, "key": "x", "value": value,
			"result": result, field: extra})
	}
	marks := []any{true, false, 0, 7, "on", "", []int{1}, logRecord{"deep": 1}, logRecord{}}
	mark, varies := marks[rng.IntN(len(marks))], rng.IntN(2) == 0
	for value := 100; value < 103+rng.IntN(10); value++ {
		if varies {
			mark = marks[rng.IntN(6)]
		}
		switch isSpecial := value == 101 || value > 101 && rng.IntN(2) == 0; {
		case meaning == "condition" && isSpecial: // the store declines the write
			add("set", value, nil, mark)
		case meaning == "retry" && isSpecial: // the first attempt took effect
			add("set", value, "conflict", 2+rng.IntN(2))
			stored = value
		case meaning == "retry":
			add("set", value, "OK", 1)
			stored = value
		default:
			add("set", value, "OK", mark)
			stored = value
		}
		add("get", nil, stored, nil)
	}
	if buggy {
		add("set", 999, "OK", all[0][field])
		add("get", nil, 100, nil)
	}
	return all
}

// jsonLines writes a record for each operation, or one for its start and one for its end.
func jsonLines(t *testing.T, all []logRecord, inPairs bool) string {
	t.Helper()
	var b strings.Builder
	for i, op := range all {
		records := []logRecord{{"start": 2*i + 1, "end": 2*i + 2}}
		if inPairs {
			records = []logRecord{{"time": 2*i + 1, "type": "start"}, {"time": 2*i + 2, "type": "end"}}
		}
		for k, record := range records {
			for name, value := range op {
				if value != nil && (name != "result" || k == len(records)-1) {
					record[name] = value
				}
			}
			if err := json.NewEncoder(&b).Encode(record); err != nil {
				t.Fatal(err)
			}
		}
	}
	return b.String()
}

// offeredMap returns the map of the note that begins with "if " + when, as a shell reads it.
func offeredMap(t *testing.T, notes []string, when string) string {
	t.Helper()
	for _, note := range notes {
		if _, word, found := strings.Cut(note, ": --map "); found && strings.HasPrefix(note, "if "+when) {
			return strings.ReplaceAll(strings.Trim(word, "'"), `'\''`, "'")
		}
	}
	t.Fatalf("no map is offered for %q: %q", when, notes)
	return ""
}

// TestAnUnknownFieldOfAWriteGivesNoVerdict checks that a field with any name makes the verdict
// UNKNOWN, and that the map which is offered for its meaning gives the right verdict.
func TestAnUnknownFieldOfAWriteGivesNoVerdict(t *testing.T) {
	offers := map[string]string{"noise": "no result depends", "condition": "writes without an answer",
		"retry": "retries"}
	awkward := []string{"nx", "if_absent", "if_exists", "attempt", "retries", "metadata", "if_value",
		"only if", "it's", `a"b`, "a.b", "größe", "x,y"}
	for seed := range uint64(300) {
		rng := rand.New(rand.NewPCG(seed, 5))
		name := make([]byte, 5+rng.IntN(6))
		for i := range name {
			name[i] = byte('a' + rng.IntN(26))
		}
		field := string(name)
		if seed%3 == 0 {
			field = awkward[rng.IntN(len(awkward))]
		}
		meaning, buggy := []string{"noise", "condition", "retry"}[rng.IntN(3)], rng.IntN(2) == 0
		file := jsonLines(t, privateLog(rng, field, meaning, buggy), rng.IntN(2) == 0)

		guessed := checkText(t, file, CheckOptions{})
		if v := guessed.Verdict; v.Validity != check.Unknown {
			t.Fatalf("seed %d: got %v without a map:\n%s", seed, v.Validity, file)
		}
		rules := offeredMap(t, guessed.Notes, offers[meaning])
		settled := checkText(t, file, CheckOptions{FieldMap: rules})
		want := map[bool]check.Validity{false: check.Valid, true: check.Invalid}[buggy]
		if v := settled.Verdict; v.Validity != want {
			t.Fatalf("seed %d: got %v (%s) with %s, want %v:\n%s", seed, v.Validity, v.Reason, rules, want,
				file)
		}
		ops := func(j *CheckedRun) []history.Op { return slices.Collect(j.History.Ops.All()) }
		if diff := cmp.Diff(ops(guessed), ops(settled)); meaning == "noise" && diff != "" {
			t.Fatalf("seed %d: %s changes the history (-before +after):\n%s", seed, rules, diff)
		}
	}
}
