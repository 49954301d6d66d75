package damagedruns

import (
	"bytes"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// oddRuns lists the oddities of plans and settings.
func oddRuns() []oddity {
	upgrade := func(name string, respond func(*request), reasons ...string) oddity {
		o := oddRead(name, extraRead, respond, reasons...).undecided()
		o.plan = shopPlan + "\n  - {at: 8s, for: 1s, fault: upgrade, checkpoint: around}"
		o.configure = func(c *config.Config, _ *run.Request) {
			c.UpgradeTo, c.TimeLimit = "new", 11*time.Second
		}
		return o
	}
	return []oddity{
		{trait: trait{name: "several clients"}, endsReference: true,
			reasons: []string{"the run had several clients",
				"no accepted write was compared with a reference run"},
			configure: func(c *config.Config, _ *run.Request) { c.Concurrency = "3" }},
		{trait: trait{name: "a search has no time for reference runs"}, endsReference: true,
			reasons:   []string{string(run.ReferenceShareIsUsed)},
			configure: func(_ *config.Config, q *run.Request) { q.NoReference = run.ReferenceShareIsUsed }},
		{trait: trait{name: "a replay skips the reference run"}, endsReference: true,
			reasons:   []string{"the failure needs none"},
			configure: func(_ *config.Config, q *run.Request) { q.Skips.Reference = true }},
		{trait: trait{name: "no partition"}, reasons: []string{"followers may forward it"},
			plan: strings.NewReplacer("partition-majority", "kill, target: n3", "partition-leader",
				"kill, target: leader").Replace(shopPlan)},
		{trait: trait{name: "a failure may end the run"}, needsBug: api.StatedPromises,
			reasons: []string{"a failure ended the run early"},
			configure: func(c *config.Config, q *run.Request) {
				c.TimeLimit, c.Rate = 25*time.Second, 6
				q.EndsEarlyFor = &failure.Selection{}
			}},
		{trait: trait{name: "nothing"}, needsBug: api.SameResponses,
			reasons: []string{"the nodes gave different responses"}},
		upgrade("an upgrade adds a read", func(r *request) {
			if !r.Upgraded {
				r.code = http.StatusNotFound
			}
		}, string(api.NewRead), "a fault may change the responses"),
		upgrade("an upgrade adds a field to more objects", func(r *request) {
			first, second := object{"n": r.created, "tag": "a"}, object{}
			if r.Upgraded {
				second["tag"] = "b"
			}
			r.body["all"] = []object{first, second}
		}, string(api.MayBeAdded)),
	}
}

// oddHistories lists the oddities that would be costly or impossible in memory. Their edits keep
// the indexes of the operations, to which reference runs refer.
func oddHistories() []oddity {
	return []oddity{
		{trait: trait{name: "a read is too large", read: extraRead}, mayBeUnknown: true,
			reasons: []string{string(api.TooLarge)}, edit: func(d *draft) {
				d.editObservations(api.ReadingObservation, "", `"body":\{\}`,
					fmt.Sprintf(`"digest":%q`, api.Unread))
			}},
		{trait: trait{name: "a busy machine"}, reasons: []string{"the machine was busy"},
			needsBug: api.SameResponses, edit: func(d *draft) {
				d.observe(d.end, "starved", "n1", `{"for_ns":%d,"waited_ns":%[1]d}`, d.end)
			}},
		{trait: trait{name: "the nodes do not settle at the first checkpoint"}, edit: skipFirstCheckpoint,
			reasons: []string{"the nodes had not applied the same entries"}},
		{trait: trait{name: "a process ends while its children are killed"},
			reasons: []string{"a node crashed"}, edit: func(d *draft) {
				d.editObservations("exit", "n1", `"asked":true`, `"asked":false`)
			}},
		{trait: trait{name: "there is time for one reference run"}, edit: keepFirstReference,
			reasons: []string{"too few reference runs were made"}, needsBug: api.SameAsReference},
		{trait: trait{name: "writes overlap"}, edit: overlapWrites, endsReference: true,
			reasons: []string{"writes overlapped"}, needsBug: api.SameAsReference},
	}
}

// skipped is a function that no checker knows.
const skipped = "skipped"

func skipFirstCheckpoint(d *draft) {
	for i := range d.ops {
		switch op := &d.ops[i]; op.F {
		case api.ReadingObservation:
			op.F = skipped
		case api.CheckpointObservation:
			op.Value = append([]byte(`{"unsettled":true,`), op.Value[1:]...)
			return
		}
	}
}

func keepFirstReference(d *draft) {
	isLater := false
	for i := range d.ops {
		op := &d.ops[i]
		isEnd := op.F == "reference"
		if isLater && strings.HasPrefix(op.F, "reference") {
			op.F = skipped
		}
		isLater = isLater || isEnd
	}
}

// overlapWrites lets writes begin just before the previous write ends.
func overlapWrites(d *draft) {
	for i := 1; i+1 < len(d.ops); i++ {
		end, next, nextEnd := d.ops[i-1], d.ops[i], &d.ops[i+1]
		if end.F != api.Write || end.Type != history.Ok || next.F != api.Write || nextEnd.F != api.Write {
			continue
		}
		next.Process, next.Time = history.Process(1e6+i), end.Time
		nextEnd.Process, nextEnd.Start = next.Process, next.Time
		d.ops[i-1], d.ops[i] = next, end
		for k, op := range d.ops {
			if strings.HasPrefix(op.F, "reference") {
				d.ops[k].Value = bytes.ReplaceAll(op.Value, fmt.Appendf(nil, `"op":%d,`, i),
					fmt.Appendf(nil, `"op":%d,`, i-1))
			}
		}
		i += 3
	}
}
