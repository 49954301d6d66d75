package models

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

// Versions checks the version numbers that a store gives to the changes of a key: against the
// values, against each other and against time. They are the store's own order of its writes, and
// can show what values alone hide, for example a write that was applied twice in a row.
//
// The check is sound: an operation without a response may have created one version, or none. It is
// not complete, since not every version is seen.
var Versions = opcheck.Checker{ID: "versions", Evidence: check.AnyWrite,
	Property: "versions count up with each write of a key",
	Evaluate: checkVersions}

// versionSeen is a version from a response, with the value that was written or read.
type versionSeen struct {
	version  uint64
	value    string
	wrote    bool   // the operation wrote the value; otherwise it read the value
	replaced string // the value that a cas replaced
	*opcheck.Operation
}

// function returns the name of the operation's function for use in a finding.
func (s *versionSeen) function() string {
	if s.Begin.F == "cas" {
		return "compare-and-set"
	}
	return s.Begin.F
}

// verb says how the store reported the value.
func (s *versionSeen) verb() string {
	if s.wrote {
		return "acknowledged"
	}
	return "returned"
}

// describe returns a clause such as "n2 acknowledged 65 as version 181".
func (s *versionSeen) describe() string {
	return fmt.Sprintf("%s %s %s as version %d", s.Server(), s.verb(), opcheck.Short(s.value),
		s.version)
}

func checkVersions(_ context.Context, base *opcheck.Evaluation) (untested string, err error) {
	keys, err := base.History.ByKey()
	if err != nil {
		return "", err
	}
	ev := versionsEvaluation{Evaluation: base}
	for _, key := range keys {
		if err := ev.checkKey(key.Calls); err != nil {
			return "", err
		}
	}
	ev.Result.Summary = fmt.Sprintf("checked %s of %s", phrase.Count(ev.count, "version number"),
		phrase.Count(len(keys), "key"))
	ev.Result.Details = payload.JSON(map[string]any{"told": ev.count, "violations": ev.Classes})
	slices.SortStableFunc(ev.Result.Findings, func(a, b check.Finding) int {
		return cmp.Compare(a.Time, b.Time)
	})
	if ev.count == 0 {
		ev.Result.Skip("the store reports no versions", "")
		untested = ev.Result.Reason
	}
	return untested, nil
}

// versionsEvaluation is the state of [Versions].
type versionsEvaluation struct {
	*opcheck.Evaluation
	count int // how many versions were checked
}

// report reports that b contradicts a. The evidence gives both versions.
func (ev *versionsEvaluation) report(
	kind class.Class, a, b *versionSeen, expected, format string, args ...any,
) {
	ev.ReportWrong(kind, b.Operation, []*opcheck.Operation{a.Operation, b.Operation}, expected,
		"%s\nAt %s, %s.\nIn a %s that began at %s, %s.", fmt.Sprintf(format, args...),
		phrase.TimeApart(a.To, b.From), a.describe(), b.function(), phrase.TimeApart(b.From,
			a.To), b.describe())
}

// reportOld reports that the version of s is too low, given that newest had ended when s began.
func (ev *versionsEvaluation) reportOld(kind class.Class, newest, s *versionSeen) {
	got, known := fmt.Sprint("version ", s.version), fmt.Sprint("version ", newest.version)
	did, expected := "returned", known+" or newer"
	switch {
	case s.wrote:
		did, expected = "returned the stale", fmt.Sprint("a version above ", newest.version)
	case s.value != newest.value:
		got, known = opcheck.Short(s.value), "the newer value "+opcheck.Short(newest.value)
		expected = opcheck.Short(newest.value) + " or newer"
	}
	if !s.wrote && s.Begin.F == "cas" {
		did = "found"
	}
	if s.version == newest.version {
		did, known = "was given", "another value with that version"
	}
	ev.report(kind, newest, s, expected, "A %s%s %s %s, although %s had %s %s before the %[1]s began.",
		s.function(), s.KeyPhrase("of"), did, got, newest.Server(), newest.verb(), known)
}

// checkKey checks one key. calls holds the indexes of its operations, in order of invocation.
func (ev *versionsEvaluation) checkKey(calls []int32) error {
	hasVersion := func(i int32) bool {
		return ev.History.Completion(&ev.Calls[i]).Version > 0
	}
	if !slices.ContainsFunc(calls, hasVersion) {
		return nil
	}
	var versions []*versionSeen
	writeCount := map[string]int{} // how many operations may have written each value
	for _, i := range calls {
		c := ev.Operation(i)
		s, writtenValue, err := versionOf(c, ev.History.Completion(&c.Call).Version)
		if err != nil {
			return c.Errorf("%w", err)
		}
		if mayHaveWritten(c) {
			writeCount[writtenValue]++
		}
		if s.version > 0 {
			versions = append(versions, new(s))
		}
	}
	ev.count += len(versions)
	ev.checkTime(versions)
	slices.SortStableFunc(versions, func(a, b *versionSeen) int {
		return cmp.Compare(a.version, b.version)
	})
	byValue := map[string][]*versionSeen{} // the first sight of each version of a value
	for i, s := range versions {
		if i > 0 && versions[i-1].version == s.version && versions[i-1].value != s.value {
			ev.report(class.OneVersionForTwoValues, versions[i-1], s, "",
				"Version %d%s had two values, %s and %s, although each write must get its own version.",
				s.version, s.KeyPhrase("of"), opcheck.Short(versions[i-1].value), opcheck.Short(s.value))
		}
		if seen := byValue[s.value]; seen == nil || seen[len(seen)-1].version != s.version {
			byValue[s.value] = append(seen, s)
			ev.checkWriteCount(byValue[s.value], writeCount[s.value])
		}
	}
	for i, s := range versions {
		if old := byValue[s.replaced]; s.replaced != "" && len(old) == 1 && writeCount[s.replaced] < 2 {
			ev.checkCAS(versions[:i], old[0], s)
		}
	}
	return nil
}

