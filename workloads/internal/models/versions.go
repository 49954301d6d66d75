package models

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

// Versions checks the version numbers that a store gives to the changes of a key: against the
// values, against each other and against time. They are the store's own order of its writes, and
// can show what values alone hide, for example a write that was applied twice in a row.
//
// The check is sound: an operation without a response may have created any version, or none. It is
// not complete, since not every version is seen.
var Versions = opcheck.Checker{ID: "versions", Evidence: check.AnyWrite,
	Property: "versions count up with each write of a key",
	Judge:    judgeVersions}

// versionSeen is a version from an answer, with the value that was written or read.
type versionSeen struct {
	version uint64
	value   string
	wrote   bool
	old     string // the value that a cas replaced
	*opcheck.Operation
}

// function returns what sentences call the operation.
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

func judgeVersions(_ context.Context, all *opcheck.Judgement) (untested string, err error) {
	keys, err := all.History.ByKey()
	if err != nil {
		return "", err
	}
	j := versionsJudge{Judgement: all}
	for _, key := range keys {
		if err := j.judge(key.Calls); err != nil {
			return "", err
		}
	}
	j.Result.Summary = fmt.Sprintf("checked %s of %s", phrase.Count(j.count, "version number"),
		phrase.Count(len(keys), "key"))
	j.Result.Details = payload.JSON(map[string]any{"told": j.count, "violations": j.Classes})
	slices.SortStableFunc(j.Result.Findings, func(a, b check.Finding) int {
		return cmp.Compare(a.Time, b.Time)
	})
	if j.count == 0 {
		j.Result.Validity, untested = check.NotObservable, "the store reports no versions"
	}
	return untested, nil
}

type versionsJudge struct {
	*opcheck.Judgement
	count int
}

// found reports that b contradicts a. The evidence gives both versions.
func (j *versionsJudge) found(
	kind class.Class, a, b *versionSeen, expected, format string, args ...any,
) {
	j.Wrong(kind, b.Operation, []*opcheck.Operation{a.Operation, b.Operation}, expected,
		"%s\nAt %s, %s.\nIn a %s that began at %s, %s.", fmt.Sprintf(format, args...),
		phrase.TimeApart(a.To, b.From), a.describe(), b.function(), phrase.TimeApart(b.From,
			a.To), b.describe())
}

// reportOld reports that the version of s is too low, given that newest had ended when s began.
func (j *versionsJudge) reportOld(kind class.Class, newest, s *versionSeen) {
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
	j.found(kind, newest, s, expected, "A %s%s %s %s, although %s had %s %s before the %[1]s began.",
		s.function(), s.Key("of"), did, got, newest.Server(), newest.verb(), known)
}

// judge checks one key. of lists the operations on the key, in order of invocation.
func (j *versionsJudge) judge(of []int32) error {
	hasVersion := func(i int32) bool {
		return j.History.Completion(&j.Calls[i]).Version > 0
	}
	if !slices.ContainsFunc(of, hasVersion) {
		return nil
	}
	var seen []*versionSeen
	written := map[string]int{} // how many operations write each value
	for _, i := range of {
		c := j.Operation(i)
		s, wrote, err := versionOf(c, j.History.Completion(&c.Call).Version)
		if err != nil {
			return c.Errorf("%w", err)
		}
		written[wrote]++
		if s.version > 0 {
			seen = append(seen, new(s))
		}
	}
	j.count += len(seen)
	j.checkTime(seen)
	slices.SortStableFunc(seen, func(a, b *versionSeen) int {
		return cmp.Compare(a.version, b.version)
	})
	first := map[string]*versionSeen{} // by value
	for i, s := range seen {
		if i > 0 && seen[i-1].version == s.version && seen[i-1].value != s.value {
			j.found(class.OneVersionForTwoValues, seen[i-1], s, "",
				"Version %d%s had two values, %s and %s, although each write must get its own version.",
				s.version, s.Key("of"), opcheck.Short(seen[i-1].value), opcheck.Short(s.value))
		}
		switch f := first[s.value]; {
		case f == nil:
			first[s.value] = s
		case f.version != s.version && written[s.value] < 2:
			j.found(class.WrittenTwice, f, s, fmt.Sprint("version ", f.version),
				"The value %s%s appeared as version %d and again as version %d, although no client "+
					"wrote it a second time.", opcheck.Short(s.value), s.Key("of"), f.version, s.version)
			written[s.value]++ // report it only once
		}
	}
	for i, s := range seen {
		if old := first[s.old]; s.wrote && s.old != "" && old != nil && written[s.old] < 2 {
			j.checkCAS(seen[:i], old, s)
		}
	}
	return nil
}

