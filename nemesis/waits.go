package nemesis

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/timing"
)

// Activity describes what the nemesis is waiting for, as text that completes the sentence "the run
// is …". planned is true if the nemesis waits only for the planned time of its next action, and not
// for the cluster. Only the goroutine that calls Next may call Activity.
func (n *Nemesis) Activity() (text string, planned bool) {
	if text := n.env.waits.latest(); text != "" {
		return text, false
	}
	a := &n.agenda
	if s := a.blocked.step; s != nil {
		return timing.Waiting(a.blocked.limit, a.blocked.condition+" before "+n.action(s)), false
	}
	if s := a.upcoming; s != nil {
		return timing.Waiting(a.timeOf(s)-a.lastAction, "the planned time of "+n.action(s)), true
	}
	return timing.Working, true
}

// warnAboutSetup tells the author of a system file about a problem that some keys may explain,
// unless a crash is the likelier cause.
func (n *Nemesis) warnAboutSetup(problem, keys string) {
	if capability.Of(n.env.System).Described && !n.env.sawCrash.Load() {
		n.log.Warn(problem + "; " + timing.CheckKeys(keys))
	}
}

// action describes the next action of s, such as "healing kill on n1".
func (n *Nemesis) action(s *stepState) string {
	if s.injects() {
		return "injecting " + n.describe(s.step.ID)
	}
	return "healing " + n.describe(s.step.ID)
}

// describe names the fault of a step and its nodes, or its target until the nodes are known.
func (n *Nemesis) describe(step int) string {
	n.mu.Lock()
	defer n.mu.Unlock()
	t := n.tasks[step]
	where := string(t.step.Target)
	if len(t.effect.Nodes) > 0 {
		where = strings.Trim(fmt.Sprint(t.effect.Nodes), "[]")
	}
	return t.step.Fault + " on " + where
}

// waitList describes what running injections and heals are waiting for, for [Nemesis.Activity]. Its
// methods may be called concurrently.
type waitList struct {
	mu    sync.Mutex
	texts []*string // in the order in which the waits began
}

// begin is like [context.WithTimeout], and also lists the wait until the cancel function is called.
// what names the thing that is awaited.
func (l *waitList) begin(
	ctx context.Context, limit time.Duration, what string,
) (context.Context, context.CancelFunc) {
	if deadline, ok := ctx.Deadline(); ok {
		limit = min(limit, time.Until(deadline))
	}
	text := timing.Waiting(limit, what)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.texts = append(l.texts, &text)
	ctx, cancel := context.WithTimeout(ctx, limit)
	return ctx, func() {
		cancel()
		l.mu.Lock()
		defer l.mu.Unlock()
		l.texts = slices.DeleteFunc(l.texts, func(t *string) bool { return t == &text })
	}
}

// latest describes the wait that began last, which is the most specific; "" if there is none.
func (l *waitList) latest() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.texts) == 0 {
		return ""
	}
	return *l.texts[len(l.texts)-1]
}

// electionTime returns how long the store may take to elect a leader if the first attempt fails; 0
// if it declares no election timeout.
func (e *Env) electionTime() time.Duration { return 2 * capability.Of(e.System).ElectionTimeout }

// scaleTimeout extends limit for a slow cluster, by at most the cluster's startup time. It is for
// timeouts that already grow with the store's election timeout.
func (e *Env) scaleTimeout(limit time.Duration) time.Duration {
	return timing.Pace(e.Pace).Allow(limit)
}
