package controls

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/run/plant"
	"github.com/raftcheck/raftcheck/triage/night"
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
// It returns which findings count as noticing the bug, and the outcome if there is no such finding.
func (r *opsRun) examineRefusedButDone(context.Context) controlCriteria {
	cfg := r.userSpec.Config
	cfg.System = r.setup.Config.System
	rules := plant.RefusalRulesOf(cfg)
	anyDefiniteFailure, unknownResponses := r.errorsOfWrites()
	refusalIndex := slices.IndexFunc(unknownResponses, ReadsLikeRefusal)
	const fix = `: use "is: fail" for responses that prove that a request had no effect`
	o := outcome{result: night.ControlMissed}
	builtIn := cfg.SystemSpec == ""
	refusalsCountAsFailed := builtIn ||
		rules.HasFailRule && (anyDefiniteFailure || refusalIndex < 0)
	switch {
	case !builtIn && rules.HasFailRule && !anyDefiniteFailure && r.postponesFaults():
		o = tryAgain(undecided("no write failed in a run without faults"))
	case refusalsCountAsFailed:
		return controlCriteria{concerns: r.concerns,
			ifUnnoticed: r.whyUnnoticed("write that changes the store")}
	case rules.CatchAll != "":
		o.text = "a rule maps every error to \"unknown\", so a refused write never counts as failed"
		o.advice = rules.CatchAll + fix + ", and remove this rule"
	case refusalIndex >= 0:
		o.text = "a refused write never counts as failed: every error response to a write is treated " +
			"as \"unknown\", even " + phrase.FirstLine(unknownResponses[refusalIndex])
		o.advice, o.retry = r.placeOfRules()+fix, rules.HasFailRule
		if r.systemDocument().At("program").IsMap() {
			o.advice = r.placeInSystem("program") +
				`: make the program report refusals with "definite": true`
		}
	default:
		o.result, o.retry = night.ControlNotPossible, len(r.earlierAttempts) == 0
		o.text = `the store seems to have no definite refusals: no rule for put says "is: fail", ` +
			"and no response to a write looks like a refusal"
		o.advice = r.placeOfRules() + fix + ", if there are any"
	}
	return withFixedOutcome(o)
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
func (r *opsRun) errorsOfWrites() (anyDefiniteFailure bool, unknownResponses []string) {
	for _, c := range r.calls {
		switch end := r.history.Completion(&c); {
		case end.OnlyReads() || !storeResponse.MatchString(end.Error):
		case c.Outcome == history.Info:
			unknownResponses = append(unknownResponses, end.Error)
		case r.workload.Name() != "mixed" || end.F == "write" && strings.HasPrefix(end.Key, "k"):
			// In the "mixed" workload, only writes of registers (keys k...) count. Its other writes can
			// fail in a request that prepares them, whatever the rules say.
			anyDefiniteFailure = true
		}
	}
	return anyDefiniteFailure, unknownResponses
}
