package survey

import (
	"context"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

const (
	// In one window, a read is repeated readRounds times, readPause apart. That spans a second, and so
	// reveals fields that hold a time in seconds.
	readRounds, readPause = 10, 120 * time.Millisecond
	// The state is at rest if it is the same in the last restWindows windows.
	restWindows = 3
	// longestLifetime is the longest duration in a draft. The objects that are left after the writes
	// may happen to have shorter ones, so it is also the least that is proposed for settle.
	longestLifetime = 5 * time.Second
	// A watch lasts shortWatch, or longWatch if a value has changed. It goes on until maxWatch while
	// the state is not at rest.
	shortWatch, longWatch, maxWatch = 7 * time.Second, 15 * time.Second, 30 * time.Second
)

// window has the responses of the leader during a second or more, by the index of the read.
type window struct {
	responses [][]api.Response
	end       time.Duration // since the watch began
}

func responsesDuring(windows []window, read int) (all []api.Response) {
	for _, w := range windows {
		all = append(all, w.responses[read]...)
	}
	return all
}

// watch repeats the reads on the leader. It adds rules for what keeps changing, and sets s.Settle
// if anything else changes and then comes to rest.
func (s *surveyor) watch(ctx context.Context, reads []api.Request) {
	var windows []window
	for began := time.Now(); ctx.Err() == nil; {
		w := window{responses: s.repeat(ctx, reads), end: time.Since(began)}
		if windows = append(windows, w); len(windows) < restWindows || w.end < shortWatch {
			continue
		}
		last := windows[len(windows)-restWindows:]
		rules, hasNewField := s.steadyRules(reads, last)
		varying, settle := varyingReads(reads, rules, last), s.settleAfter(reads, rules, windows)
		if len(varying) > 0 && w.end >= maxWatch {
			s.giveUp(varying, reads, last)
			return
		}
		if len(varying) == 0 && (w.end >= longWatch || !hasNewField && settle == 0) {
			s.Settle = settle
			for name, r := range rules {
				s.rows[name].Rules = r
			}
			return
		}
	}
}

// giveUp marks the reads that vary. Such a read may itself change the state, and rules for the
// other reads would hide those changes. So no field that changes in the windows stays ignored.
func (s *surveyor) giveUp(varying []string, reads []api.Request, windows []window) {
	for i, read := range reads {
		row, changed := s.rows[read.Name], s.learn(api.Rules{}, responsesDuring(windows, i)).Ignore
		row.Varies = slices.Contains(varying, read.Name)
		row.Rules.Ignore = slices.DeleteFunc(row.Rules.Ignore,
			func(p api.Path) bool { return slices.Contains(changed, p) })
	}
}

// repeat returns the responses of one window.
func (s *surveyor) repeat(ctx context.Context, reads []api.Request) [][]api.Response {
	responses := make([][]api.Response, len(reads))
	for range readRounds {
		wait.Sleep(ctx, readPause)
		for i, read := range reads {
			if r, ok := s.ask(ctx, read, s.nodes[0]); ok {
				responses[i] = append(responses[i], r)
			}
		}
	}
	return responses
}

// steadyRules returns the rules for each kind of read, with those that the windows add. A field
// must change in every window: one that changes only once may be part of an object that expired.
func (s *surveyor) steadyRules(
	reads []api.Request, windows []window,
) (all map[string]api.Rules, hasNewField bool) {
	all = map[string]api.Rules{}
	for _, row := range s.Reads {
		all[row.Name] = row.Rules
	}
	for i, read := range reads {
		more := s.learn(all[read.Name], responsesDuring(windows, i))
		for _, w := range windows {
			changed := s.learn(all[read.Name], w.responses[i]).Ignore
			more.Ignore = slices.DeleteFunc(more.Ignore,
				func(p api.Path) bool { return !slices.Contains(changed, p) })
		}
		all[read.Name] = all[read.Name].With(more)
		hasNewField = hasNewField || len(more.Ignore) > 0
	}
	return all, hasNewField
}

// varyingReads returns the names of the reads that change during the windows, despite the rules.
func varyingReads(
	reads []api.Request, rules map[string]api.Rules, windows []window,
) (names []string) {
	for i, read := range reads {
		if !agree(rules[read.Name], responsesDuring(windows, i)) {
			names = append(names, read.Name)
		}
	}
	return names
}

// settleAfter returns a time after the writes that includes the last change in the windows, or 0 if
// nothing has changed.
func (s *surveyor) settleAfter(
	reads []api.Request, rules map[string]api.Rules, windows []window,
) time.Duration {
	for i, w := range slices.Backward(windows) {
		// The window after w has only the final state, or the loop would have ended.
		if len(varyingReads(reads, rules, windows[i:min(i+2, len(windows))])) > 0 {
			lastChange := s.generator.Settle + w.end
			return max(lastChange, longestLifetime).Round(time.Second) + time.Second
		}
	}
	return 0
}
