package mvcc

import (
	"cmp"
	"encoding/json"
	"fmt"
	"hash/fnv"

	"github.com/raftcheck/raftcheck/harness/history"
)

// request is a request to etcd in the format of etcd's robustness tests, or a watch.
type request struct {
	Type  string
	Range *struct {
		jsonRange
		Revision int64
	}
	Txn *struct {
		Conditions []struct {
			Key                               string
			ExpectedRevision, ExpectedVersion int64
		}
		OperationsOnSuccess, OperationsOnFailure []jsonStep
	}
	LeaseGrant, LeaseRevoke *struct{ LeaseID int64 }
	Compact                 *struct{ Revision int64 }
	Watch                   *watchRequest
}

type jsonRange struct {
	Start, End string
	Limit      int64
	KeysOnly   bool
}

// jsonStep is a step of a transaction. In older files its fields are at the same level as the type.
type jsonStep struct {
	Type  string
	Range jsonRange
	Put   struct {
		Key     string
		Value   jsonValue
		LeaseID int64
	}
	Delete struct{ Key string }

	Key     string
	Value   jsonValue
	LeaseID int64
}

// jsonValue is a string, or the hash of a string of 20 bytes or more.
type jsonValue struct {
	Value string
	Hash  uint32
}

func (v jsonValue) text() string {
	if len(v.Value) >= 20 {
		h := fnv.New32a()
		_, _ = h.Write([]byte(v.Value)) // never fails
		v.Hash = h.Sum32()
	}
	if v.Hash != 0 {
		return fmt.Sprintf("text with hash %d", v.Hash)
	}
	return fmt.Sprintf("%q", v.Value)
}

type jsonKV struct {
	Key                  string
	Value                jsonValue
	ModRevision, Version int64
}

type jsonResult struct {
	KVs            []jsonKV
	Count, Deleted int64
}

// response is a response in the format of etcd's robustness tests.
type response struct {
	ClientError string
	Revision    int64
	// Persisted is set if only the revision is known.
	Persisted bool
	Range     *jsonResult
	Txn       *struct {
		Failure bool
		Results []jsonResult
	}
	Watch []watchResponse
}

// decodedHistory is a decoded history.
type decodedHistory struct {
	ops         []op
	observed    []pair          // the distinct key-value pairs in responses and events
	ids         map[pair]int32  // the index of each pair in observed
	grants      map[int64]int64 // by lease, the revision at which it was granted
	revokes     map[int64]int64 // by lease, the revision at which it was revoked
	compactions []compaction
	watches     []watch
}

// intern returns the index of p in d.observed, adding it if needed. Most pairs occur many times.
func (d *decodedHistory) intern(p pair) int32 {
	id, known := d.ids[p]
	if !known {
		id = int32(len(d.observed))
		d.ids[p], d.observed = id, append(d.observed, p)
	}
	return id
}

// decode decodes all requests. It skips unanswered requests that cannot have changed anything.
func decode(h *history.History, calls []history.Call) (*decodedHistory, error) {
	d := &decodedHistory{ids: map[pair]int32{}, grants: map[int64]int64{}, revokes: map[int64]int64{}}
	for i := range calls {
		if err := d.add(h, &calls[i], int32(i)); err != nil {
			return nil, fmt.Errorf("operation %d: %w", calls[i].Invoke, err)
		}
	}
	return d, nil
}

