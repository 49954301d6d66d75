package former

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/finding/class"
)

// ID returns the identity that an earlier release gave to the failure of f, or the zero value if
// that has not changed. all has the findings of all broken promises in f's run.
func ID(f cause.Finding, all []cause.Finding, nodes []string) cause.ID {
	if cause.IsOutage(f.Class) {
		return cause.ID{Kind: string(class.Unavailable), Message: Extent(f, all, nodes)}
	}
	if isWrongMajority(f, all) {
		return cause.ID{Kind: wrongMajority}
	}
	for _, was := range f.Formerly {
		if wasSplitOff(class.Class(f.Class), class.Class(was)) {
			kind, _ := cause.Of(was)
			return cause.ID{Kind: kind}
		}
	}
	return cause.ID{}
}

// Messages returns the [cause.Messages] as releases up to f4d1051 gave them. They saw only the last
// lines of a process, and did not read the crash reports of Python and Erlang. Releases up to
// 9411b744 took the ellipsis that ends a shortened stack trace for the last line.
func Messages(all []cause.Finding, nodes []string) []cause.Message {
	all = slices.Clone(all)
	for i := range all {
		switch f := &all[i]; {
		case f.Exit != nil:
			f.Exit = new(*f.Exit)
			f.Exit.Lines = f.Exit.Lines[slices.Index(f.Exit.Lines, cause.Gap)+1:]
			if n := len(f.Exit.Lines); n > 0 && f.Exit.Lines[n-1] == cause.OmittedFrames {
				f.Exit.Lines = append(f.Exit.Lines[:n-1:n-1], " …") // an ordinary line
			}
		case f.Class == string(class.UncaughtException) && f.Log != nil && f.Log.Lines != nil:
			f.Log = nil
		}
	}
	return cause.MessagesBy(lastFatalLine, all, nodes)
}

// fatalLine matches the lines that those releases took for the reason for an exit.
var fatalLine = regexp.MustCompile(`^(\S+Z )?(panic: |fatal error: |F\d{4,8} )|\b(FATAL|PANIC)\b|` +
	`level"?[=:] ?"?(fatal|panic)\b|\b[Aa]ssertion\b.* failed|\bCheck failed: `)

// lastFatalLine finds the reason for an exit as those releases did.
func lastFatalLine(x *cause.Exit) (text string, index int) {
	for i, line := range slices.Backward(x.Lines) {
		if fatalLine.MatchString(strings.TrimSpace(line)) {
			return line, i
		}
	}
	return "", -1
}

// wasSplitOff reports whether the class today was split off from former in a release that already
// named failures. Other former classes were replaced before that, and now name other failures.
func wasSplitOff(today, former class.Class) bool {
	switch former {
	case class.SpuriousCASFailure, class.Internal, class.NotSerializable:
		return true
	}
	return former == class.NotLinearizable && today == class.StaleRead
}

// wrongMajority is the former name of the failure of a run that had both commits and reads without
// a majority. They now have separate names, since they may be two bugs.
const wrongMajority = "majority counted wrongly"

func isWrongMajority(f cause.Finding, all []cause.Finding) bool {
	has := func(c class.Class) bool {
		return slices.ContainsFunc(all, func(o cause.Finding) bool { return o.Class == string(c) })
	}
	switch class.Class(f.Class) {
	case class.CommittedWithoutMajority, class.ElectedWithoutMajority, class.ReadWithoutMajority,
		class.ReadAfterItsLease:
		return has(class.CommittedWithoutMajority) &&
			(has(class.ReadWithoutMajority) || has(class.ReadAfterItsLease))
	}
	return false
}

// Extent returns how far the outage of f has spread, such as "no writes on a node", or "" if f
// describes no outage. Releases up to f4d1051 named an outage by its extent, and recorded no
// [cause.State]. Only the findings with the message of f count, so that the name of one outage does
// not cover another.
func Extent(f cause.Finding, all []cause.Finding, nodes []string) string {
	message := f.Message(nodes...).Pattern
	same := slices.DeleteFunc(slices.Clone(all), func(o cause.Finding) bool {
		return !cause.IsOutage(o.Class) || o.Message(nodes...).Pattern != message
	})
	return extentsOf(same, nodes).of(f)
}

// extents records which operations were unavailable, in the whole cluster and on each node.
type extents struct {
	cluster opKinds
	nodes   map[string]opKinds
}

// opKinds is a bit set of the kinds of operation that an outage affects. It is used instead of
// function names, which differ between workloads.
type opKinds int

const (
	reads opKinds = 1 << iota
	writes
	everything = reads | writes
)

func (f opKinds) String() string {
	return [...]string{reads: "reads", writes: "writes", everything: "service"}[f]
}

// extentsOf returns what a list of findings says about the cluster and its nodes.
func extentsOf(all []cause.Finding, nodes []string) extents {
	o := extents{nodes: map[string]opKinds{}}
	for _, f := range all {
		switch where, kinds := outageOf(f); where {
		case inCluster:
			o.cluster |= kinds
		case onNode:
			o.nodes[f.Node] |= kinds
		}
	}
	if len(nodes) > 0 {
		onAll := everything
		for _, node := range nodes {
			onAll &= o.nodes[node]
		}
		o.cluster |= onAll
	}
	return o
}

// of returns the extent of the widest outage that includes a finding, such as "no writes on a
// node", or "" if the finding describes no outage.
func (o extents) of(f cause.Finding) string {
	where, kinds := outageOf(f)
	switch where {
	case "":
		return ""
	case onNode:
		kinds |= o.nodes[f.Node]
	}
	// A key may get only reads or only writes for a while, so any outage of the cluster includes it.
	isPartOfClusterOutage := kinds&^o.cluster == 0 || where == forKey && o.cluster != 0
	if isPartOfClusterOutage {
		where, kinds = inCluster, o.cluster
	} else if where == onFollower {
		where = onNode
	}
	return "no " + kinds.String() + " " + string(where)
}

// location is the part of a store that an outage affects.
type location string

const (
	inCluster  location = "in the cluster"
	onNode     location = "on a node"
	onFollower location = "on a follower" // a node other than the one that the finding names
	forKey     location = "for a key"
)

// outageOf returns where and for which operations a finding, taken alone, shows an outage. where
// is empty if the finding describes no outage.
func outageOf(f cause.Finding) (where location, kinds opKinds) {
	if f.Class == string(class.NoProgress) {
		return onFollower, everything
	}
	if !cause.IsOutage(f.Class) {
		return "", 0
	}
	for _, name := range f.Functions {
		if name == "read" || name == "list" || name == "watch" { // as in history.Op.OnlyReads
			kinds |= reads
		} else {
			kinds |= writes
		}
	}
	places := map[string]location{cause.ClusterScope: inCluster, cause.NodeScope: onNode,
		cause.KeyScope: forKey}
	return places[f.Scope], cmp.Or(kinds, everything)
}
