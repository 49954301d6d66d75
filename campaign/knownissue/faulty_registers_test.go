package knownissue

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
)

// registerBugs are the mistakes of a [faultyRegister]. Releases have offered entries for its
// histories, so add bugs at the end.
var registerBugs = []string{"cas-applied-twice", "cas-refused", "cas-ignores-old-value",
	"refused-write-applied", "write-dropped", "old-read", "garbage-read"}

// faultyRegister is a store of one key, which makes one kind of mistake in some of its operations.
type faultyRegister struct {
	historyText
	bug             string
	rng             *rand.Rand
	value, previous int
}

// saveFaultyRegisters writes several histories for each bug, since the class of an anomaly depends
// on the operations around it. It returns their paths.
func saveFaultyRegisters(t *testing.T) (paths []string) {
	t.Helper()
	dir := t.TempDir()
	for i, bug := range registerBugs {
		for seed := range 4 {
			r := &faultyRegister{bug: bug, rng: rand.New(rand.NewPCG(uint64(i), uint64(seed)))}
			path := filepath.Join(dir, fmt.Sprintf("register-%s-%d.jsonl", bug, seed))
			if err := os.WriteFile(path, []byte(r.history()), 0o600); err != nil {
				t.Fatal(err)
			}
			paths = append(paths, path)
		}
	}
	return paths
}

func (r *faultyRegister) history() string {
	r.WriteString(`{"format":"raftcheck-history","version":1,"model":"register"}` + "\n")
	r.record("write", "0", "ok", "0")
	for next := 1; next <= 100; next++ {
		bug := ""
		if next > 10 && r.rng.IntN(4) == 0 {
			bug = r.bug
		}
		[]func(int, string){r.read, r.write, r.cas}[r.rng.IntN(3)](next, bug)
	}
	return r.String() + fmt.Sprintf(`{"complete":true,"ops":%d}`+"\n", r.ops)
}

func (r *faultyRegister) record(f, argument, outcome, result string) {
	const format = `"process":0,"type":%q,"f":%q,"node":"n1","key":"k","value":%s`
	r.add(format, "invoke", f, argument)
	r.add(format, outcome, f, result)
}

func (r *faultyRegister) read(_ int, bug string) {
	value := r.value
	switch bug {
	case "old-read":
		value = r.previous
	case "garbage-read":
		value = -1
	}
	r.record("read", "null", "ok", fmt.Sprint(value))
}

func (r *faultyRegister) write(next int, bug string) {
	outcome := "ok"
	if bug == "refused-write-applied" {
		outcome = "fail"
	}
	if bug != "write-dropped" {
		r.previous, r.value = r.value, next
	}
	r.record("write", fmt.Sprint(next), outcome, fmt.Sprint(next))
}

func (r *faultyRegister) cas(next int, bug string) {
	old := r.value
	if bug == "cas-ignores-old-value" {
		old = r.previous
	}
	if bug != "cas-refused" {
		r.previous, r.value = r.value, next
	}
	swapped := bug != "cas-refused" && bug != "cas-applied-twice"
	r.record("cas", fmt.Sprintf("[%d,%d]", old, next), "ok", fmt.Sprintf(`{"swapped":%t}`, swapped))
}
