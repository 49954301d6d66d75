package controls

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run/plant"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

var (
	// storeResponse matches the errors that are responses from a store or a client program.
	storeResponse = regexp.MustCompile(`\b(status|code) -?\d+: |\berror [0-9A-Z]{4,5}: `)
	// ambiguousResponse matches responses that leave open whether a write will happen.
	ambiguousResponse = regexp.MustCompile(`(?i)time.?out|timed out|deadline|unknown|indetermin|` +
		`ambiguous|cancel|lost|changed|status 50[24]`)
	// refusalResponse matches responses that explicitly refuse a write.
	refusalResponse = regexp.MustCompile(`(?i)\bnot?.?(the )?leader|refus|reject|read.?only`)
)

// ReadsLikeRefusal reports whether a response seems to say that its request had no effect. Only the
// store's maintainer knows whether that is so.
func ReadsLikeRefusal(response string) bool {
	return !ambiguousResponse.MatchString(response) && refusalResponse.MatchString(response)
}

// examineRefusedButDone examines a run in which some writes took effect but were reported as
// refused. The injected refusals bypass the error rules of the system file. So a finding counts
// only if those rules would also treat a real refusal as a definite failure, and not as unknown.
func (r *opsRun) examineRefusedButDone(context.Context) injectedBug {
	cfg := r.userSpec.Config
	cfg.System = r.setup.Config.System
	rules := plant.RefusalRulesOf(cfg)
	anyFailed, unknown := r.errorsOfWrites()
	refusalIndex := slices.IndexFunc(unknown, ReadsLikeRefusal)
	const fix = `: use "is: fail" for responses that prove that a request had no effect`
	o := outcome{result: report.ControlMissed}
	switch {
	case cfg.SystemSpec != "" && rules.CanFail && !anyFailed && r.postponesFaults():
		o = tryAgain(undecided("no write failed in a run without faults"))
	case cfg.SystemSpec == "" || rules.CanFail && (anyFailed || refusalIndex < 0):
		return injectedBug{r.concerns, r.whyUnnoticed("write that changes the store")}
	case rules.CatchAll != "":
		o.text = "a rule maps every error to \"unknown\", so a refused write never counts as failed"
		o.advice = rules.CatchAll + fix + ", and remove this rule"
	case refusalIndex >= 0:
		o.text = "a refused write never counts as failed: every error response to a write is treated " +
			"as \"unknown\", even " + phrase.FirstLine(unknown[refusalIndex])
		o.advice, o.retry = r.placeOfRules()+fix, rules.CanFail
		if r.systemDocument().At("program").IsMap() {
			o.advice = r.placeInSystem("program") +
				`: make the program report refusals with "definite": true`
		}
	default:
		o.result, o.retry = report.ControlNotPossible, len(r.earlierAttempts) == 0
		o.text = `the store seems to have no definite refusals: no rule for put says "is: fail", ` +
			"and no response to a write looks like a refusal"
		o.advice = r.placeOfRules() + fix + ", if there are any"
	}
	return injectedBug{concernsNothing, o}
}

// placeOfRules returns where the system file says what the errors of writes mean.
func (r *opsRun) placeOfRules() (place string) {
	if rules := r.systemDocument().At("errors").List(); len(rules) > 0 {
		place = rules[0].Position()
	}
	return cmp.Or(place, r.placeInSystem("put"))
}

// errorsOfWrites reports whether a response to a write counted as a failure, and returns the
// responses that counted as unknown.
func (r *opsRun) errorsOfWrites() (anyFailed bool, unknown []string) {
	for _, c := range r.calls {
		switch end := r.history.Completion(&c); {
		case end.OnlyReads() || !storeResponse.MatchString(end.Error):
		case c.Outcome == history.Info:
			unknown = append(unknown, end.Error)
		case r.workload.Name() != "mixed" || end.F == "write" && strings.HasPrefix(end.Key, "k"):
			// In the workload mixed, only writes of registers (keys k...) count. Its other writes may fail
			// in a request that prepares them, whatever the rules say.
			anyFailed = true
		}
	}
	return anyFailed, unknown
}
