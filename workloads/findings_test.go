package workloads

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/finding/findingtest"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/workloads/models"
)

// opAt returns an operation on n1 that begins at a time and takes 5 ms.
func opAt(at int, f, key, arg, response string) testOp {
	return testOp{f: f, key: key, arg: arg, answer: response, from: at, to: at + 5}
}

func (o testOp) on(node string) testOp        { o.node = node; return o }
func (o testOp) until(to int) testOp          { o.to = to; return o }
func (o testOp) as(version uint64) testOp     { o.version = version; return o }
func (o testOp) ends(how history.Type) testOp { o.how = how; return o }

// examples collects what checkers say about small histories.
type examples struct {
	t                 *testing.T
	checker           check.Checker
	findings, reasons []findingtest.Example
}

func (e *examples) check(h *history.History) check.Result {
	return e.checker.Check(e.t.Context(), &check.Input{History: h,
		Promises: check.Promises{AtomicRanges: true, RecoveryLimit: time.Second}})
}

// finding adds the first finding of a class.
func (e *examples) finding(kind class.Class, ops ...testOp) {
	e.t.Helper()
	for _, f := range e.check(historyOf(ops...)).Findings {
		if f.Class != string(kind) {
			continue
		}
		x := findingtest.Example{Class: f.Class, Node: f.Node, Text: f.Text}
		if f.Wrong != nil {
			x.Expected = f.Wrong.Expected
		}
		e.findings = append(e.findings, x)
		return
	}
	e.t.Errorf("%s found no %q", e.checker.Name(), kind)
}

// reason adds the reason for a result without a verdict, which must keep its released code.
func (e *examples) reason(code string, ops ...testOp) {
	e.t.Helper()
	res := e.check(historyOf(ops...))
	if res.Validity != check.Unknown || res.Code != code {
		e.t.Errorf("got %v with the code %q, want unknown with %q", res.Validity, res.Code, code)
	}
	e.reasons = append(e.reasons, findingtest.Example{Text: res.Reason})
}

func TestFindingExamplesOfWorkloads(t *testing.T) {
	e := &examples{t: t}
	e.versions()
	e.counters()
	e.sets()
	e.queues()
	e.banksLocksAndLeases()
	e.watches()
	e.checker = models.WithOwnWrites(counterChecker)
	e.finding(class.MissedOwnWrite, opAt(10, "add", "c0", "", "").missesOwnWrite())
	e.checker = changeCostChecker
	e.reason("no member was changed: it takes --faults membership")
	findingtest.Check(t, "Workloads", slices.Concat(e.findings, e.reasons))
}

func (e *examples) versions() {
	e.checker = models.Versions
	old := opAt(10, "write", "k8", "50", "").as(155)
	newer := opAt(20, "write", "k8", "65", "").as(181).on("n2")
	read, write := opAt(30, "read", "k8", "", "50"), opAt(30, "write", "k8", "70", "")
	swap := opAt(30, "cas", "k8", "[50,70]", `{"swapped":true}`)
	e.finding(class.VersionWentBack, old, newer, read.as(155))
	e.finding(class.VersionWentBack, old, newer,
		opAt(30, "cas", "k8", "[65,70]", `{"swapped":false,"found":50}`).as(155))
	e.finding(class.VersionWentBack, old, read.as(154))
	e.finding(class.VersionWentBack, newer, write.as(160))
	e.finding(class.VersionDidNotGrow, newer, write.as(181))
	e.finding(class.OneVersionForTwoValues, newer, write.as(181))
	e.finding(class.WrittenTwice, old, read.as(156))
	e.finding(class.LostUpdate, old, newer, swap.as(182))
	e.finding(class.SwappedBeforeItWasWritten, old.until(40), swap.as(154))
}

func (e *examples) counters() {
	e.checker = counterChecker
	first := opAt(10, "add", "c0", "", "1").on("n2")
	e.finding(class.OutOfOrder, first, opAt(20, "read", "c0", "", "0"))
	e.finding(class.AppliedOver, first, opAt(20, "add", "c0", "", "1"))
	e.finding(class.AppliedTwice, opAt(10, "add-once", "c0", "", `{"value":1,"again":2}`))
	e.finding(class.AppliedTwice, first, opAt(9000, "add-again", "c0", `{"value":1}`, "2"))
	e.finding(class.AppliedTwiceOrFromNowhere, first, opAt(20, "read", "c0", "", "2"))
	e.finding(class.PhantomValue, opAt(20, "read", "c0", "", "-1"))
	e.finding(class.Garbage, opAt(20, "read", "c0", "", `"x7"`))
	e.reason("nothing was counted")
}

func (e *examples) sets() {
	e.checker = models.Sets("")
	add, later := opAt(10, "add", "s0", "41", "").on("n2"), opAt(20, "add", "s0", "57", "")
	read := func(at int, list string) testOp { return opAt(at, "read", "s0", "", list) }
	e.finding(class.StaleRead, add, read(20, "[]"))
	e.finding(class.StaleRead, add.until(90), read(20, "[41]"), read(30, "[]"), read(40, "[41]"))
	e.finding(class.LostElement, add, read(9000, "[]"))
	e.finding(class.LostOnNode, add, read(9000, "[]"), read(9000, "[41]").on("n2"))
	e.finding(class.Phantom, read(20, "[41]"))
	e.finding(class.RefusedButDone, add.ends(history.Fail), read(20, "[41]"))
	e.finding(class.Duplicated, add, read(20, "[41,41]"))
	e.finding(class.TornRead, add, later, read(5, "[57]").until(30))
	e.finding(class.TornRead, add.until(90), later.until(90), read(30, "[41]"), read(30, "[57]"))
	e.reason("there are no operations to judge")
	e.reason("no element was ever read", read(20, "[]"))
	e.reason("1 elements cannot be judged: 41 of s0 was acknowledged, and nobody read the set "+
		"after that", add)
}

