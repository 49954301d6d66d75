package driver

import (
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/sqlclient"
)

// The template arguments that select the data on which an operation acts. In a running cluster they
// carry the run's key prefix, so a request that ignores them could touch the user's data.
// Alternatives are separated by " or ".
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
// workload is empty unless the operation is in [nativeOperations].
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

// checkUsesPrefix returns an error for each part of the file that could touch the user's data in a
// running cluster. Requests under "workloads" are not checked here: an unsafe workload is disabled
// instead; see [spec.missingPrefixArgument].
func (s *spec) checkUsesPrefix() error {
	var errs validationErrors
	requests := map[string]*opSpec{"get": s.Get, "put": s.Put, "cas": s.CAS}
	for name, op := range s.Operations {
		requests[name] = &op.opSpec
	}
	for _, name := range slices.Sorted(maps.Keys(requests)) {
		if op := requests[name]; op != nil {
			r, unused := s.unusedArgument(op, dataArguments("", name))
			errs.addIf(unused != "", r.From, "the request must use %s, or it could touch other data in "+
				"the running cluster", unused)
		}
	}
	for _, step := range s.Init {
		errs.addIf(len(step.keptNames()) == 0 || len(step.symptoms()) == 0, step.From,
			`a running cluster is never initialised: remove this step, or, if it is a login, give it `+
				`"keep" and "repeat_if"`)
	}
	if db := s.sql(); db != nil {
		for _, t := range db.Table {
			errs.addIf(!sqlclient.NamesTable(t.source()), t.from, "in a running cluster, each statement "+
				"must name the table raftcheck, which every run renames; run other statements by hand")
		}
	}
	return errors.Join(errs...)
}

// missingPrefixArgument returns a phrase that names the argument which a workload's request must
// use to be safe in a running cluster. It returns "" if the workload is safe.
func (s *spec) missingPrefixArgument(workload string) string {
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

// unusedArgument returns a request of op and an argument that this request must use but does not.
// The argument is "" if none is missing. The final request may leave an argument to the requests
// under "before", as a commit does.
func (s *spec) unusedArgument(op *opSpec, arguments []string) (*opSpec, string) {
	for _, argument := range arguments {
		used := s.usesArgument(op, argument)
		for _, r := range op.Before {
			if !r.Prepares && !s.usesArgument(r, arguments[0]) {
				return r, arguments[0] + ` (or "prepares: true", if it changes no data)`
			}
			used = used || s.usesArgument(r, argument)
		}
		if !used {
			return op, argument
		}
	}
	return op, ""
}

// usesArgument reports whether a template of the request r uses an argument.
func (s *spec) usesArgument(r *opSpec, argument string) bool {
	fields := strings.ReplaceAll(regexp.QuoteMeta(argument), " or ", "|")
	inAction := regexp.MustCompile(`\{\{([^}]|\}[^}])*(` + fields + `)\b`)
	sent := slices.Concat([]fileTemplate{r.Path, r.Body, r.SQL}, r.RESP,
		slices.Collect(maps.Values(r.Headers)), slices.Collect(maps.Values(s.Headers)))
	return slices.ContainsFunc(sent,
		func(t fileTemplate) bool { return inAction.MatchString(t.source()) })
}

// source returns the text of a template and of the templates that it defines, without comments.
func (t fileTemplate) source() string {
	var all strings.Builder
	if t.Template != nil {
		for _, defined := range t.Templates() {
			all.WriteString(defined.Root.String())
		}
	}
	return all.String()
}
