package linearizability

import (
	"fmt"
	"strconv"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/class"
	"github.com/raftcheck/raftcheck/linearizability/register"
)

// contradiction returns a sentence that states the contradiction: the state, and the step that
// contradicts it.
func (s *explainer) contradiction(k *keyOps, p *provenCore, v classification) string {
	x := &k.ops[p.step]
	value := k.text(x.A)
	now := s.calls[x.ID].To
	alone := timeFormatter(now, now)
	switch {
	case v.class == class.SpuriousCASFailure:
		return fmt.Sprintf("%s was there all the time, yet %s.", capitalize(value),
			s.action(k, x, alone))
	case v.failed >= 0:
		failed := &s.calls[k.failed[v.failed].ID]
		begin := s.h.Served(failed)
		return fmt.Sprintf("The %s by process %v had failed, yet %s.",
			k.change(&k.failed[v.failed], begin.F), begin.Process, s.action(k, x, alone))
	case v.class == class.PhantomValue:
		return fmt.Sprintf("Nobody had begun to write %s when %s.", value, s.action(k, x, alone))
	case v.by < 0:
		return fmt.Sprintf("No order explains these operations from the moment when %s.",
			s.action(k, x, alone))
	}
	by := &k.ops[v.by]
	then := s.calls[by.ID].To
	at := timeFormatter(then, now)
	if by.Ret >= x.Call && by.Kind == register.Read {
		return fmt.Sprintf("%s while another read found %s; one of the two values had been replaced.",
			capitalize(s.action(k, x, alone)), k.text(by.A))
	}
	if by.Ret >= x.Call {
		return fmt.Sprintf("Only one cas from %s can have succeeded; one did at %s, the other at %s.",
			value, at(then), at(now))
	}
	if s.h.Invocation(&s.calls[by.ID]).Process == history.Initial {
		return fmt.Sprintf("%s was there from the start, yet %s.", capitalize(k.text(by.B)),
			s.action(k, x, alone))
	}
	what := fmt.Sprintf("%s had replaced %s", capitalize(k.text(by.B)), value)
	switch {
	case !by.Mutates():
		what = fmt.Sprintf("Process %v had already read %s", s.h.Invocation(&s.calls[by.ID]).Process,
			k.text(by.A))
	case by.B == register.Absent:
		what = "The key had been deleted"
	case x.A == register.Absent:
		what = capitalize(k.text(by.B)) + " had been written"
	}
	return fmt.Sprintf("%s at %s, yet %s.", what, at(then), s.action(k, x, at))
}

// action returns a clause that says what an operation did and when it was answered.
func (s *explainer) action(k *keyOps, o *register.Op, at func(time.Duration) string) string {
	c := &s.calls[o.ID]
	begin := s.h.Served(c)
	when := " at " + at(c.To)
	switch {
	case o.Kind == register.CAS:
		return fmt.Sprintf("the cas from %s succeeded%s", k.text(o.A), when)
	case o.Kind == register.Miss || o.Kind == register.Impossible:
		return fmt.Sprintf("the cas from %s failed%s", k.text(o.A), when)
	case begin.F == "cas":
		return fmt.Sprintf("the cas by process %v found %s%s", begin.Process, k.text(o.A), when)
	}
	return fmt.Sprintf("process %v read %s%s", begin.Process, k.text(o.A), when)
}

// timeFormatter returns a function that formats times in seconds, with enough decimals to tell a
// and b apart.
func timeFormatter(a, b time.Duration) func(time.Duration) string {
	decimals := 2
	for unit := 10 * time.Millisecond; a != b && max(a-b, b-a) < unit && decimals < 6; unit /= 10 {
		decimals++
	}
	return func(d time.Duration) string {
		return strconv.FormatFloat(d.Seconds(), 'f', decimals, 64) + " s"
	}
}
