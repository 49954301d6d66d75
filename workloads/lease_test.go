package workloads

import (
	"encoding/json"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

// onLease returns an operation on the lease of l0 that takes 10 ms. Without a response its outcome
// is unknown.
func onLease(f, answer string, at int) testOp {
	op := testOp{f: f, key: "l0", answer: answer, from: at, to: at + 10}
	if answer == "" {
		op.how = history.Info
	}
	return op
}

// leaseOf returns the grant of a lease of 1 s, and more operations.
func leaseOf(more ...testOp) []testOp {
	return append([]testOp{onLease("grant", `{"id":"7","ttl_ms":1000}`, 100)}, more...)
}

func TestLeaseChecker(t *testing.T) {
	early, back := []string{"lease ended early"}, []string{"lease came back"}
	refused := onLease("grant", "", 100)
	refused.how = history.Fail
	slow := onLease("renew", "true", 500)
	slow.to = 1400
	limit := check.Promises{RecoveryLimit: 5 * time.Second}
	runCheckerTests(t, leaseChecker, []checkerTest{
		{name: "it expires in time", want: check.Valid,
			ops: leaseOf(onLease("read", "true", 900), onLease("read", "false", 1100))},
		{name: "it is read before its grant has ended", want: check.Valid,
			ops: leaseOf(onLease("read", "false", 105), onLease("read", "true", 200))},
		{name: "it is revoked", want: check.Valid,
			ops: leaseOf(onLease("revoke", "true", 200), onLease("read", "false", 300))},
		{name: "it may have been revoked", want: check.Valid, ops: leaseOf(onLease("revoke", "", 200),
			onLease("read", "true", 300), onLease("read", "false", 400))},
		{name: "a renewal without an answer promises nothing", want: check.Valid,
			ops: leaseOf(onLease("renew", "", 900), onLease("read", "false", 1100))},
		{name: "a slow renewal counts from its start", want: check.Valid,
			ops: leaseOf(slow, onLease("read", "false", 1500))},
		{name: "it ends before its time", want: check.Invalid, classes: early,
			contains: "gone 0.41 s after", ops: leaseOf(onLease("read", "false", 500))},
		{name: "it ends although it was renewed", want: check.Invalid, classes: early,
			contains: "renewed the lease of l0",
			ops:      leaseOf(onLease("renew", "true", 900), onLease("read", "false", 1200))},
		{name: "a renewal does not find it", want: check.Invalid, classes: early,
			contains: "does not exist", ops: leaseOf(onLease("renew", "false", 200))},
		{name: "it is revoked only after it has ended", want: check.Invalid, classes: early,
			ops: leaseOf(onLease("read", "false", 200), onLease("revoke", "false", 300))},
		{name: "it is renewed after it expired", want: check.Invalid, classes: back,
			ops: leaseOf(onLease("read", "false", 1200), onLease("renew", "true", 1300))},
		{name: "its key outlasts a revocation", want: check.Invalid, classes: back,
			ops: leaseOf(onLease("revoke", "true", 200), onLease("read", "true", 300))},
		{name: "one whose grant got no answer comes back", want: check.Invalid, classes: back,
			ops: []testOp{onLease("grant", "", 100), onLease("read", "false", 200),
				onLease("read", "true", 300), onLease("read", "false", 400), onLease("read", "true", 500)}},
		{name: "its grant was refused", want: check.Invalid, classes: []string{"phantom"},
			ops: []testOp{refused, onLease("read", "true", 200)}},
		{name: "it expires late", want: check.Valid, promises: limit,
			ops: leaseOf(onLease("read", "true", 7000))},
		{name: "it does not expire", want: check.Unknown, reason: "had not expired after 7.9 s",
			promises: limit, ops: leaseOf(onLease("read", "true", 8000))},
		{name: "none is granted", want: check.Unknown, reason: "no lease", ops: []testOp{refused}},
	})
}

func TestLeaseTimingUnderFaults(t *testing.T) {
	for _, tt := range []struct {
		fault string
		last  testOp
		want  check.Validity
	}{
		{"clock-jump", onLease("read", "false", 500), check.Valid},
		{"pause", onLease("read", "false", 500), check.Invalid},
		{"pause", onLease("read", "true", 8000), check.Valid},
	} {
		h := historyOf(leaseOf(tt.last)...)
		h.Ops.Append(history.Upgrade(history.Op{Index: int64(h.Ops.Len()), Process: history.Nemesis,
			Type: history.Info, F: tt.fault, Time: 200 * time.Millisecond,
			Value: json.RawMessage(`{"action":"inject","outcome":"installed","nodes":["n1"]}`)}))
		in := &check.Input{History: h, Promises: check.Promises{RecoveryLimit: 5 * time.Second}}
		if res := leaseChecker.Check(t.Context(), in); res.Validity != tt.want {
			t.Errorf("%s, then a read that answers %s: got %v (%s), want %v", tt.fault, tt.last.answer,
				res.Validity, res.Reason, tt.want)
		}
	}
}

func TestLeaseGeneratorCoversAllEndings(t *testing.T) {
	ops := Lease{}.Operations(rand.New(rand.NewPCG(1, 2)), Load{})
	renewed, revoked := map[string]time.Duration{}, map[string]bool{}
	var inTime, late int
	for now := time.Duration(0); now < time.Minute; now += 10 * time.Millisecond {
		op, _ := ops.Next(now, 0)
		op.Type, op.Time = history.Ok, now
		switch op.F {
		case "grant":
			op.Value, renewed[op.Key] = payload.JSON(grant{"7", 1000}), now
		case "renew":
			if now-renewed[op.Key] < 900*time.Millisecond {
				inTime++
			} else {
				late++
			}
			op.Value, renewed[op.Key] = payload.JSON(now-renewed[op.Key] < time.Second), now
		case "revoke":
			revoked[op.Key] = true
		}
		ops.Update(op)
	}
	abandoned := len(renewed) - len(revoked) - late - leasesAtOnce
	if inTime < 2000 || late < 10 || len(revoked) < 10 || abandoned < 10 {
		t.Errorf("%d renewals in time, %d late; %d leases revoked, at least %d abandoned", inTime, late,
			len(revoked), abandoned)
	}
	if got := len(ops.Final()); got != len(renewed) {
		t.Errorf("%d final reads of %d leases", got, len(renewed))
	}
}
