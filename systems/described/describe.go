package described

import (
	"cmp"
	"maps"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// Alarms implements [sut.Alarming].
func (s *System) Alarms() sut.Alarms { return s.spec.Alarms }

// LogEvents implements [sut.Logging].
func (s *System) LogEvents() sut.LogEvents { return s.spec.Events }

// OptionValues implements [sut.Tunable].
func (s *System) OptionValues() map[string][]string { return s.traits.optionValues }

// MaxValueBytes implements [sut.Sized].
func (s *System) MaxValueBytes() int { return s.traits.maxValueBytes }

// Without implements [sut.Conditional].
func (s *System) Without() []string { return s.traits.excludedFaults }

// Variants implements [sut.Varied]. A variant has only the options that it changes, so that it
// never holds the value of a secret option.
func (s *System) Variants() (all []sut.Variant) {
	for _, v := range s.spec.Variants {
		options := maps.Clone(s.layout.options)
		maps.Copy(options, v.Options)
		quick := maps.Clone(s.spec.Quick)
		if quick != nil {
			maps.Copy(quick, v.Options)
		}
		all = append(all, sut.Variant{Options: v.Options, Quick: quick,
			Without: s.spec.ExcludedFaults(options), Nodes: v.Nodes})
	}
	return all
}

var _ sut.Framed = (*System)(nil)

// Framing implements [sut.Framed]. The result is zero if the file has no framing.
func (s *System) Framing() sut.Framing {
	f := s.spec.Framing
	if f == nil {
		return sut.Framing{}
	}
	return sut.Framing{
		Port: f.Port, Opening: f.Opening, OpeningSize: max(f.OpeningSize, len(f.Opening)),
		OpeningTexts: f.OpeningTexts, HeaderSize: f.HeaderSize, LengthAt: f.LengthAt,
		LengthSize: f.LengthSize, BigEndian: f.BigEndian, Lines: f.Lines,
		Repeatable: strings.Join(f.Repeatable, " "), Unordered: strings.Join(f.Unordered, " "),
	}
}

// Abilities implements [sut.Able].
func (s *System) Abilities() []sut.Ability { return s.scope.abilities() }

// AtomicRanges implements [sut.AtomicRanger].
func (s *System) AtomicRanges() bool { return s.spec.Supports(sysfile.FeatureAtomicRange) }

var _ sut.Described = (*System)(nil)

// KeysForWorkload implements [sut.Described].
func (s *System) KeysForWorkload(name string, missing []sut.Ability) string {
	if name == api.Workload && s.spec.Attach != nil {
		return `nodes that raftcheck starts, in place of "attach", since ` + errAPIUnsafe.Error()
	}
	if s.spec.Client.BuiltIn && name != api.Workload {
		return ""
	}
	if err := s.scope.checkWorkloadUsesPrefix(name); err != nil {
		return "a safe request at " + err.Error()
	}
	return s.spec.KeysForWorkload(name, missing)
}

// Promises implements [sut.Promising].
func (s *System) Promises() sut.Promises {
	consistency := cmp.Or(s.renderPromise(s.spec.Consistency), s.consistency)
	return sut.Promises{Reads: s.readsAt(consistency), Consistency: consistency,
		Waive: s.spec.Waive, RestartAfterDiskError: s.spec.RestartAfterDiskError,
		NeedsStandby: s.renderPromise(s.spec.Failover) == sysfile.FailoverToStandby}
}

// readsAt returns the promise about reads if transactions have the given consistency.
// In SQL a read is a transaction, so by default reads may be stale unless transactions are
// strictly serializable.
func (s *System) readsAt(consistency string) sut.Reads {
	reads := s.renderPromise(s.spec.Reads)
	if reads == "" && s.spec.Client.ReadsAreTxns && consistency != "strict-serializable" {
		return sut.Eventual
	}
	return sut.Reads(reads)
}

// renderPromise renders a promise's template, which has already been validated. If rendering still
// fails, the result is "", which selects the default promise.
func (s *System) renderPromise(t tmpl.Text) string {
	promise, _ := t.Render(tmpl.OptionData{Options: s.layout.options})
	return promise
}

// Name implements [sut.System].
func (s *System) Name() string { return s.spec.Name }

// Source implements [sut.Sourced].
func (s *System) Source() sut.Source {
	return sut.Source{
		Image: s.spec.Image, Binary: s.layout.resolvePath(s.spec.Binary),
		Dockerfile: s.layout.resolvePath(s.spec.Dockerfile),
	}
}

// Quick implements [sut.Quick].
func (s *System) Quick() map[string]string { return s.spec.Quick }

// OpenNetwork implements [sut.Networked].
func (s *System) OpenNetwork() bool { return s.spec.Network == "open" }

// MaxNodes implements [sut.Bounded].
func (s *System) MaxNodes() int { return s.spec.MaxNodes }

// ElectionTimeout implements [sut.Timing].
func (s *System) ElectionTimeout() time.Duration { return s.spec.ElectionTimeout }

// Leaderless implements [sut.Leaderless].
func (s *System) Leaderless() bool { return s.traits.leaderless }

// Traced implements [sut.Traced].
func (s *System) Traced() bool { return s.spec.Trace }

// Lacks implements [sut.Limited].
func (s *System) Lacks(function string) bool {
	c := &s.spec.Client
	return function == "transfer" && !c.HasTransfer || function == "cas" && !c.HasCAS
}

// Serves implements [sut.Serving].
func (s *System) Serves() string { return s.spec.Serves }

// Maintenance implements [sut.Maintained].
func (s *System) Maintenance() []string { return s.spec.Client.Maintenance }

// Fill implements [capability.Filler].
func (s *System) Fill(c *capability.Set) {
	client := &s.spec.Client
	c.API, c.MissingIndexes, c.ReadsAt = s.api, s.traits.missingIndexes, s.readsAt
	c.ClientsAreProcesses = client.Processes
	c.Program.Image = client.Program.Image
	c.Program.Binary = s.layout.resolvePath(client.Program.Binary)
	c.ReadsStandbys = client.ReportsAccess
	c.FindsStandbys = client.ReportsAccess && s.spec.Serves == ""
	c.RolesByAccess = s.traits.rolesByAccess
}
