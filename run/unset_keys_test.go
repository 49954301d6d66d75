package run

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/history"
)

// lostPrimary returns a history in which the primary n1 is killed at a time, and no write succeeds
// from then on.
func lostPrimary(killedAt time.Duration) *history.History {
	h := &history.History{Header: history.Header{Nodes: []string{"n1", "n2", "n3"}, Standbys: true,
		Serves: check.OnlyLeader, AvailabilityLimit: 40 * time.Second}}
	var now time.Duration
	add := func(p history.Process, typ history.Type, f, node, value string) {
		h.Ops.Append(history.Upgrade(history.Op{Index: int64(h.Ops.Len()), Time: now, Process: p,
			Type: typ, F: f, Node: node, Value: json.RawMessage(value)}))
	}
	add(history.Observer, history.Info, "status", "n1", `{"role":"leader"}`)
	for ; now < killedAt+time.Minute; now += time.Second / 4 {
		if now == killedAt {
			add(history.Nemesis, history.Invoke, "kill", "", `{"step":1,"action":"inject"}`)
			add(history.Observer, history.Info, "exit", "n1", `{"code":137,"asked":true}`)
			add(history.Nemesis, history.Info, "kill", "", `{"step":1,"action":"inject","nodes":["n1"],
				"outcome":"installed","majority":true,"effects":{"n1":{"process":"killed"}}}`)
		}
		for _, node := range h.Header.Nodes {
			outcome := history.Fail
			if node == "n1" && now < killedAt {
				outcome = history.Ok
			}
			add(0, history.Invoke, "write", node, "1")
			add(0, outcome, "write", node, "1")
		}
	}
	return h
}

func TestUnsetKeysThatMayExplainAnOutage(t *testing.T) {
	const early, late = 2 * time.Second, 30 * time.Second
	keys := regexp.MustCompile(`repeat_if|failover|election_timeout`)
	for _, c := range []struct {
		file     string
		killedAt time.Duration
		want     string
	}{
		{"", early, ""},
		{"name: a", early, "failover election_timeout"},
		{"name: a", late, "election_timeout"},
		{"{election_timeout: 10s, failover: majority}", early, ""},
		{"{election_timeout: 10s, init: [{path: /unseal}]}", late, "repeat_if"},
		{"{election_timeout: 10s, init: [{repeat_if: []}]}", late, ""},
	} {
		h, cfg := lostPrimary(c.killedAt), config.Default()
		cfg.SystemSpec = c.file
		h.Header.Config, _ = json.Marshal(cfg)
		v := check.Judge(t.Context(), &check.Input{History: h, Promises: check.PromisesOf(h)},
			[]check.Checker{check.Availability{}})
		advice := strings.Join(explainByUnsetKeys(t.Context(), h, v), " ")
		if got := strings.Join(keys.FindAllString(advice, -1), " "); got != c.want {
			t.Errorf("%+v: got %q for %q", c, advice, v.Reason)
		}
	}
}

func TestMistakesOfAClientThatMayExplainAWrongResponse(t *testing.T) {
	topics := regexp.MustCompile(`"fail"|retries|"more"`)
	for _, c := range []struct{ file, checker, class, want string }{
		{"name: a", "linearizability", "aborted read", `"fail"`},
		{"name: a", "counter", "applied twice", "retries"},
		{"operations: {range: {path: /}}", "set", "lost write", `"more"`},
		{"operations: {range: {path: /, more: x}}", "set", "lost write", ""},
		{"operations: {range: {path: /}}", "linearizability", "lost write", ""},
		{"", "linearizability", "aborted read", ""},
	} {
		h, cfg := &history.History{}, config.Default()
		cfg.SystemSpec = c.file
		h.Header.Config, _ = json.Marshal(cfg)
		v := &check.Verdict{Results: []check.Result{
			{Checker: c.checker, Validity: check.Invalid, Findings: []check.Finding{{Class: c.class}}}}}
		advice := strings.Join(explainByUnsetKeys(t.Context(), h, v), " ")
		if got := topics.FindString(advice); got != c.want {
			t.Errorf("%+v: got %q", c, advice)
		}
	}
}