func (e *examples) queues() {
	e.checker = queueChecker
	first, second := opAt(10, "enqueue", "q0", "41", ""), opAt(20, "enqueue", "q0", "57", "")
	take := func(at int, value string) testOp { return opAt(at, "dequeue", "q0", "", value) }
	list := func(values string) testOp { return opAt(50, "list", "q0", "", values) }
	e.finding(class.OutOfOrder, first, second, take(30, "57"), take(40, "41"))
	e.finding(class.OutOfOrder, first, second, list("[57,41]"))
	e.finding(class.LostElement, first, second, take(9000, "57"))
	e.finding(class.StaleRead, first, list("[]"))
	e.finding(class.Empty, first, take(30, "null"))
	e.finding(class.NotGone, first, take(30, "41").on("n2"), list("[41]"))
	e.finding(class.DequeuedTwice, first, take(30, "41"), take(40, "41"))
	e.finding(class.Duplicated, first, list("[41,41]"))
	e.finding(class.Phantom, take(30, "41"))
	e.finding(class.Phantom, first.ends(history.Fail), list("[41]"))
	e.reason("nothing was dequeued", first)
}

func (e *examples) banksLocksAndLeases() {
	e.checker = models.ConstantSum(false)
	e.finding(class.WrongSum, balances(`"90:1"`, "null", 1, 2))
	e.finding(class.Overdrawn, balances(`"-10:1"`, `"210:1"`, 1, 2))
	e.finding(class.Garbage, balances(`"x7"`, "null", 1, 2))
	e.reason("nobody read the accounts")

	e.checker = lockChecker
	e.finding(class.OneTokenForTwo, holdOp(1, 7, "", "", 1, 2), holdOp(2, 7, "", "", 1, 4))
	e.finding(class.OldTokenAccepted, holdOp(2, 7, "", "8:3", 1, 9))
	e.reason("no lock was ever taken", opAt(10, "read", "lock0", "", "null"))

	e.checker = leaseChecker
	found := onLease("read", "true", 8000)
	e.finding(class.LeaseEndedEarly, leaseOf(onLease("read", "false", 500))...)
	e.finding(class.LeaseCameBack, leaseOf(onLease("revoke", "true", 200).on("n2"), found)...)
	e.finding(class.Phantom, found)
	e.reason("no lease was granted")
	e.reason("the lease of l0, with a time to live of 1s, had not expired after 7.890 s without a "+
		"renewal or a fault", leaseOf(found)...)
}

func (e *examples) watches() {
	e.checker = watchChecker
	first := opAt(10, "write", "w1", "41", `{"version":5}`).on("n2")
	second := opAt(20, "write", "w1", "57", `{"version":6}`).on("n2")
	const five, six = `["w1",41,5]`, `["w1",57,6]`
	watch := func(after int, events ...string) testOp {
		return opAt(30, "watch", "", "",
			fmt.Sprintf(`{"after":%d,"events":[%s]}`, after, strings.Join(events, ",")))
	}
	e.finding(class.Gap, first, second, watch(4, six))
	e.finding(class.ToldTwice, first, watch(4, five, five))
	e.finding(class.OutOfOrder, first, second, watch(4, six, five))
	e.finding(class.TooOld, first, second, watch(6, five))
	e.finding(class.Phantom, watch(4, five))
	e.finding(class.TwoVersions, first, watch(4, `["w1",41,6]`))
	e.finding(class.TwoChanges, first, second.ends(history.Info), watch(4, `["w1",57,5]`))
	e.finding(class.VersionsOutOfOrder, first, opAt(20, "write", "w1", "57", `{"version":4}`))
	e.finding(class.StaleRead, first, second, opAt(30, "read", "w1", "", five))
	e.finding(class.WrongOldVersion, first, second, opAt(30, "read", "w1", `{"at":5}`, six))
	e.finding(class.WrongOldVersion, first, second, opAt(30, "read", "w1", `{"at":6}`, five))
	e.reason("no watcher received any event", first)
	e.reason("no watcher received the last 1 writes", first, second, watch(4, five))
	e.reason("every change was compacted before a watcher asked for it; raise --rate",
		first, opAt(30, "watch", "", "", `{"after":5,"compacted":5}`))
}

func TestReasonIsAShortSummaryWithACount(t *testing.T) {
	key, long := "a\nb", `"`+strings.Repeat("é", 500)+`"`
	ops := []testOp{opAt(0, "write", key, long, "").as(2)}
	for range 500 {
		ops = append(ops, opAt(10, "read", key, "", "1").as(1))
	}
	got := models.Versions.Check(t.Context(), &check.Input{History: historyOf(ops...)}).Reason
	if !strings.HasPrefix(got, `A read of "a\nb" returned 1`) || len([]rune(got)) > 200 ||
		!strings.HasSuffix(got, "before the read began. (500 findings)") {
		t.Errorf("got the reason %q", got)
	}
}
