package apicheck

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// StatedPromises checks the promises that a system file states for its requests; see [api.Promise].
// It reads the history once, so it suits any number of clients.
type StatedPromises struct{}

// Name implements [check.Checker].
func (StatedPromises) Name() string { return api.StatedPromises }

// promiseCheck is the state of [StatedPromises].
type promiseCheck struct {
	promises map[string]map[api.Promise]string
	result   check.Result
	counts   map[statedPromise]*promiseCount
	first    map[uniqueValue]*statement
	// highest has the completed response with the highest value, by its arguments. floors has that
	// response as it was when the operation of a process began.
	highest map[string]*statement
	floors  map[history.Process]*statement
	began   map[history.Process]history.Op
}

type statedPromise struct {
	request string
	kind    api.Promise
}

// promiseCount counts the successful responses of a request, and those that had a value to check.
type promiseCount struct {
	responses, checked int
	isBroken           bool
	// gaps adds up [api.Stated.Gaps]: a place has a gap if no response had a value there. broken has
	// the responses for which the condition was false.
	gaps   map[int]string
	broken []*statement
}

// uniqueValue is a value of a write, or of the response to a read that begins at a time.
type uniqueValue struct {
	request, value string
	readAt         time.Duration
}

// statement is a successful response of a request with promises.
type statement struct {
	api.Result
	isRead bool
	node   string
	at     time.Duration
	ops    []int64 // nil at a checkpoint
	number *big.Float
}

// Check implements [check.Checker].
func (StatedPromises) Check(_ context.Context, in *check.Input) check.Result {
	c := promiseCheck{promises: in.Promises.APIPromises, counts: map[statedPromise]*promiseCount{},
		result: check.Result{Property: "the promises of the system file hold"},
		first:  map[uniqueValue]*statement{}, highest: map[string]*statement{},
		floors: map[history.Process]*statement{}, began: map[history.Process]history.Op{}}
	for op := range in.History.Ops.All() {
		var reading api.Reading
		if result, ok := api.ResultOf(&op); ok && op.Process.IsClient() {
			c.addOperation(op, result)
		} else if op.F == api.ReadingObservation && json.Unmarshal(op.Value, &reading) == nil {
			for i, reply := range reading.Responses() {
				c.add(&statement{isRead: true, node: phrase.List(reply.Nodes), at: op.Time + time.Duration(i),
					Result: api.Result{Request: reading.Request, Sent: reading.Sent, Response: reply.Response}})
			}
		}
	}
	c.reportConditions()
	return c.conclude()
}

func (c *promiseCheck) addOperation(op history.Op, r api.Result) {
	if c.promises[r.Name] == nil {
		return
	}
	series := api.Request{Name: r.Name, Args: maps.Clone(r.Args)}
	delete(series.Args, api.UniquePool)
	key := series.ID()
	if op.Type == history.Invoke {
		c.began[op.Process], c.floors[op.Process] = op, c.highest[key]
	}
	if op.Type != history.Ok {
		return
	}
	begin, floor := c.began[op.Process], c.floors[op.Process]
	s := &statement{Result: r, isRead: op.OnlyReads(), node: op.Node, at: begin.Time,
		ops: []int64{begin.Index}}
	if c.add(s); s.number == nil {
		return
	}
	if floor != nil && (s.number.Cmp(floor.number) < 0 || s.number.Cmp(floor.number) == 0 &&
		!s.isRead && !s.repeats(floor)) {
		c.report(api.Increases, fmt.Sprintf("was %s, although an earlier response had %s",
			s.number.Text('f', -1), floor.number.Text('f', -1)), floor, s)
	}
	if highest := c.highest[key]; highest == nil || s.number.Cmp(highest.number) > 0 {
		c.highest[key] = s
	}
}

// repeats reports whether two writes had the same unique number, so that they may be one.
func (s *statement) repeats(other *statement) bool {
	return s != other && s.Args[api.UniquePool] != nil && s.ID() == other.ID()
}

// add checks the promises that need no order, and sets s.number.
func (c *promiseCheck) add(s *statement) {
	if s.Stated == nil {
		return
	}
	if s.Stated.Error != "" {
		c.result.Code = "a promise could not be evaluated"
		c.result.Reason = fmt.Sprintf("a promise of %s could not be evaluated: %s. Correct it in the "+
			"section \"api\"", s.Name, s.Stated.Error)
	}
	if s.Stated.Cut != "" && !s.isRead {
		c.result.Code = string(s.Stated.Cut)
		c.result.Reason = fmt.Sprintf("the key %s of %s was not checked, since %s. Select fewer values",
			api.Unique, s.Name, s.Stated.Cut)
	}
	for kind := range c.promises[s.Name] {
		count := c.countOf(s.Name, kind)
		count.responses++
		count.checked += min(len(s.Stated.Values[kind]), 1)
	}
	for _, value := range s.Stated.Values[api.Unique] {
		key := uniqueValue{request: s.Name, value: string(value)}
		if s.isRead {
			key.readAt = s.at
		}
		switch first := c.first[key]; {
		case first == nil:
			c.first[key] = s
		case first == s:
			c.report(api.Unique, "was "+key.value+" twice in one response", s)
		case !s.repeats(first) && !s.isRead:
			c.report(api.Unique, "was "+key.value+" in two responses", first, s)
		}
	}
	for _, value := range s.Stated.Values[api.Increases] {
		s.number, _ = api.Number(value)
	}
	c.countOf(s.Name, api.Always).addCondition(s)
}

