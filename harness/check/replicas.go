package check

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check/internal/trace"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// ReplicasAgree checks whether nodes that had applied the same entries had the same state, by
// digests of their states. It compares the digests seen during the run, and those of all nodes when
// the cluster was idle at the end.
//
// Digests are compared if their nodes had applied the same number of entries. A digest may instead
// name its own position, as in "4f1b at revision 12", and is then compared with other digests at
// that position. If one node reports two digests for the same position, the digests there are
// unreliable, and prove nothing about the replicas.
type ReplicasAgree struct{}

// Name implements [Checker].
func (ReplicasAgree) Name() string { return "replicas-agree" }

func (ReplicasAgree) promise() Promise {
	return Promise{Term: "replica consistency", Kind: Safety, Section: RaftSection, perGroup: true}
}

// Needs returns the checker's [Evidence]: empty replicas always agree.
func (ReplicasAgree) Needs() Evidence { return AnyWrite }

// stateDigests holds the digests that nodes reported for one position in the log.
type stateDigests struct {
	position    string          // such as "12 entries applied" or "revision 12"
	reports     []observation   // the first report of each node
	comparisons int             // the number of reports from nodes other than the first
	conflict    *[2]observation // two different digests from the same node, or nil
}

func (d *stateDigests) add(s observation) {
	if len(d.reports) > 0 && d.reports[0].Op.Node != s.Op.Node {
		d.comparisons++
	}
	i := slices.IndexFunc(d.reports, func(o observation) bool { return o.Op.Node == s.Op.Node })
	if i < 0 {
		d.reports = append(d.reports, s)
	} else if d.conflict == nil && d.reports[i].Digest != s.Digest {
		d.conflict = &[2]observation{d.reports[i], s}
	}
}

// Check implements [Checker].
func (c ReplicasAgree) Check(_ context.Context, in *Input) Result {
	const property = "replicas that applied the same have the same state"
	if in.Promises.Sharded {
		return notObservable(property, sharded)
	}
	states := map[string]*stateDigests{}
	var order []*stateDigests
	final := map[string]string{} // the final position of each node
	for _, s := range timeline.Observed(in.History, "status", "final_status") {
		if s.Digest == "" {
			continue
		}
		digest, position, labeled := strings.Cut(s.Digest, " at ")
		s.Digest = digest
		if !labeled {
			position = fmt.Sprintf("%d entries applied", s.Applied)
		}
		if s.Op.F == "final_status" {
			final[s.Op.Node] = position
		}
		if states[position] == nil {
			states[position] = &stateDigests{position: position}
			order = append(order, states[position])
		}
		states[position].add(s)
	}
	if len(order) == 0 {
		return notObservable(property, "no node reported a digest of its state")
	}
	res := Result{Property: property}
	var conflicts findings
	compared := 0
	for _, d := range order {
		if d.conflict != nil {
			a, b := d.conflict[0], d.conflict[1]
			conflicts.addPair(a, b, class.DigestNotSteady,
				"%s reported two digests for the same state (%s), so replicas could not be compared. Read "+
					"the digest and its index atomically.\n"+
					"It reported %s at %s, and %s at %s.",
				b.Op.Node, d.position, a.Digest, phrase.Time(a.Op.Time), b.Digest, phrase.Time(b.Op.Time))
			continue
		}
		compared += d.comparisons
		res.Findings = append(res.Findings, in.deviations(d)...)
	}
	res.Summary = fmt.Sprintf("%s of state digests; %s reported a final digest",
		phrase.Count(compared, "comparison"), phrase.Count(len(final), "node"))
	switch incomplete := c.whyIncomplete(in.finalVoters(), final); {
	case len(res.Findings) > 0:
		res.Validity, res.Reason = Invalid, res.Findings[0].Summary()
	case len(conflicts) > 0:
		res.Findings, res.Reason = conflicts, conflicts[0].Summary()
	case incomplete == "":
		res.Validity = Valid
	case !in.rights().SoleUser:
		res.Skip("a running cluster need not become idle", ", and "+incomplete)
	default:
		res.Code, res.BlockedBy = incomplete, cause.BlockedByOutage
		res.Reason = "the replicas' final states could not be compared, because " + incomplete +
			"; check the node logs, or raise --recovery-limit"
	}
	return res
}

// deviations returns a finding for each node whose digest differs from that of the majority. If
// there is no majority, the first node's digest is the reference.
func (in *Input) deviations(d *stateDigests) (all findings) {
	var groups []trace.DigestGroup
	for _, s := range d.reports {
		groups = trace.AddDigest(groups, s.Digest, s.Op.Node)
	}
	if len(groups) < 2 {
		return nil
	}
	majority := trace.MajorityGroup(groups)
	reference := d.reports[0]
	if majority != nil {
		reference = d.reports[slices.IndexFunc(d.reports, func(s observation) bool {
			return s.Digest == majority.Digest
		})]
	}
	clause := "were both at " + d.position
	if n, ok := strings.CutSuffix(d.position, " applied"); ok {
		clause = "had both applied " + n
	}
	for _, s := range d.reports {
		if s.Digest == reference.Digest {
			continue
		}
		f := all.addPair(reference, s, class.ReplicasDiffer,
			"%s and %s had different states, although they %s.\n"+
				"%s had digest %s at %s, and %s had digest %s at %s.",
			reference.Op.Node, s.Op.Node, clause,
			reference.Op.Node, reference.Digest, phrase.Time(reference.Op.Time),
			s.Op.Node, s.Digest, phrase.Time(s.Op.Time))
		if majority != nil && len(majority.Nodes) > 1 {
			f.Text += fmt.Sprintf("\n%s agreed with each other.%s", phrase.List(majority.Nodes),
				in.describeLastDisruption(&s))
		}
	}
	return all
}

// whyIncomplete returns the reason why the final digests cannot be compared, or "" if they can.
// final holds the final position of each node. The result is a [Result.Code], so its wording is
// fixed.
func (ReplicasAgree) whyIncomplete(nodes []string, final map[string]string) string {
	if len(final) == 0 {
		return "no node reported a digest of its state at the end"
	}
	var missing, positions []string
	states := map[string]bool{}
	for _, n := range nodes {
		position, ok := final[n]
		if !ok {
			missing = append(missing, n)
			continue
		}
		states[position] = true
		positions = append(positions, n+" at "+position)
	}
	switch {
	case len(missing) > 0:
		return phrase.List(missing) + " reported no digest at the end"
	case len(states) > 1:
		return "not all nodes had caught up at the end: " + phrase.List(positions)
	}
	return ""
}

// describeLastDisruption returns a sentence about the event before s that may have corrupted the
// node's state: its last restart or snapshot if it has a trace, and otherwise its last fault.
func (in *Input) describeLastDisruption(s *observation) string {
	if all, err := in.traceSet(); err == nil {
		if sentence, traced := all.LastRestart(s.Op.Node, s.Applied); traced {
			return sentence
		}
	}
	return describeLastFault(in, s.Op.Node, s.Op.Time, false)
}
