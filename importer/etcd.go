package importer

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/importer/internal/ednjson"
)

// Requests to etcd are kept whole, because their meaning depends on the store's global revision.
// Each becomes an operation "etcd" whose argument is the request and whose answer is the response,
// both without empty members.

// isEtcd reports whether input is a request in the format of etcd's robustness tests.
func isEtcd(input []byte) bool {
	return slices.ContainsFunc([]string{"Range", "Txn", "LeaseGrant", "LeaseRevoke", "Defragment",
		"Compact"}, func(name string) bool { return isObject(member(input, name)) })
}

// etcdFields lists the recognised fields of requests and responses.
var etcdFields = strings.Fields("Type LeaseGrant LeaseRevoke LeaseID Range Start End Limit " +
	"KeysOnly Revision Txn Conditions Key ExpectedRevision ExpectedVersion OperationsOnSuccess " +
	"OperationsOnFailure Put Value Hash Delete Defragment Compact " +
	"Failure Results KVs Count Deleted ModRevision Version ClientError Persisted PersistedRevision " +
	"PartialResponse Error member-id Watch WithPrefix WithProgressNotify WithPrevKV Events IsCreate " +
	"PrevValue IsProgressNotify Time")

// withoutEmptyMembers appends value, without its empty members, to b. It also returns the first
// unrecognised field, which a newer etcd may have added, or "" if there is none.
func withoutEmptyMembers(b, value []byte) (out []byte, unknown string) {
	if len(value) == 0 || value[0] != '{' && value[0] != '[' {
		return append(b, value...), ""
	}
	b = append(b, value[0])
	first := true
	for name, member := range ednjson.Members(value) {
		if name != nil && isEmpty(member) {
			continue
		}
		if !first {
			b = append(b, ',')
		}
		first = false
		if name != nil {
			if !slices.Contains(etcdFields, string(name)) && unknown == "" {
				unknown = string(name)
			}
			b = append(append(append(b, '"'), name...), '"', ':')
		}
		var innerUnknown string
		b, innerUnknown = withoutEmptyMembers(b, member)
		if unknown == "" {
			unknown = innerUnknown
		}
	}
	return append(b, value[0]+2), unknown // in ASCII, ] and } come two after [ and {
}

// parseEtcdRequest interprets a request to etcd. A request that cannot affect the verdict gets no
// function.
func (r *reader) parseEtcdRequest(c *call) error {
	request, unknownField := withoutEmptyMembers(nil, c.facts.inRequest(partRequest))
	response, unknownInResponse := withoutEmptyMembers(nil, orNull(c.facts.inReply(partReply)))
	if unknownField += unknownInResponse; unknownField != "" {
		r.out.addDoubt(Doubt{Line: c.line, Valid: true, Invalid: true,
			Text: fmt.Sprintf("the field %.40q of an etcd request is not known", unknownField)})
	}
	var res struct {
		Error                       string
		Persisted, PartialResponse  bool
		PersistedRevision, Revision int64
	}
	if err := json.Unmarshal(response, &res); err != nil {
		return c.errorf("the response from etcd: %v", err)
	}
	c.f, c.arg, c.answer, c.outcome = "etcd", request, response, happened
	revision := max(res.Revision, res.PersistedRevision)
	switch isPartial := res.Persisted || res.PartialResponse; {
	case bytes.Contains(request, []byte(`"Type":"defragment"`)):
		c.f = ""
	case c.endTime == missing, res.Error != "", isPartial && revision == 0:
		c.outcome, c.answer = indeterminate, nil
	case isPartial:
		c.answer = fmt.Appendf(nil, `{"Persisted":true,"Revision":%d}`, revision)
	}
	return nil
}

// isWatch reports whether entries describe a watch. etcd's tests save these with the operations.
func isWatch(entries []ednjson.Entry) bool {
	return len(entries) > 0 && string(entries[0].Key) == "Request" &&
		(len(entries) == 1 || len(entries) == 2 && string(entries[1].Key) == "Responses")
}

// addWatch adds a watch, which lasts from its first response to its last.
func (r *reader) addWatch(entries []ednjson.Entry, at location) error {
	if len(entries) < 2 {
		r.count.skip(skipNoEffect, at.line) // it received nothing
		return nil
	}
	var times []struct{ Time int64 }
	if err := json.Unmarshal(entries[1].Value, &times); err != nil {
		return &Error{Line: at.line, Text: "the responses of a watch: " + err.Error()}
	}
	if len(times) == 0 {
		r.count.skip(skipNoEffect, at.line)
		return nil
	}
	r.watches++
	r.calls = append(r.calls, &call{location: at, startTime: times[0].Time,
		endTime: times[len(times)-1].Time,
		facts: facts{
			{part: partProcess, value: ednjson.Quote(fmt.Appendf(nil, "watch %d", r.watches))},
			{part: partRequest, value: fmt.Appendf(nil, `{"Type":"watch","Watch":%s}`, entries[0].Value)},
			{part: partReply, isReply: true, value: fmt.Appendf(nil, `{"Watch":%s}`, entries[1].Value)},
		}})
	return nil
}
