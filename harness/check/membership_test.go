package check

import (
	"fmt"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

// changeCases returns runs with a membership change.
func changeCases() []checkCase {
	see := func(lines ...string) func(*run) {
		return func(r *run) {
			for i := 0; i < len(lines); i += 2 {
				r.see("membership", lines[i], lines[i+1])
			}
		}
	}
	const done = `{"op":"set-members","members":["n1","n2","n4"],"type":"ok"}`
	const now = `{"op":"members","members":["n4","n2","n1"],"type":"ok"}`
	const both = `{"op":"members","members":["n1","n2","n3","n4"],"type":"ok"}`
	return []checkCase{
		{name: "no change", want: NotObservable},
		{name: "in force", want: Valid, run: see("n1", done, "n1", now)},
		{name: "still under way", want: Invalid, run: see("n1", done, "n1", both),
			says: "to {n1, n2, n4}, but listed {n1, n2, n3, n4}"},
		{name: "no query follows the change", want: NotObservable, run: see("n1", done)},
		{name: "another node was asked", want: NotObservable, run: see("n1", done, "n2", both)},
		{name: "the change was not acknowledged", want: NotObservable, run: see("n1",
			`{"op":"set-members","members":["n1"],"type":"info"}`, "n1", both)},
	}
}

func TestChanges(t *testing.T) {
	testChecker(t, Changes{}, changeCases())
}

// finalMemberCases returns runs in which nodes list the final voters.
func finalMemberCases() []checkCase {
	const all, two = `"n1","n2","n3"`, `"n1","n2"`
	// named makes n1, n2 and so on report their voters, after a request with outcome typ.
	named := func(typ, request string, voters ...string) func(*run) {
		return func(r *run) {
			if typ != "" {
				r.see("membership", "n1",
					fmt.Sprintf(`{"op":"set-members","members":[%s],"type":%q}`, request, typ))
			}
			for i, v := range voters {
				r.see(history.FinalMembers, fmt.Sprint("n", i+1), `{"members":[`+v+`]}`)
			}
		}
	}
	three := Promises{Nodes: []string{"n1", "n2", "n3"}}
	return []checkCase{
		{name: "unchanged", promises: three, want: Valid, run: named("", "", all, all, all)},
		{name: "a member is forgotten", promises: three, want: Invalid, run: named("", "", two, two),
			says: "{n1, n2} at the end of the run. They should have been {n1, n2, n3}."},
		{name: "one node has a member too many", promises: three, want: Invalid,
			run: named("", "", all, all+`,"n4"`), says: "n2 listed the voters {n1, n2, n3, n4}"},
		{name: "a refused request took effect", promises: three, want: Invalid,
			run: named("fail", two, two, two)},
		{name: "a request without an answer took effect late", promises: three, want: Valid,
			run: named("info", two, two, two)},
		{name: "but not on every node", promises: three, want: Invalid,
			run: named("info", two, two, all), says: "but n2 listed {n1, n2, n3}"},
		{name: "it excuses only its own change", promises: three, want: Invalid,
			run: named("info", two, `"n1"`, `"n1"`)},
	}
}

func TestMembersAtTheEnd(t *testing.T) {
	testChecker(t, Changes{}, finalMemberCases())
}

// stalledChangeCases returns runs in which a membership change keeps failing.
func stalledChangeCases() []checkCase {
	// stalled requests a change for the given number of seconds without success, while clients are
	// served. If during is not nil, it is called in each second.
	stalled := func(seconds int, during func(*run, int)) func(*run) {
		return func(r *run) {
			r.add(history.Op{Process: history.Nemesis, Type: history.Invoke, F: "membership-crash",
				Value: []byte(`{"step":1,"action":"inject"}`)})
			for s := range seconds {
				for _, typ := range []string{"invoke", "fail"} {
					r.see("membership", "n1", fmt.Sprintf(
						`{"op":"set-members","members":["n1","n2"],"type":%q}`, typ))
					r.wait(490)
				}
				if during != nil {
					during(r, s)
				}
				r.ask(0, "n1", "read", "a", history.Ok)
			}
			r.add(history.Op{Process: history.Nemesis, Type: history.Info, F: "membership-crash",
				Value: []byte(`{"step":1,"action":"inject","outcome":"indeterminate"}`)})
		}
	}
	at := func(second int, do func(*run)) func(*run, int) {
		return func(r *run, s int) {
			if s == second {
				do(r)
			}
		}
	}
	limit := Promises{AvailabilityLimit: time.Second}
	return []checkCase{
		{name: "never", want: Invalid, promises: limit, run: stalled(17, nil),
			says: "to {n1, n2} did not complete"},
		{name: "not asked for long enough", want: NotObservable, promises: limit, run: stalled(14, nil)},
		{name: "a store with a high limit", want: NotObservable,
			promises: Promises{AvailabilityLimit: 20 * time.Second}, run: stalled(17, nil)},
		{name: "no limit", want: NotObservable, run: stalled(17, nil)},
		{name: "eventually done", want: NotObservable, promises: limit,
			run: stalled(17, at(7, func(r *run) {
				r.see("membership", "n1", `{"op":"set-members","members":["n1","n2"],"type":"ok"}`)
			}))},
		{name: "another leader", want: NotObservable, promises: limit,
			run: stalled(17, at(7, func(r *run) {
				r.see("membership", "n1",
					`{"op":"set-members","members":["n1","n2"],"type":"info","deposed":true}`)
			}))},
		{name: "clients are not served either", want: NotObservable, promises: limit,
			run: stalled(17, at(7, func(r *run) { r.wait(1100) }))},
		{name: "something else is broken", want: NotObservable, promises: limit,
			run: stalled(17, at(7, func(r *run) { r.fault("pause", 2, "inject", "installed", true) }))},
		{name: "a node exits by itself", want: NotObservable, promises: limit,
			run: stalled(17, at(7, func(r *run) { r.see("exit", "n2", `{"code":1}`) }))},
	}
}

// TestStalledMembershipChange checks that a stalled change is a violation only if nothing else
// explains it.
func TestStalledMembershipChange(t *testing.T) {
	testChecker(t, Changes{}, stalledChangeCases())
}
