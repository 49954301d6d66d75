package described

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/sqlclient"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// The template arguments that select the data on which an operation acts. In a running cluster they
// carry the run's key prefix, so a request that ignores them could touch the user's data.
const (
	argKey     = ".Key"
	argPrefix  = ".Prefix or .PrefixEnd"
	argTxn     = ".Txn"
	argSteps   = ".Steps"
	argValue   = ".Value" // the steps of a transaction in the workload "append"
	argLease   = ".Lease or .Key"
	argSession = ".Session"
)

// dataArguments returns the arguments that an operation must use to stay within the run's data.
// workload is empty unless the operation is in [sysfile.NativeOperations].
func dataArguments(workload, operation string) []string {
	if workload == "append" {
		return []string{argValue}
	}
	switch operation {
	case "open_session", "events", "unwatch":
		return nil
	case "close_session":
		return []string{argSession}
	case "renew", "revoke":
		return []string{argLease}
	case "range", "page", "watch":
		return []string{argPrefix}
	case "put_guarded":
		return []string{argKey, argPrefix}
	case "txn":
		return []string{argTxn}
	case "plain_txn":
		return []string{argSteps}
	}
	return []string{argKey}
}

// keysOf returns the fields of req that hold the keys or IDs of an argument.
func keysOf(req *tmpl.RequestData, argument string) (fields []*string) {
	switch argument {
	case argKey:
		return []*string{&req.Key}
	case argPrefix:
		return []*string{&req.Prefix, &req.PrefixEnd}
	case argValue:
		return []*string{&req.Value}
	case argLease:
		return []*string{&req.Lease, &req.Key}
	case argSession:
		return []*string{&req.Session}
	}
	for i := range req.Txn.If {
		fields = append(fields, &req.Txn.If[i].Key)
	}
	for _, steps := range [][]tmpl.Step{req.Steps, req.Txn.Then, req.Txn.Else} {
		for i := range steps {
			fields = append(fields, &steps[i].Key)
		}
	}
	return fields
}

// checkUsesPrefix returns an error for each part of the file that could touch the user's data in a
// running cluster. Requests under "workloads" are not checked here: an unsafe workload is disabled
// instead; see [scope.checkWorkloadUsesPrefix].
func (s *scope) checkUsesPrefix() error {
	var errs sysfile.Errors
	operations := s.spec.Client.Operations
	for _, name := range slices.Sorted(maps.Keys(operations)) {
		if r := operations[name].Request; r != nil {
			errs = append(errs, s.checkSample(&r.OpSpec, dataArguments("", name)))
		}
	}
	for _, step := range s.spec.Init {
		errs.AddIf(len(step.KeptNames()) == 0 || len(step.Symptoms()) == 0, step.From,
			`a running cluster is never initialised: remove this step, or, if it is a login, give it `+
				`"keep" and "repeat_if"`)
	}
	if db := s.spec.SQL(); db != nil {
		for _, t := range db.Table {
			statement, _ := t.Render(tmpl.OptionData{Options: s.layout.options}) // New has reported errors
			errs.AddIf(statement != "" && !sqlclient.NamesTable(statement), t.From,
				"in a running cluster, each statement must name the table raftcheck, which every run "+
					"renames; run other statements by hand")
		}
	}
	return errors.Join(errs...)
}

// checkWorkloadUsesPrefix returns an error if a request of a native workload could touch the user's
// data in a running cluster.
func (s *scope) checkWorkloadUsesPrefix(workload string) error {
	if s.prefix == "" {
		return nil
	}
	if workload == api.Workload {
		return errAPIUnsafe
	}
	for _, name := range slices.Sorted(maps.Keys(s.spec.Workloads[workload])) {
		op := s.spec.Workloads[workload][name].OpSpec
		if err := s.checkSample(&op, dataArguments(workload, name)); err != nil {
			return err
		}
	}
	return nil
}

// sampleKeys is the number of keys with which an operation is tried. One is not enough: a field
// such as a hash modulo 2 may stay the same when a key is altered, although it depends on the key.
const sampleKeys = 16

// checkSample passes examples of an operation through a [prefixGuard], so that most unsafe files
// are refused before anything is sent.
func (s *scope) checkSample(op *sysfile.OpSpec, arguments []string) (err error) {
	for i := 1; i <= sampleKeys && err == nil; i++ {
		err = s.checkWithKey(op, arguments, fmt.Sprint(s.prefix, "k", i))
	}
	return err
}

// checkWithKey is [scope.checkSample] for one key.
func (s *scope) checkWithKey(op *sysfile.OpSpec, arguments []string, key string) error {
	const value = "1234" // valid as a number, as JSON and as Base64
	nodes := s.layout.placeholderNodes(0)
	req := tmpl.RequestData{NodeData: s.layout.nodeDataIn(nodes[0], nodes), Kept: map[string]string{},
		Value: value, Old: value, New: value}
	req.Steps = []tmpl.Step{{Op: "get"}, {Op: "put", Value: value}}
	req.Txn = tmpl.Txn{If: []tmpl.Condition{{Is: "value", Value: value}}, Then: req.Steps,
		Else: req.Steps}
	for _, argument := range arguments {
		for _, field := range keysOf(&req, argument) {
			*field = key
		}
	}
	req.Lease, req.Session = value, value
	for _, r := range s.spec.AllRequests() {
		for name := range r.Keep {
			req.Kept[name] = value
		}
	}
	guard := s.newPrefixGuard(op, arguments)
	for _, r := range append(slices.Clip(op.Before), op) {
		sample := outgoingRequest{OpSpec: r, data: req}
		if _, ok := renderParts(s.spec, sample); !ok {
			break // the request needs real responses, so it is checked only when it is sent
		}
		if err := guard.check(sample); err != nil {
			return err
		}
	}
	return nil
}

// abilities returns what clients can do without leaving the scope.
func (s *scope) abilities() []sut.Ability {
	all := slices.Clone(s.spec.Client.Abilities)
	for _, workload := range s.spec.Client.Workloads {
		if s.checkWorkloadUsesPrefix(workload) == nil {
			all = append(all, sut.AbleAll(workload))
		}
	}
	return all
}
