package check

// These are the values of [Result.Code] for a check that did not finish. They must not change.
const (
	timeoutCode   = "it ran out of time"
	abandonedCode = "it did not end within its time"
	interruptCode = "it was interrupted"
	cutCode       = "the budget cut the run before its end"
	uncheckedCode = "the budget left no time to decide; raftcheck check judges the run again"
)

const checkAgain = "; run raftcheck check on the run directory"

// explanations has the reason that people see for each code.
var explanations = map[string]string{
	timeoutCode:   "the check ran out of time" + checkAgain + " with a higher --check-limit",
	abandonedCode: "the check did not finish in time" + checkAgain + " with a higher --check-limit",
	interruptCode: "the check was interrupted" + checkAgain,
	cutCode:       "the time budget ran out before the run finished; raise the budget",
	uncheckedCode: "the time budget ran out before the check finished" + checkAgain,
}

// explain replaces a reason that is a bare code, such as the result of [OutOfTime].
func (r *Result) explain() {
	if text, ok := explanations[r.Reason]; ok {
		r.Code, r.Reason = r.Reason, text
	}
}
