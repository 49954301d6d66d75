package workloads

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// logStore is a store that writes what it applies to a trace. wrong names a bug that it
// occasionally shows.
type logStore struct {
	wrong string

	mu    sync.Mutex // guards all below
	rng   *rand.Rand
	index uint64
	data  map[string]sut.Value
	old   map[string]sut.Value // what each key held before
	done  map[string]sut.TxnResult
	trace bytes.Buffer
}

// logConn is a client of a logStore, or a view of one whose request can be sent again.
type logConn struct {
	*logStore
	session, request uint64
	view             bool
}

func (s *logStore) errs(how string) bool { return s.wrong == how && s.rng.IntN(4) == 0 }

// log writes an entry to the trace.
func (s *logStore) log(op string, fields map[string]any) {
	s.index++
	line := map[string]any{"seq": s.index, "node": "n1", "ev": "apply", "term": 1, "index": s.index,
		"digest": "0", "op": op}
	maps.Copy(line, fields)
	raw, err := json.Marshal(line)
	if err != nil {
		panic(err)
	}
	s.trace.Write(append(raw, '\n'))
}

// pause lets other clients run.
func (s *logStore) pause() {
	s.mu.Lock()
	d := time.Duration(s.rng.IntN(5)+1) * time.Millisecond
	s.mu.Unlock()
	time.Sleep(d)
}

// do logs a command and applies it as a transaction.
func (c *logConn) do(op string, fields map[string]any, t sut.Txn) (sut.TxnResult, error) {
	c.pause()
	defer c.pause()
	s := c.logStore
	s.mu.Lock()
	defer s.mu.Unlock()
	reads := !slices.ContainsFunc(t.Then, func(st sut.Step) bool { return st.Do != sut.StepGet })
	if !reads && s.errs("loses") {
		return sut.TxnResult{Succeeded: true, Values: make([]sut.Value, len(t.Then))}, nil
	}
	id := ""
	if c.view {
		fields["session"], fields["request"], fields["ack"] = c.session, c.request, c.request
		id = strconv.FormatUint(c.session, 10) + " " + strconv.FormatUint(c.request, 10)
	}
	s.log(op, fields)
	if res, again := s.done[id]; again && s.wrong != "retries twice" {
		return res, nil
	}
	res, err := s.execute(t)
	if err != nil {
		return res, sut.Failed(err)
	}
	if !reads && s.errs("writes twice") {
		s.log(op, fields)
		_, _ = s.execute(t)
	}
	if id != "" {
		s.done[id] = res
	}
	switch {
	case !reads && res.Succeeded && s.errs("denies"):
		return res, sut.Failed(errors.New("no"))
	case s.rng.IntN(20) == 0:
		return res, errors.New("the connection broke")
	}
	return res, nil
}

func (s *logStore) execute(t sut.Txn) (res sut.TxnResult, err error) {
	data, old := maps.Clone(s.data), maps.Clone(s.old)
	for _, c := range t.If {
		v := s.data[c.Key]
		if c.Exists != nil && v.Present != *c.Exists || c.Version != nil && v.Version != *c.Version ||
			c.Value != nil && (!v.Present || v.Data != *c.Value) {
			return res, nil
		}
	}
	res.Succeeded = true
	for _, st := range t.Then {
		v := s.data[st.Key]
		switch st.Do {
		case sut.StepPut:
			v.Data = st.Value
		case sut.StepAppend:
			v.Data += st.Value
		case sut.StepIncrement:
			n, err := strconv.Atoi(v.Data)
			if v.Present && err != nil {
				s.data, s.old = data, old // none of the steps is carried out
				return res, err
			}
			v.Data = strconv.Itoa(n + 1)
		case sut.StepDelete:
		default:
			res.Values = append(res.Values, s.read(st.Key))
			continue
		}
		if old := s.data[st.Key]; old.Version < s.index {
			s.old[st.Key] = old
		}
		if st.Do != sut.StepDelete {
			v.Present, v.Version = true, s.index
		}
		res.Values = append(res.Values, v)
		if st.Do == sut.StepDelete {
			v = sut.Value{}
		}
		s.data[st.Key] = v
	}
	return res, nil
}

