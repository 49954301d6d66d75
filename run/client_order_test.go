package run

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/store"
)

// verdictOfLines checks a file with some lines.
func verdictOfLines(t *testing.T, opts CheckOptions, lines ...string) *check.Verdict {
	t.Helper()
	path := filepath.Join(t.TempDir(), "ops.jsonl")
	if err := os.WriteFile(path, []byte(strings.Join(lines, "\n")+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	saved, err := store.Open("", path)
	if err != nil {
		t.Fatal(err)
	}
	opts.Timeout = time.Minute
	checked, err := Check(t.Context(), saved, opts)
	if err != nil {
		t.Fatal(err)
	}
	return checked.Verdict
}

func timedOp(client int, f, key string, value any, start, end int) string {
	return fmt.Sprintf(`{"client":%d,"op":%q,"key":%q,"value":%v,"start_ms":%d,"end_ms":%d}`,
		client, f, key, value, start, end)
}

func TestImportsKeepTheOrderOfEachClient(t *testing.T) {
	txn := func(client int, step string) string {
		return fmt.Sprintf(`{"process":%d,"type":"ok","f":"txn","value":[%s]}`, client, step)
	}
	const appendX, missX, findX = `["append","x",1]`, `["r","x",[]]`, `["r","x",[1]]`
	untimed := CheckOptions{FieldMap: "start=0 end=1"}
	sessions := CheckOptions{FieldMap: "start=0 end=1", Consistency: "strong-session-serializable"}
	at5 := func(client int, f, key string, value any) string {
		return timedOp(client, f, key, value, 5, 5)
	}
	for _, c := range []struct {
		name  string
		opts  CheckOptions
		lines []string
		want  check.Validity
	}{
		{"a session misses its write", sessions,
			[]string{txn(0, appendX), txn(0, missX), txn(1, findX)}, check.Invalid},
		{"another session misses it", sessions,
			[]string{txn(0, appendX), txn(0, findX), txn(1, missX), txn(1, missX)}, check.Valid},
		{"a strict level without times", untimed,
			[]string{txn(0, appendX), txn(0, missX), txn(1, findX)}, check.Invalid},
		{"a client misses its write within a tick", CheckOptions{},
			[]string{at5(0, "write", "x", 1), at5(0, "read", "x", "null")}, check.Invalid},
		{"another client misses it", CheckOptions{},
			[]string{at5(0, "write", "x", 1), at5(0, "read", "x", 1), at5(1, "read", "x", "null")},
			check.Valid},
		{"the second of two busy clients misses its write", CheckOptions{},
			[]string{at5(0, "write", "y", 1), at5(0, "read", "y", 1), at5(1, "write", "x", 2),
				at5(1, "read", "x", "null")}, check.Invalid},
		{"only the lines contradict each other", CheckOptions{},
			[]string{at5(0, "write", "x", 1), at5(0, "read", "x", 1), at5(1, "read", "y", "null"),
				at5(1, "read", "x", "null")}, check.Unknown},
		{"a client has two requests in flight", CheckOptions{},
			[]string{timedOp(0, "write", "x", 1, 1, 9), timedOp(0, "read", "x", "null", 2, 9)},
			check.Valid},
	} {
		if v := verdictOfLines(t, c.opts, c.lines...); v.Validity != c.want {
			t.Errorf("%s: got %v (%s), want %v", c.name, v.Validity, v.Reason, c.want)
		}
	}
}

// coarseLog returns the log of a correct register, with a clock that ticks every few operations.
// A line is written when its operation ends.
func coarseLog(rng *rand.Rand) (lines []string) {
	value, began := "null", map[int]int{}
	for now := range 30 {
		client, f := rng.IntN(3), "read"
		if now == 0 || rng.IntN(2) == 0 {
			f, value = "write", fmt.Sprint(now+1)
		}
		lines = append(lines, timedOp(client, f, "x", value, 1+began[client]/5, 1+now/5))
		began[client] = now
	}
	return lines
}

func TestCoarseTimesNeverBlameACorrectStore(t *testing.T) {
	for seed := range uint64(40) {
		lines := coarseLog(rand.New(rand.NewPCG(seed, 0)))
		if v := verdictOfLines(t, CheckOptions{}, lines...); v.Validity != check.Valid {
			t.Errorf("seed %d: got %v (%s), want valid", seed, v.Validity, v.Reason)
		}
		const clientPart = len(`{"client":0`)
		slices.SortStableFunc(lines, func(a, b string) int {
			return strings.Compare(a[:clientPart], b[:clientPart])
		})
		if v := verdictOfLines(t, CheckOptions{}, lines...); v.Validity == check.Invalid {
			t.Errorf("seed %d, by client: got invalid (%s)", seed, v.Reason)
		}
	}
}
