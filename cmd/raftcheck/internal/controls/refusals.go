package controls

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/plant"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/report"
)

var (
	// answered matches the errors that are answers of a store or of a client program.
	answered = regexp.MustCompile(`\b(status|code) -?\d+: `)
	// inDoubt matches answers that leave open whether a write will happen.
	inDoubt = regexp.MustCompile(`(?i)time.?out|timed out|deadline|unknown|indetermin|ambiguous|` +
		`cancel|lost|changed|status 50[24]`)
	// refusing matches answers that turn a write down in so many words.
	refusing = regexp.MustCompile(`(?i)\bnot?.?(the )?leader|refus|reject|read.?only`)
)

// ReadsLikeRefusal reports whether an answer seems to say that its request had no effect. Only the
// store's maintainer knows whether that is so.
func ReadsLikeRefusal(answer string) bool {
	return !inDoubt.MatchString(answer) && refusing.MatchString(answer)
}

// refusedButDone counts the planted refusals only if a real refusal would count as a failure too.
func (r *opsRun) refusedButDone(context.Context) evidence {
	cfg := r.user.Config
	cfg.System = r.setup.Config.System
	rules := plant.RefusalRulesOf(cfg)
	failed, unknown := r.errorsOfWrites()
	refusal := slices.IndexFunc(unknown, ReadsLikeRefusal)
	const cure = `: map the answers that prove that nothing happened to "is: fail"`
	o := outcome{result: report.ControlMissed}
	switch {
	case cfg.SystemSpec == "" || rules.CanFail && (failed || refusal < 0):
		return evidence{r.concerns, r.unnoticed("write that changes the store")}
	case rules.CatchAll != "":
		o.text = "a rule maps every error to unknown, so a refusal never counts"
		o.advice = rules.CatchAll + cure + ", and remove this rule"
	case refusal >= 0:
		o.text = "a refusal never counts: every error that a write was answered with is unknown, " +
			"even " + firstLine(unknown[refusal])
		o.advice, o.again = r.placeOfRules()+cure, rules.CanFail
		if r.systemDocument().At("program").IsMap() {
			o.advice = r.placeInSystem("program") + `: let it answer refusals with "definite": true`
		}
	default:
		o.result, o.again = report.ControlNotPossible, len(r.earlier) == 0
		o.text = `the store seems to have no definite refusals: no rule for put says "is: fail", ` +
			"and no write got an answer that reads like one"
		o.advice = r.placeOfRules() + cure + ", if there are any"
	}
	return evidence{concernsNothing, o}
}

// placeOfRules returns where the system file says what the errors of writes mean.
func (r *opsRun) placeOfRules() (place string) {
	if rules := r.systemDocument().At("errors").List(); len(rules) > 0 {
		place = rules[0].Position()
	}
	return cmp.Or(place, r.placeInSystem("put"))
}

// errorsOfWrites reports whether an answer to a write counted as a failure, and returns the answers
// that counted as unknown.
func (r *opsRun) errorsOfWrites() (failed bool, unknown []string) {
	for _, c := range r.calls {
		switch end := r.history.Completion(&c); {
		case end.OnlyReads() || !answered.MatchString(end.Error):
		case c.Outcome == history.Info:
			unknown = append(unknown, end.Error)
		case r.workload.Name() != "mixed" || end.F == "write" && strings.HasPrefix(end.Key, "k"):
			// The other writes of mixed may fail in a request that prepares them, whatever the rules say.
			failed = true
		}
	}
	return failed, unknown
}