func (s *logStore) read(key string) sut.Value {
	if s.errs("stale reads") {
		return s.old[key]
	}
	return s.data[key]
}

func (*logConn) Close() error { return nil }

func (c *logConn) Get(_ context.Context, key string) (sut.Value, error) {
	c.pause()
	defer c.pause()
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.read(key), nil
}

func (c *logConn) Pages(ctx context.Context, prefix string, _ int) ([]sut.Item, error) {
	return c.Range(ctx, prefix)
}

func (c *logConn) Range(_ context.Context, prefix string) (items []sut.Item, err error) {
	c.pause()
	defer c.pause()
	c.mu.Lock()
	defer c.mu.Unlock()
	for key := range c.data {
		if v := c.read(key); strings.HasPrefix(key, prefix) && v.Present {
			items = append(items, sut.Item{Key: key, Value: v})
		}
	}
	slices.SortFunc(items, func(a, b sut.Item) int { return cmp.Compare(a.Key, b.Key) })
	return items, nil
}

func (c *logConn) Put(_ context.Context, key, value string) error {
	_, err := c.do("put", map[string]any{"key": key, "value": value},
		sut.Txn{Then: []sut.Step{{Do: sut.StepPut, Key: key, Value: value}}})
	return err
}

func (c *logConn) Append(_ context.Context, key, text string) error {
	_, err := c.do("append", map[string]any{"key": key, "value": text},
		sut.Txn{Then: []sut.Step{{Do: sut.StepAppend, Key: key, Value: text}}})
	return err
}

func (c *logConn) CAS(_ context.Context, key, old, new string) (sut.CASResult, error) {
	res, err := c.do("cas", map[string]any{"key": key, "old": old, "value": new}, sut.Txn{
		If:   []sut.Condition{{Key: key, Value: &old}},
		Then: []sut.Step{{Do: sut.StepPut, Key: key, Value: new}},
	})
	return sut.CASResult{Swapped: res.Succeeded}, err
}

func (c *logConn) Increment(_ context.Context, key string, _ int64) (int64, error) {
	res, err := c.do("increment", map[string]any{"key": key, "delta": 1},
		sut.Txn{Then: []sut.Step{{Do: sut.StepIncrement, Key: key}}})
	if err != nil {
		return 0, err
	}
	n, _ := strconv.ParseInt(res.Values[0].Data, 10, 64)
	return n, nil
}

func (c *logConn) Delete(_ context.Context, key string) (bool, error) {
	res, err := c.do("delete", map[string]any{"key": key},
		sut.Txn{Then: []sut.Step{{Do: sut.StepDelete, Key: key}}})
	return err == nil && res.Values[0].Present, err
}

func (c *logConn) Txn(_ context.Context, t sut.Txn) (sut.TxnResult, error) {
	type part map[string]any
	told := map[string][]part{"compare": {}, "then": {}, "else": {}}
	for i := range t.Then {
		if t.Then[i].Do == sut.StepFail { // as the adapter of our own node does
			t.Then[i].Do = sut.StepIncrement
		}
	}
	for _, w := range t.If {
		p := part{"key": w.Key}
		switch {
		case w.Value != nil:
			p["value"] = *w.Value
		case w.Version != nil:
			p["version"] = *w.Version
		default:
			p["exists"] = *w.Exists
		}
		told["compare"] = append(told["compare"], p)
	}
	for _, s := range t.Then {
		told["then"] = append(told["then"],
			part{"op": s.Do, "key": s.Key, "value": s.Value, "delta": 1})
	}
	return c.do("txn", map[string]any{"txn": told}, t)
}

func (c *logConn) Once(context.Context) (sut.Conn, error) {
	if c.session == 0 {
		c.mu.Lock()
		c.log("open_session", nil)
		c.session = c.index
		c.mu.Unlock()
	}
	c.request++
	view := *c
	view.view = true
	return &view, nil
}