// add decodes the call c, whose index among all calls is id.
func (d *decodedHistory) add(h *history.History, c *history.Call, id int32) error {
	begin := h.Invocation(c)
	if begin.F != Function {
		return fmt.Errorf("the model etcd has no function %q", begin.F)
	}
	var req request
	if err := json.Unmarshal(begin.Value, &req); err != nil {
		return fmt.Errorf("the request: %w", err)
	}
	var res response
	o := op{id: id, call: int64(c.From), ret: int64(c.To), indeterminate: c.Outcome != history.Ok}
	if c.Outcome == history.Fail {
		return nil
	}
	if !o.indeterminate {
		if err := json.Unmarshal(h.Completion(c).Value, &res); err != nil {
			return fmt.Errorf("the answer: %w", err)
		}
	}
	o.revision, o.revisionOnly = res.Revision, res.Persisted
	switch {
	case req.Watch != nil:
		return d.addWatch(req.Watch, res.Watch, id)
	case req.Compact != nil:
		d.compactions = append(d.compactions, compaction{id, o.call, o.ret, req.Compact.Revision,
			o.indeterminate, res.ClientError})
		return nil
	case req.Range != nil:
		if o.indeterminate || o.revisionOnly {
			return nil
		}
		o.readRevision = req.Range.Revision
		o.steps[0] = []step{rangeStep(&req.Range.jsonRange)}
		o.results = d.decodeResults([]jsonResult{*cmp.Or(res.Range, &jsonResult{})})
	case req.LeaseGrant != nil:
		if !o.indeterminate {
			d.grants[req.LeaseGrant.LeaseID] = res.Revision
		}
	case req.LeaseRevoke != nil:
		o.revokedLease = req.LeaseRevoke.LeaseID
		if !o.indeterminate {
			d.revokes[o.revokedLease] = res.Revision
		}
	case req.Txn != nil:
		for _, c := range req.Txn.Conditions {
			o.conditions = append(o.conditions, condition{c.Key, c.ExpectedRevision, c.ExpectedVersion})
		}
		o.steps = [2][]step{decodeSteps(req.Txn.OperationsOnSuccess),
			decodeSteps(req.Txn.OperationsOnFailure)}
		if res.Txn != nil {
			o.conditionsFailed, o.results = res.Txn.Failure, d.decodeResults(res.Txn.Results)
		}
	default:
		return fmt.Errorf("the type of request %.40q is not known", req.Type)
	}
	if !o.indeterminate && o.revision <= 0 {
		return fmt.Errorf("the answer has no revision")
	}
	if o.indeterminate {
		if !o.canWrite() {
			return nil
		}
		o.text = string(begin.Value)
	}
	d.ops = append(d.ops, o)
	return nil
}

// rangeStep converts a range request. In etcd, an empty end selects a single key, and the end
// "\x00" selects all keys from the start on.
func rangeStep(r *jsonRange) step {
	s := step{kind: stepRange, key: r.Start, end: r.End, limit: r.Limit, keysOnly: r.KeysOnly}
	switch r.End {
	case "":
		s.end = r.Start + "\x00" // the smallest key after r.Start
	case "\x00":
		s.end = ""
	}
	return s
}

func decodeSteps(all []jsonStep) []step {
	out := make([]step, len(all))
	for i := range all {
		switch s := &all[i]; s.Type {
		case "put-operation":
			out[i] = step{kind: stepPut, key: s.Put.Key, value: s.Put.Value.text(), lease: s.Put.LeaseID}
		case "put":
			out[i] = step{kind: stepPut, key: s.Key, value: s.Value.text(), lease: s.LeaseID}
		case "delete-operation":
			out[i] = step{kind: stepDelete, key: s.Delete.Key}
		case "delete":
			out[i] = step{kind: stepDelete, key: s.Key}
		case "range":
			out[i] = rangeStep(&jsonRange{Start: s.Key})
		default:
			out[i] = rangeStep(&s.Range)
		}
	}
	return out
}

func (d *decodedHistory) decodeResults(all []jsonResult) []result {
	out := make([]result, len(all))
	for i, r := range all {
		out[i] = result{count: r.Count, deleted: r.Deleted, found: make([]int32, len(r.KVs))}
		for k, kv := range r.KVs {
			out[i].found[k] = d.intern(pair{kv.Key, kv.Value.text(), kv.ModRevision, kv.Version})
		}
	}
	return out
}
