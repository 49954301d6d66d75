package doctor

import (
	"errors"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/run"
)

func TestDoctorAdvisesOnResponses(t *testing.T) {
	for _, c := range []struct{ response, rule, err, want string }{
		{response: "-1 I'm not the leader",
			want: `{status: [-1], when: '{{hasPrefix .Body "I''m not the leader"}}', is: fail}`},
		{response: "503 no leader", want: "request never has an effect"},
		{response: "503 no leader", rule: "store.yaml:3"},
		{response: "503 not leader: leadership lost"},
		{response: "504 no leader"},
		{err: `malformed HTTP status code "number"`, want: "resp:"},
		{err: "connection refused"},
	} {
		check := newSystemCheck(run.Spec{})
		check.observe(exchange.Exchange{Operation: "put", Meaning: "unknown", Answer: c.response,
			Rule: c.rule, Err: errors.New(c.err)})
		if got := check.advice; !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
