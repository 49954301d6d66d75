package run

import (
	"fmt"

	"github.com/raftcheck/raftcheck/harness/finding/reason"
	"github.com/raftcheck/raftcheck/workloads/models"
)

// The functions in this file return the reasons that [reviewAssumptions] gives for UNKNOWN. In each
// reason, Text is shown to the user, while Code identifies the reason in saved results and must
// never be reworded.

// unknownInitialValues says that the verdict depends on the initial values. verdict is the verdict
// in words if the objects began with the values in initial.
func unknownInitialValues(verdict, initial string) *reason.Error {
	return &reason.Error{
		Code: fmt.Sprintf("values were found before anybody wrote them: it is %s if they were there "+
			"at first (--initial '%.200s'), and invalid if nothing was (--initial null)",
			verdict, initial),
		Text: fmt.Sprintf("values were read before any client wrote them: the history is %s if the "+
			"store began with them (--initial '%.200s'), and invalid if it began empty (--initial null)",
			verdict, initial),
	}
}

// unknownInitialValuesAndPromise is like [unknownInitialValues], for a history that also needs the
// weaker promise p.
func unknownInitialValuesAndPromise(verdict, initial string, p models.Promise) *reason.Error {
	return &reason.Error{
		Code: fmt.Sprintf("values were found before anybody wrote them: it is %s if they were there "+
			"at first, and if %s (--model %s --initial '%.200s')", verdict, p.If, p.Model, initial),
		Text: fmt.Sprintf("values were read before any client wrote them: the history is %s if the "+
			"store began with them, and if %s (--model %s --initial '%.200s')",
			verdict, p.If, p.Model, initial),
	}
}

// unknownPromise says that the history violates the model strict, but not a weaker promise.
func unknownPromise(weaker models.Promise, strict string) *reason.Error {
	return &reason.Error{
		Code: fmt.Sprintf("what the store promises is not known: --model %s if %s; the history is "+
			"invalid if not (--model %s)", weaker.Model, weaker.If, strict),
		Text: fmt.Sprintf("the verdict depends on what the store promises: pass --model %s if %s; "+
			"otherwise the history is invalid (--model %s)", weaker.Model, weaker.If, strict),
	}
}