// runOn runs the clients of a workload on a store. It returns their history and the store's log.
func runOn(t *testing.T, w Workload, wrong string) (*history.History, []byte) {
	s := &logStore{wrong: wrong, rng: rand.New(rand.NewPCG(1, 1)), data: map[string]sut.Value{},
		old: map[string]sut.Value{}, done: map[string]sut.TxnResult{}}
	ops := w.Operations(rand.New(rand.NewPCG(2, 2)), Load{Keys: 2, ValueBytes: 64})
	h := &history.History{Complete: true}
	var mu sync.Mutex // guards ops and h
	var start time.Time
	note := func(op history.Op) {
		op.Index, op.Time, op.Node = int64(h.Ops.Len()), time.Since(start), "n1"
		h.Ops.Append(op)
	}
	process := history.Process(0)
	client := func(ctx context.Context, next func() (history.Op, bool)) {
		conn := &logConn{logStore: s}
		for {
			mu.Lock()
			op, more := next()
			if !more {
				mu.Unlock()
				return
			}
			process++
			op.Process, op.Type = process, history.Invoke
			note(op)
			mu.Unlock()
			done := w.Do(ctx, conn, op)
			mu.Lock()
			ops.Update(done)
			note(done)
			mu.Unlock()
		}
	}
	synctest.Test(t, func(t *testing.T) {
		start = time.Now()
		var wg sync.WaitGroup
		for i := range 5 {
			left := 60
			wg.Go(func() {
				// Pauses last whole milliseconds, so no two clients ever run at the same moment, and the
				// seeds decide the run.
				time.Sleep(time.Duration(i) * time.Microsecond)
				client(t.Context(), func() (op history.Op, more bool) {
					op, _ = ops.Next(0, 0)
					left--
					return op, left >= 0
				})
			})
		}
		wg.Wait()
		final := ops.Final()
		client(t.Context(), func() (op history.Op, more bool) {
			if len(final) == 0 {
				return op, false
			}
			op, final = final[0], final[1:]
			return op, true
		})
	})
	return h, s.trace.Bytes()
}

func checkAgainst(t *testing.T, w Workload, h *history.History, log []byte) check.Result {
	in := &check.Input{History: h, Promises: check.Promises{Nodes: []string{"n1"}},
		Dir: fstest.MapFS{"nodes/n1.log": {Data: log}}}
	return check.Reexecution(w.Deeds).Check(t.Context(), in)
}

// TestClientsAreCheckedAgainstTheLog runs the clients of every workload on a correct store and on
// some with bugs.
func TestClientsAreCheckedAgainstTheLog(t *testing.T) {
	for _, w := range All() {
		if slices.ContainsFunc(w.Needs(), func(a sut.Ability) bool {
			return a == sut.AbleWatch || a == sut.AbleStale || a == sut.AbleLease || a == sut.AbleAll("log")
		}) {
			continue
		}
		for _, wrong := range []string{"", "loses", "stale reads", "denies", "writes twice"} {
			if w.Name() == "queue" && wrong == "stale reads" || w.Name() == "lock" && wrong == "denies" {
				continue // the log rarely shows this bug
			}
			t.Run(w.Name()+" "+wrong, func(t *testing.T) {
				h, log := runOn(t, w, wrong)
				r := checkAgainst(t, w, h, log)
				want := check.Invalid
				if wrong == "" || w.Name() == "bank" && wrong == "writes twice" {
					want = check.Valid // the condition of the second write does not hold
				}
				if r.Validity != want {
					t.Errorf("%v, %s", r.Validity, r.Reason)
				}
				for at := 0; wrong == "" && at < len(log); at += len(log) / 8 {
					// This is a log of nodes that were killed before they wrote the rest.
					if r := checkAgainst(t, w, h, log[:at]); r.Validity == check.Invalid {
						t.Errorf("cut at %d of %d: %s", at, len(log), r.Reason)
					}
				}
			})
		}
	}
	h, log := runOn(t, Retry{}, "retries twice")
	if r := checkAgainst(t, Retry{}, h, log); r.Validity != check.Invalid {
		t.Errorf("requests carried out twice: %v, %s", r.Validity, r.Reason)
	}
}