// checkTime reports versions that go back in time: an operation that begins after an answer must
// find at least the version of that answer, and a write must create a later version.
func (j *versionsJudge) checkTime(seen []*versionSeen) {
	ended := slices.Clone(seen)
	slices.SortStableFunc(ended, func(a, b *versionSeen) int {
		return cmp.Compare(a.To, b.To)
	})
	begun := slices.Clone(seen)
	slices.SortStableFunc(begun, func(a, b *versionSeen) int {
		return cmp.Compare(a.From, b.From)
	})
	var newest *versionSeen // among the operations that had ended
	for _, s := range begun {
		for len(ended) > 0 && ended[0].To < s.From {
			if newest == nil || ended[0].version > newest.version {
				newest = ended[0]
			}
			ended = ended[1:]
		}
		switch {
		case newest == nil || newest.version < s.version:
		case newest.version > s.version:
			j.reportOld(class.VersionWentBack, newest, s)
		case s.wrote && newest.value != s.value: // a store may ignore a write of the same value
			j.reportOld(class.VersionDidNotGrow, newest, s)
		}
	}
}

// checkCAS checks a cas against the writes between the version that the cas replaced and the
// version that it created. before holds the versions seen that are not later than the created
// version.
func (j *versionsJudge) checkCAS(before []*versionSeen, old, s *versionSeen) {
	if old.version > s.version {
		j.found(class.SwappedBeforeItWasWritten, old, s, fmt.Sprint("a version above ", old.version),
			"A compare-and-set%s was given version %d, lower than version %d of the value that it "+
				"replaced (%s).", s.Key("of"), s.version, old.version, opcheck.Short(s.old))
		return
	}
	for i := len(before) - 1; i >= 0 && before[i].version > old.version; i-- {
		if b := before[i]; b.version < s.version && b.value != s.old {
			j.found(class.LostUpdate, b, s, "a mismatch", "A compare-and-set%s from %s to %s succeeded, "+
				"although the value had already changed to %s.\nThe value %[2]s was version %[5]d.",
				s.Key("of"), opcheck.Short(s.old), opcheck.Short(s.value), opcheck.Short(b.value), old.version)
			return
		}
	}
}

// versionOf returns the version in the answer to a call, or a version of 0 if it has none. wrote is
// the value that the call writes, even if it is unknown whether it did.
func versionOf(c *opcheck.Operation, version uint64) (s versionSeen, wrote string, err error) {
	s.Operation = c
	if c.Outcome == history.Ok {
		s.version = version
	}
	switch c.Begin.F {
	case "write":
		wrote = string(c.Begin.Value)
		s.value, s.wrote = wrote, true
	case "cas":
		var pair [2]json.RawMessage
		if err := json.Unmarshal(c.Begin.Value, &pair); err != nil {
			return s, "", fmt.Errorf("cas of %.40s: want [old,new]", c.Begin.Value)
		}
		wrote = string(pair[1])
		if s.version == 0 {
			break
		}
		var answer payload.CASAnswer
		if err := json.Unmarshal(c.Answer, &answer); err != nil {
			return s, "", fmt.Errorf("cas answers %.40s: %w", c.Answer, err)
		}
		switch {
		case answer.Swapped:
			s.value, s.old, s.wrote = wrote, string(pair[0]), true
		case answer.Found != nil:
			s.value = string(*answer.Found)
		default:
			s.version = 0
		}
	case "read":
		if s.version > 0 {
			s.value = string(c.Answer)
		}
	}
	return s, wrote, nil
}
