package check

// These are the values of [Result.Code] for a check that did not finish. They read like sentences,
// but are identifiers in stored results and must not change.
const (
	timeoutCode     = "it ran out of time"
	abandonedCode   = "it did not end within its time"
	interruptCode   = "it was interrupted"
	outOfBudgetCode = "the budget cut the run before its end"
	uncheckedCode   = "the budget left no time to decide; raftcheck check judges the run again"
)

const checkAgain = "; run raftcheck check on the run directory"

// explanations maps each code to the reason that is shown to users.
var explanations = map[string]string{
	timeoutCode:     "the check ran out of time" + checkAgain + " with a higher --check-limit",
	abandonedCode:   "the check did not finish in time" + checkAgain + " with a higher --check-limit",
	interruptCode:   "the check was interrupted" + checkAgain,
	outOfBudgetCode: "the time budget ran out before the run finished; raise the budget",
	uncheckedCode:   "the time budget ran out before the check finished" + checkAgain,
}

// expandCode checks whether r.Reason is one of the codes above, as returned by [OutOfTime]. If so,
// it moves the code to r.Code and sets r.Reason to its explanation.
func (r *Result) expandCode() {
	if text, ok := explanations[r.Reason]; ok {
		r.Code, r.Reason = r.Reason, text
	}
}