// checkWriteCount reports the last of the versions of a value if it is the first that the writes of
// that value do not account for. A value that no client wrote may be an initial value.
func (ev *versionsEvaluation) checkWriteCount(versions []*versionSeen, writes int) {
	if writes = max(writes, 1); len(versions) != writes+1 {
		return
	}
	previous, s, again := versions[writes-1], versions[writes], "a second time"
	if writes > 1 {
		again = fmt.Sprintf("more than %d times, which its earlier versions account for", writes)
	}
	ev.report(class.WrittenTwice, previous, s, fmt.Sprint("version ", previous.version),
		"The value %s%s appeared as version %d and again as version %d, although no client wrote it %s.",
		opcheck.Short(s.value), s.KeyPhrase("of"), previous.version, s.version, again)
}

// checkTime reports versions that go back in time: an operation that begins after a response must
// find at least the version of that response, and a write must create a later version.
func (ev *versionsEvaluation) checkTime(versions []*versionSeen) {
	byEnd := slices.Clone(versions)
	slices.SortStableFunc(byEnd, func(a, b *versionSeen) int {
		return cmp.Compare(a.To, b.To)
	})
	byStart := slices.Clone(versions)
	slices.SortStableFunc(byStart, func(a, b *versionSeen) int {
		return cmp.Compare(a.From, b.From)
	})
	var newest *versionSeen // among the operations that had ended
	for _, s := range byStart {
		for len(byEnd) > 0 && byEnd[0].To < s.From {
			if newest == nil || byEnd[0].version > newest.version {
				newest = byEnd[0]
			}
			byEnd = byEnd[1:]
		}
		switch {
		case newest == nil || newest.version < s.version:
		case newest.version > s.version:
			ev.reportOld(class.VersionWentBack, newest, s)
		case s.wrote && newest.value != s.value: // a store may ignore a write of the same value
			ev.reportOld(class.VersionDidNotGrow, newest, s)
		}
	}
}

// checkCAS checks a cas against the writes between the version that the cas replaced and the
// version that it created. before holds the versions seen that are not later than the created
// version.
func (ev *versionsEvaluation) checkCAS(before []*versionSeen, old, s *versionSeen) {
	if old.version > s.version {
		ev.report(class.SwappedBeforeItWasWritten, old, s, fmt.Sprint("a version above ", old.version),
			"A compare-and-set%s was given version %d, lower than version %d of the value that it "+
				"replaced (%s).", s.KeyPhrase("of"), s.version, old.version, opcheck.Short(s.replaced))
		return
	}
	for i := len(before) - 1; i >= 0 && before[i].version > old.version; i-- {
		if b := before[i]; b.version < s.version && b.value != s.replaced {
			ev.report(class.LostUpdate, b, s, "a mismatch", "A compare-and-set%s from %s to %s succeeded, "+
				"although the value had already changed to %s.\nThe value %[2]s was version %[5]d.",
				s.KeyPhrase("of"), opcheck.Short(s.replaced), opcheck.Short(s.value), opcheck.Short(b.value),
				old.version)
			return
		}
	}
}

// mayHaveWritten reports whether a change was neither rejected nor a cas that did not swap.
func mayHaveWritten(c *opcheck.Operation) bool {
	var response payload.CASResponse
	isMismatch := c.Begin.F == "cas" && c.Outcome == history.Ok &&
		json.Unmarshal(c.Response, &response) == nil && !response.Swapped
	return c.Outcome != history.Fail && !isMismatch
}

// versionOf returns the version in the response to a call, or a version of 0 if it has none.
// writtenValue is the value that the call writes, even if it is unknown whether it did.
func versionOf(
	c *opcheck.Operation, version uint64,
) (s versionSeen, writtenValue string, err error) {
	s.Operation = c
	if c.Outcome == history.Ok {
		s.version = version
	}
	switch c.Begin.F {
	case "write":
		writtenValue = string(c.Begin.Value)
		s.value, s.wrote = writtenValue, true
	case "cas":
		var pair [2]json.RawMessage
		if err := json.Unmarshal(c.Begin.Value, &pair); err != nil {
			return s, "", fmt.Errorf("cas of %.40s: want [old,new]", c.Begin.Value)
		}
		writtenValue = string(pair[1])
		if s.version == 0 {
			break
		}
		var response payload.CASResponse
		if err := json.Unmarshal(c.Response, &response); err != nil {
			return s, "", fmt.Errorf("cas answers %.40s: %w", c.Response, err)
		}
		switch {
		case response.Swapped:
			s.value, s.replaced, s.wrote = writtenValue, string(pair[0]), true
		case response.Found != nil:
			s.value = string(*response.Found)
		default:
			s.version = 0
		}
	case "read":
		if s.version > 0 {
			s.value = string(c.Response)
		}
	}
	return s, writtenValue, nil
}
