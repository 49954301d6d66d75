package run

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/run/settings"
)

// explainByUnsetKeys looks for missing keys of the system file that may explain why a run is
// invalid: an outage, a failed restart or a wrong response. It returns advice on each such key.
func explainByUnsetKeys(
	ctx context.Context, h *history.History, v *check.Verdict,
) (advice []string) {
	isBroken := func(c check.Checker) bool {
		return slices.ContainsFunc(v.Results, func(res check.Result) bool {
			return res.Checker == c.Name() && res.Validity == check.Invalid
		})
	}
	cfg := settingsOf(h.Header)
	if cfg.SystemSpec == "" || h.Header.Planted != "" {
		return nil
	}
	node := nodeThatCannotRejoin(v)
	if node != "" && !strings.Contains(cfg.SystemSpec, "first_args") {
		return []string{node + ` did not start again with its data. If one of its arguments is only ` +
			`for a node's first start, move it to "node.first_args" in the system file.`}
	}
	file, _ := yamldoc.Parse(cfg.System, cfg.SystemSpec) // the system was opened from this text
	if !isBroken(check.Availability{}) && !isBroken(check.Recovery{}) {
		return explainByClient(file, v)
	}
	runsOnce := func(step yamldoc.Value) bool { return !step.Has("repeat_if") }
	nodes := lostAfterRestart(h)
	if len(nodes) > 0 && slices.ContainsFunc(file.At("init").List(), runsOnce) {
		advice = append(advice, fmt.Sprintf(`%s served no client after a restart. If a node needs a `+
			`step of "init" again after each start, give that step "repeat_if".`, phrase.List(nodes)))
	}
	if !file.Has("failover") && isBroken(check.Availability{}) && isAvailableWithStandby(ctx, h) {
		advice = append(advice, "The primary was lost when it may have had no up-to-date standby. If "+
			`the store promotes only such a standby, add "failover: standby" to the system file.`)
	}
	if _, limit := settings.Limits(&cfg); limit.Auto && !file.Has("election_timeout") {
		advice = append(advice, "The limits for outages are defaults, since the system file has no "+
			`"election_timeout". If the store may take longer, set that key; doctor measures it.`)
	}
	return advice
}

// explainByClient returns advice on each mistake in the requests or the client program of a system
// file that would explain a finding.
func explainByClient(file yamldoc.Value, v *check.Verdict) (advice []string) {
	list := file.At("operations").At("range")
	for _, res := range v.Results {
		if res.Validity != check.Invalid || len(res.Findings) == 0 {
			continue
		}
		shows := func(failure class.Class) bool {
			return slices.Contains(cause.Classes(string(failure)), res.Findings[0].Class)
		}
		switch {
		case shows(class.RefusedButDone):
			advice = collect.AppendUnique(advice, `raftcheck trusts the system file's "fail" rules and `+
				"a client program's error codes. Check that the write's error cannot follow a timeout or "+
				"the loss of a leader, after which the write may still commit.")
		case shows(class.AppliedTwice):
			advice = collect.AppendUnique(advice, "A write also takes effect twice if a client program "+
				"or a proxy retries it; check that neither does.")
		case res.Checker == "set" && list.IsMap() && !list.Has("more"):
			advice = append(advice, `"range" must return a whole set of about 250 keys. If the store `+
				`limits a response, raise that limit, and give the request "more".`)
		}
	}
	return advice
}

// rejoinError matches the error of a node that was told to form or join a cluster again.
var rejoinError = regexp.MustCompile(`(?i)already (been )?(a member|bootstrap|contain|exist|` +
	`ha[sv]|initiali|join|part of)|first (boot|run|start)|not empty|existing (cluster|data|state)|` +
	`new clusters?\b`)

// nodeThatCannotRejoin returns a node that exited at a restart with a [rejoinError], or "".
func nodeThatCannotRejoin(v *check.Verdict) string {
	for _, res := range v.Results {
		for _, f := range res.Findings {
			failedToStart := f.Exit != nil && f.Exit.Booting && !f.Exit.CrashState
			if failedToStart && rejoinError.MatchString(f.Summary()) {
				return f.Node
			}
		}
	}
	return ""
}

// lostAfterRestart returns the nodes that served clients, but not after their last exit.
func lostAfterRestart(h *history.History) []string {
	isLost := map[string]bool{}
	for op := range h.Ops.All() {
		_, hasServed := isLost[op.Node]
		if op.Process == history.Observer && op.F == "exit" && hasServed {
			isLost[op.Node] = true
		} else if op.Type == history.Ok {
			isLost[op.Node] = false
		}
	}
	return slices.DeleteFunc(collect.SortedKeys(isLost), func(n string) bool { return !isLost[n] })
}

// isAvailableWithStandby reports whether "failover: standby" would exempt all outages of a cluster
// that has a primary.
func isAvailableWithStandby(ctx context.Context, h *history.History) bool {
	mayHavePrimary := h.Header.Standbys || !h.Header.Kinds.VotersServe()
	if h.Header.Serves != check.OnlyLeader || !mayHavePrimary {
		return false
	}
	withKey := &history.History{Header: h.Header, Ops: h.Ops, Complete: h.Complete}
	withKey.Header.StandbyTime = h.Header.AvailabilityLimit / 4 // the election timeout of a slow store
	in := &check.Input{History: withKey, Promises: check.PromisesOf(withKey)}
	return check.Availability{}.Check(ctx, in).Validity != check.Invalid
}
