package harness

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// votersInterval is the time between two requests for the voters. It is longer than
// [watchInterval], since a store may answer through its log, and must still become idle.
const votersInterval = time.Second

// watchVoters records the voters of a group whenever its leader lists other ones, until ctx is
// done. A store may change them by itself, and then needs another quorum than the nemesis assumes.
func (w *watcher) watchVoters(ctx context.Context, group string) {
	var last []string
	var confirmedAt time.Duration // when the latest request that returned last was sent
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(votersInterval):
		}
		leader, _ := w.latestLeader(group)
		askedAt, from := w.now(), replica{leader, group}
		if leader == "" {
			continue
		}
		voters, err := w.listVoters(ctx, from)
		if errors.Is(err, errors.ErrUnsupported) {
			return
		}
		if err != nil || len(voters) == 0 {
			continue
		}
		if !slices.Equal(voters, last) {
			w.send(ctx, from.observation(w.now(), history.Voters,
				map[string]any{"members": voters, "since_ns": confirmedAt}))
		}
		last, confirmedAt = voters, askedAt
	}
}

// listVoters asks a leader for the voters, and returns them in sorted order. The leader of one of
// several groups has them in its status.
func (w *watcher) listVoters(ctx context.Context, leader replica) (voters []string, _ error) {
	if leader.group == "" {
		return fetchVoters(ctx, w.clients, string(leader.node))
	}
	st, err := w.poll(ctx, leader)
	for _, id := range reportedMembers(map[sut.NodeID]sut.Status{leader.node: st}) {
		voters = append(voters, string(id))
	}
	return voters, err
}
