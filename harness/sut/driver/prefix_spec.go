package driver

import (
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/sqlclient"
)

// The arguments that say which data an operation is about. Each is a list of fields, any of which
// a template may use.
const (
	argKey     = ".Key"
	argPrefix  = ".Prefix or .PrefixEnd"
	argTxn     = ".Txn"
	argSteps   = ".Steps"
	argValue   = ".Value" // the steps of a transaction in the workload "append"
	argLease   = ".Lease or .Key"
	argSession = ".Session"
)

// dataArguments returns the arguments that confine an operation to the data of a run. workload is
// empty unless the operation is one of the [wholeOperations].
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

// checkConfined returns an error for each part of the file that would touch other data in a running
// cluster. Workloads with fixed objects are no error; they are only left out.
func (s *spec) checkConfined() error {
	var wrong mistakes
	requests := map[string]*opSpec{"get": s.Get, "put": s.Put, "cas": s.CAS}
	for name, op := range s.Operations {
		requests[name] = &op.opSpec
	}
	for _, name := range slices.Sorted(maps.Keys(requests)) {
		if op := requests[name]; op != nil {
			r, unused := s.unusedArgument(op, dataArguments("", name))
			wrong.add(unused != "", r.From, "the request must use %s, or it could touch other data in "+
				"the running cluster", unused)
		}
	}
	for _, step := range s.Init {
		wrong.add(len(step.keptNames()) == 0 || len(step.symptoms()) == 0, step.From,
			`a running cluster is never initialised: remove this step, or, if it is a login, give it `+
				`"keep" and "repeat_if"`)
	}
	if db := s.sql(); db != nil {
		for _, t := range db.Table {
			wrong.add(!sqlclient.NamesTable(t.source()), t.from, "in a running cluster, each statement "+
				"must name the table raftcheck, which every run renames; run other statements by hand")
		}
	}
	return errors.Join(wrong...)
}

// keysToConfine returns what the requests of a workload lack for a running cluster, or "".
func (s *spec) keysToConfine(workload string) string {
	if s.Attach == nil {
		return ""
	}
	for _, name := range slices.Sorted(maps.Keys(s.Workloads[workload])) {
		op := s.Workloads[workload][name].opSpec
		if r, unused := s.unusedArgument(&op, dataArguments(workload, name)); unused != "" {
			return unused + " in the request at " + r.From.Position() + ", which could otherwise touch " +
				"other data in the running cluster"
		}
	}
	return ""
}

// unusedArgument returns an argument that op does not send, or "", and the request that should send
// it. The last request may rely on earlier requests, as a commit does.
func (s *spec) unusedArgument(op *opSpec, arguments []string) (*opSpec, string) {
	for _, argument := range arguments {
		used := s.sends(op, argument)
		for _, r := range op.Before {
			if !r.Prepares && !s.sends(r, arguments[0]) {
				return r, arguments[0] + ` (or "prepares: true", if it changes no data)`
			}
			used = used || s.sends(r, argument)
		}
		if !used {
			return op, argument
		}
	}
	return op, ""
}

// sends reports whether a template of the request r uses an argument.
func (s *spec) sends(r *opSpec, argument string) bool {
	fields := strings.ReplaceAll(regexp.QuoteMeta(argument), " or ", "|")
	inAction := regexp.MustCompile(`\{\{([^}]|\}[^}])*(` + fields + `)\b`)
	sent := slices.Concat([]text{r.Path, r.Body, r.SQL}, r.RESP,
		slices.Collect(maps.Values(r.Headers)), slices.Collect(maps.Values(s.Headers)))
	return slices.ContainsFunc(sent, func(t text) bool { return inAction.MatchString(t.source()) })
}

// source returns the text of a template and of the templates that it defines, without comments.
func (t text) source() string {
	var all strings.Builder
	if t.Template != nil {
		for _, defined := range t.Templates() {
			all.WriteString(defined.Root.String())
		}
	}
	return all.String()
}