func (c *promiseCount) addCondition(s *statement) {
	for place, gap := range s.Stated.Gaps {
		if _, wasReached := c.gaps[place]; !wasReached || gap == "" {
			c.gaps[place] = gap
		}
	}
	for _, value := range s.Stated.Values[api.Always] {
		if string(value) == "false" {
			c.broken = append(c.broken, s)
		}
	}
}

// firstGap returns the gap of the first of some places that never had a value, or "". Place 0 is
// the whole condition, which says the least.
func (c *promiseCount) firstGap(places map[int]string) (gap string) {
	for _, place := range slices.Sorted(maps.Keys(places)) {
		if gap = cmp.Or(c.gaps[place], gap); place > 0 && c.gaps[place] != "" {
			break
		}
	}
	return gap
}

// reportConditions adds a finding for each condition that was false, unless that rests on a field
// that no response had, whose path may be wrong.
func (c *promiseCheck) reportConditions() {
	for _, name := range collect.SortedKeys(c.promises) {
		count := c.countOf(name, api.Always)
		for _, s := range count.broken {
			if count.firstGap(s.Stated.Gaps) == "" {
				c.report(api.Always, "did not hold", s)
			}
		}
	}
	slices.SortStableFunc(c.result.Findings,
		func(a, b check.Finding) int { return cmp.Compare(a.Time, b.Time) })
}

func (c *promiseCheck) countOf(request string, kind api.Promise) *promiseCount {
	key := statedPromise{request, kind}
	if c.counts[key] == nil {
		c.counts[key] = &promiseCount{gaps: map[int]string{}}
	}
	return c.counts[key]
}

// report adds the first finding of a promise. The last of the responses has broken it.
func (c *promiseCheck) report(kind api.Promise, what string, responses ...*statement) {
	last := responses[len(responses)-1]
	count := c.countOf(last.Name, kind)
	if count.isBroken {
		return
	}
	count.isBroken = true
	f := check.Finding{Class: string(classOf(kind)), Request: last.Name, Time: last.at,
		Text: fmt.Sprintf("For %s, %s %s.\nThe system file promises otherwise, with the key %q.",
			last.Name, phrase.Inline(c.promises[last.Name][kind]), phrase.Truncate(what, maxValueText),
			kind)}
	for _, s := range responses {
		from := s.node + " at " + phrase.Time(s.at)
		f.Ops = append(f.Ops, s.ops...)
		f.Text += "\n  " + oneLine(s.Sent, s.String()) + "\n  " + from + ": " +
			request{Result: s.Result, end: history.Op{Type: history.Ok}}.describe()
		f.Responses = append(f.Responses,
			check.Response{From: from, Text: describeResponse(s.Response, what)})
	}
	c.result.Findings = append(c.result.Findings, f)
}

func classOf(kind api.Promise) class.Class {
	return map[api.Promise]class.Class{api.Unique: class.NotUnique,
		api.Increases: class.DidNotIncrease, api.Always: class.ConditionBroken}[kind]
}

// conclude returns the result. A promise whose value no response has is probably misspelled.
func (c *promiseCheck) conclude() check.Result {
	res, checked := c.result, api.Checked{}
	var done, untested []string
	for _, name := range collect.SortedKeys(c.promises) {
		for _, kind := range collect.SortedKeys(c.promises[name]) {
			count, label := c.countOf(name, kind), fmt.Sprintf("%s of %s", kind, name)
			switch gap := count.firstGap(count.gaps); {
			case gap != "" && !count.isBroken:
				res.Code = string(api.NoResult)
				res.Reason = fmt.Sprintf("%s: in the key %s, %s. Check the path in the section \"api\". "+
					"If the store leaves the field out, give it a default, as in (.stock // 0)", res.Code,
					label, phrase.Truncate(gap, maxValueText))
			case count.checked > 0:
				checked.Add(classOf(kind), name, api.Scope{Promise: c.promises[name][kind]})
				done = append(done, fmt.Sprintf("%s in %s", label, phrase.Count(count.checked, "response")))
				continue
			case count.responses >= minWrites && res.Reason == "":
				res.Code = "no response had the value of a promise"
				res.Reason = fmt.Sprintf("none of %d responses had a value for the key %s. Check it in the "+
					"section \"api\": %s", count.responses, label, phrase.Inline(c.promises[name][kind]))
			}
			untested = append(untested, label)
		}
	}
	res.Details, _ = json.Marshal(checked) // it has only strings
	res.Summary = listed("checked ", done) + listed("; not checked: ", untested)
	if done == nil && res.Reason == "" {
		res.Summary = ""
		res.Skip("no response had a value", listed(" for ", untested))
	}
	return conclude(res)
}
