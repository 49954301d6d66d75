package doctor

import (
	"errors"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/internal/observe/exchange"
)

func TestDoctorAdvisesOnAnswers(t *testing.T) {
	for _, c := range []struct{ answer, rule, err, want string }{
		{answer: "-1 I'm not the leader",
			want: `{status: [-1], when: '{{hasPrefix .Body "I''m not the leader"}}', is: fail}`},
		{answer: "503 no leader", want: "request never has an effect"},
		{answer: "503 no leader", rule: "store.yaml:3"},
		{answer: "503 not leader: leadership lost"},
		{answer: "504 no leader"},
		{err: `malformed HTTP status code "number"`, want: "resp:"},
		{err: "connection refused"},
	} {
		trial := &SystemCheck{}
		trial.observe(exchange.Exchange{Operation: "put", Meaning: "unknown", Answer: c.answer,
			Rule: c.rule, Err: errors.New(c.err)})
		var out strings.Builder
		trial.WriteAdvice(&out)
		if got := out.String(); !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
