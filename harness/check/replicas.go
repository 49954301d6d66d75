package check

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check/internal/digest"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// ReplicasAgree checks whether nodes that had applied the same entries had the same state, by
// digests of their states. It compares the digests seen during the run, and those of all nodes when
// the cluster was idle at the end.
//
// A digest belongs to the state after a number of applied entries, unless it says otherwise, as in
// "4f1b at revision 12": then it is compared with other digests at that revision. A node that
// reports two digests for one state differs from itself, which proves nothing about replicas.
type ReplicasAgree struct{}

// Name implements [Checker].
func (ReplicasAgree) Name() string { return "replicas-agree" }

// stateDigests holds the digests of one state, with the first observation of each node.
type stateDigests struct {
	state    string
	nodes    []observation
	compared int
	unsteady *[2]observation // one node reported two digests
}

func (d *stateDigests) add(s observation) {
	if len(d.nodes) > 0 && d.nodes[0].Op.Node != s.Op.Node {
		d.compared++
	}
	at := slices.IndexFunc(d.nodes, func(o observation) bool { return o.Op.Node == s.Op.Node })
	if at < 0 {
		d.nodes = append(d.nodes, s)
	} else if d.unsteady == nil && d.nodes[at].Digest != s.Digest {
		d.unsteady = &[2]observation{d.nodes[at], s}
	}
}

// Check implements [Checker].
func (c ReplicasAgree) Check(_ context.Context, in *Input) Result {
	const property = "replicas that applied the same have the same state"
	if in.Promises.Sharded {
		return notObservable(property, errSharded.Error())
	}
	states := map[string]*stateDigests{}
	var order []*stateDigests
	final := map[string]string{} // by node, the state at the end
	for _, s := range timeline.Observed(in.History, "status", "final_status") {
		if s.Digest == "" {
			continue
		}
		digest, of, labeled := strings.Cut(s.Digest, " at ")
		if s.Digest = digest; !labeled {
			of = fmt.Sprintf("%d entries applied", s.Applied)
		}
		if s.Op.F == "final_status" {
			final[s.Op.Node] = of
		}
		if states[of] == nil {
			states[of] = &stateDigests{state: of}
			order = append(order, states[of])
		}
		states[of].add(s)
	}
	if len(order) == 0 {
		return notObservable(property, "no node reported a digest of its state")
	}
	res := Result{Property: property}
	var unsteady findings
	compared := 0
	for _, d := range order {
		if d.unsteady != nil {
			a, b := d.unsteady[0], d.unsteady[1]
			unsteady.addPair(a, b, class.DigestNotSteady,
				"%s reported two digests for the same state (%s), so replicas could not be compared. Read "+
					"the digest and its index atomically.\n"+
					"It reported %s at %s, and %s at %s.",
				b.Op.Node, d.state, a.Digest, phrase.Time(a.Op.Time), b.Digest, phrase.Time(b.Op.Time))
			continue
		}
		compared += d.compared
		res.Findings = append(res.Findings, in.deviations(d)...)
	}
	res.Summary = fmt.Sprintf("%s of state digests; %s reported a final digest",
		phrase.Count(compared, "comparison"), phrase.Count(len(final), "node"))
	switch {
	case len(res.Findings) > 0:
		res.Validity, res.Reason = Invalid, res.Findings[0].Summary()
	case len(unsteady) > 0:
		res.Findings, res.Reason = unsteady, unsteady[0].Summary()
	default:
		if res.Reason = c.incomplete(in.finalVoters(), final); res.Reason == "" {
			res.Validity = Valid
		} else if in.Promises.Attached != nil {
			res.Validity = NotObservable
			res.Reason = "a running cluster need not become idle, and " + res.Reason
		} else {
			res.Code = res.Reason
			res.Reason = "the replicas' final states could not be compared, because " + res.Code +
				"; check the node logs, or raise --recovery-limit"
		}
	}
	return res
}

// deviations returns a finding for each node that deviates from the majority. Without a majority,
// the nodes that differ from the first node deviate.
func (in *Input) deviations(d *stateDigests) (all findings) {
	var groups []digest.Group
	for _, s := range d.nodes {
		groups = digest.Add(groups, s.Digest, s.Op.Node)
	}
	if len(groups) < 2 {
		return nil
	}
	most := digest.Majority(groups)
	right := d.nodes[0]
	if most != nil {
		right = d.nodes[slices.IndexFunc(d.nodes, func(s observation) bool {
			return s.Digest == most.Digest
		})]
	}
	both := "were both at " + d.state
	if n, ok := strings.CutSuffix(d.state, " applied"); ok {
		both = "had both applied " + n
	}
	for _, s := range d.nodes {
		if s.Digest == right.Digest {
			continue
		}
		f := all.addPair(right, s, class.ReplicasDiffer,
			"%s and %s had different states, although they %s.\n"+
				"%s had digest %s at %s, and %s had digest %s at %s.",
			right.Op.Node, s.Op.Node, both, right.Op.Node, right.Digest, phrase.Time(right.Op.Time),
			s.Op.Node, s.Digest, phrase.Time(s.Op.Time))
		if most != nil && len(most.Nodes) > 1 {
			f.Text += fmt.Sprintf("\n%s agreed with each other.%s", phrase.List(most.Nodes),
				in.lastDisturbance(&s))
		}
	}
	return all
}

// incomplete says why the digests at the end are not sufficient; it returns "" if they are. Its
// result is a [Result.Code], so the wording is fixed.
func (ReplicasAgree) incomplete(nodes []string, final map[string]string) string {
	if len(final) == 0 {
		return "no node reported a digest of its state at the end"
	}
	var missing, positions []string
	states := map[string]bool{}
	for _, n := range nodes {
		of, ok := final[n]
		if !ok {
			missing = append(missing, n)
			continue
		}
		states[of] = true
		positions = append(positions, n+" at "+of)
	}
	switch {
	case len(missing) > 0:
		return phrase.List(missing) + " reported no digest at the end"
	case len(states) > 1:
		return "not all nodes had caught up at the end: " + phrase.List(positions)
	}
	return ""
}

// lastDisturbance returns [trace.Set.LastRestart] for the time of an observation. Without a trace
// it names the last fault on the node.
func (in *Input) lastDisturbance(s *observation) string {
	if all, err := in.traceSet(); err == nil {
		if sentence, traced := all.LastRestart(s.Op.Node, s.Applied); traced {
			return sentence
		}
	}
	return describeLastFault(in, s.Op.Node, s.Op.Time, false)
}
