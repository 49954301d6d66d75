package check

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/fstest"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/findingtest"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/nodeusage"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timing"
)

// resultExamples returns the distinct findings and reasons of the named cases, or of all cases if
// there are no names.
func resultExamples(
	ctx context.Context, c Checker, cases []checkCase, names ...string,
) (all []findingtest.Example) {
	for _, tc := range cases {
		if len(names) > 0 && !slices.Contains(names, tc.name) {
			continue
		}
		r := &run{h: history.History{Complete: true}, now: 5 * time.Second}
		if tc.run != nil {
			tc.run(r)
		}
		in := &Input{History: &r.h, Promises: tc.promises}
		if tc.files != nil {
			in.Dir = tc.files
		}
		res := Judge(ctx, in, []Checker{c}).Results[0]
		if len(res.Findings) == 0 {
			all = append(all, findingtest.Example{Text: res.Reason})
		}
		for _, f := range res.Findings {
			e := findingtest.Example{Class: f.Class, Node: f.Node, Text: f.Text}
			if !slices.Contains(all, e) {
				all = append(all, e)
			}
		}
	}
	return all
}

func TestFindingExamplesOfMembersAndReplicas(t *testing.T) {
	var samples []byte
	for i := range 21 {
		samples = fmt.Appendf(samples, `{"time_ns":%d,"node":"n1","idle":%v,"memory_bytes":%d,`+
			`"allocated_bytes":%[3]d,"file_descriptors":%d}`,
			time.Duration(i)*time.Second, i > 0, (20+10*i)<<20, 30+5*i)
	}
	leaks := checkCase{files: fstest.MapFS{nodeusage.File: {Data: samples}},
		promises: Promises{Nodes: []string{"n1"}, RecoveryLimit: 3 * time.Second}}
	ctx := t.Context()
	findingtest.Check(t, "Members, replicas and resources", slices.Concat(
		resultExamples(ctx, OneLeader{}, leaderCases(), "a term that two nodes forgot"),
		resultExamples(ctx, Changes{},
			slices.Concat(changeCases(), finalMemberCases(), stalledChangeCases()),
			"still under way", "one node has a member too many", "but not on every node", "never"),
		resultExamples(ctx, Rest{}, restCases(), "it stays busy", "its files keep growing"),
		resultExamples(ctx, Rest{}, []checkCase{leaks}),
		resultExamples(ctx, ReplicasAgree{}, replicaCases(), "the first node deviates",
			"a node with two digests"),
		resultExamples(ctx, ReplicasAgree{}, replicaCases(), "no digests", "a node that did not answer",
			"a node that has not caught up"),
		resultExamples(ctx, Rest{}, restCases(), "no limit", "never idle"),
	))
}

func TestFindingExamplesOfGaps(t *testing.T) {
	sees := func(f, value string) checkCase {
		return checkCase{run: func(r *run) { r.ask(0, "n1", "read", "k", history.Ok).see(f, "", value) }}
	}
	unreadable := checkCase{run: func(r *run) {
		r.ask(0, "n1", "read", "k1", history.Ok).ask(0, "n1", "read", "k1", history.Fail)
		r.change(func(ops []history.Op) { ops[3].Error = history.Unreadable(`"abc" is not a number`) })
	}}
	panics := fake{"ledger", func(context.Context) Result { panic("no account") }}
	ctx := t.Context()
	expired, cancel := context.WithTimeout(ctx, 0)
	defer cancel()
	findingtest.Check(t, "Gaps in a test", slices.Concat(
		resultExamples(ctx, Coverage{}, coverageCases(), "nothing answered at the end",
			"a fault while no client was active", "no time for a fault", "a fault that was never healed",
			"no log", "cut short", "too few operations"),
		resultExamples(ctx, Coverage{}, missedFaultCases(), "the reason of the nemesis is shown",
			"the cluster writes without its paused leader"),
		resultExamples(ctx, Coverage{}, []checkCase{unreadable, sees(timeline.Deadline, "{}"),
			sees(timeline.EndedEarly, `{"failure":"node crashed: index # out of range"}`),
			sees(timing.CutObservation, "{}")}),
		resultExamples(ctx, panics, []checkCase{{}}),
		resultExamples(expired, Coverage{}, []checkCase{{}}),
	))
}

func TestMissingEvidenceExtendsTheCode(t *testing.T) {
	res := Result{Reason: "reworded", Code: "released"}
	res.requireEvidence(func(*history.History) string { return "no write" },
		&new(run).see("phase", "", `"work"`).h)
	if res.Reason != "reworded; no write" || res.Code != "released; no write" {
		t.Errorf("got reason %q and code %q, want the missing evidence in both", res.Reason, res.Code)
	}
}
