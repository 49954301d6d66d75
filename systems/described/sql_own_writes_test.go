package described

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/testkit/sqltest"
	"github.com/raftcheck/raftcheck/workloads"
)

// dropsWrite sets up a table that drops one write, whose number is given, and acknowledges it with
// a count of no rows.
const dropsWrite = `table: [
  "DROP SCHEMA public CASCADE", "CREATE SCHEMA public", "CREATE SEQUENCE turn",
  "CREATE TABLE raftcheck (k text PRIMARY KEY, v text)",
  "CREATE FUNCTION drop_write() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
     RETURN CASE WHEN nextval('turn') <> %d THEN NEW END; END $$",
  "CREATE TRIGGER drop_write BEFORE INSERT ON raftcheck FOR EACH ROW
     EXECUTE FUNCTION drop_write()"]`

func TestADroppedSQLWriteIsInvalidInEveryWorkload(t *testing.T) {
	server := sqlServer{sqltest.Postgres(t), "postgres"}
	system := server.open(t, "", "").System
	var names []string
	for _, w := range workloads.All() {
		if workloads.Fits(w, system) == nil {
			names = append(names, w.Name())
		}
	}
	if !slices.Contains(names, "counter") || !slices.Contains(names, "lock") {
		t.Fatalf("SQL supports the workloads %q, want also counter and lock", names)
	}
	for _, name := range names {
		// An operation of the lock has four writes. The number 0 drops none.
		for dropped := range 5 {
			t.Run(fmt.Sprint(name, dropped), func(t *testing.T) {
				n := server.open(t, fmt.Sprintf(dropsWrite, dropped), "")
				w, _ := workloads.Named(name)
				if fitted, ok := w.(workloads.Fitted); ok {
					w = fitted.For(n.System)
				}
				in := &check.Input{History: runAlone(t, w, n.client(t))}
				var got, want []string
				if dropped > 0 {
					want = []string{string(class.MissedOwnWrite)}
				}
				checkers := workloads.CheckersFor(w, sut.Linearizable)
				for _, res := range check.Judge(t.Context(), in, checkers).Results {
					for _, f := range res.Findings {
						got = append(got, f.Class)
					}
				}
				if name == "bank" { // half of a transfer also changes the total
					got = got[:min(len(got), 1)]
				}
				if !slices.Equal(got, want) {
					t.Errorf("got the findings %q, want %q", got, want)
				}
			})
		}
	}
}

// runAlone returns the history of a single client that carries out some operations of w.
func runAlone(t *testing.T, w workloads.Workload, conn sut.Conn) *history.History {
	h := &history.History{}
	operations := w.Operations(rand.New(rand.NewPCG(1, 1)), workloads.Load{})
	var process history.Process
	for i := range 30 {
		now := time.Duration(i) * time.Second
		op, _ := operations.Next(now, 0)
		if op.F == "" {
			continue
		}
		op.Process, op.Type, op.Time = process, history.Invoke, now
		h.Ops.Append(op)
		op = w.Do(t.Context(), conn, op)
		op.Time += time.Millisecond
		h.Ops.Append(op)
		operations.Update(op)
		if op.Type == history.Info {
			process++
		}
	}
	return h
}
