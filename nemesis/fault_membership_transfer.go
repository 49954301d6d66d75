package nemesis

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

// configureTransfer returns an injector that asks the leader to transfer leadership to the target.
func configureTransfer(params *paramReader) injector {
	race, _ := params.choice("race", "whether additional leadership transfers between random members "+
		"are requested at the same time", "no", "yes")
	return onMembers(func(
		ctx context.Context, env *Env, c *chooser, target []sut.NodeID,
	) (Effect, error) {
		eff, successor := Effect{Nodes: target}, target[0]
		leader, err := env.awaitLeader(ctx)
		if err != nil {
			return eff, err
		}
		if leader == successor {
			return eff, Skip("%s leads already", leader)
		}
		// A leader that gives up may never respond.
		ctx, cancel := env.withTimeout(ctx, defaultRetry.perAttempt)
		defer cancel()
		if race != "yes" {
			return eff, env.changer().transfer(ctx, leader, successor)
		}
		members := sorted(union(env.groupVoters(ctx), env.topology().Learners))
		rng := rand.New(rand.NewPCG(choose(c, "race", (*rand.Rand).Uint64), 0))
		requests := randomRacingTransfers(leader, successor, members, rng)
		return eff, env.changer().raceTransfers(ctx, requests)
	})
}

// racingTransfer is a request for a transfer: via is the node that is asked, and to is the
// successor.
type racingTransfer struct {
	via, to sut.NodeID
	delay   time.Duration // after the first request
}

const (
	// racingTransfers is the number of requests in a race, and maxRacingDelay is the time in which
	// they are sent. A transfer to a follower that has caught up takes only a few round trips.
	racingTransfers = 4
	maxRacingDelay  = 20 * time.Millisecond
)

// randomRacingTransfers returns a transfer from the leader to the successor, followed by transfers
// to any of the members, which include the leader and learners. The last request is sent to any
// member.
func randomRacingTransfers(
	leader, successor sut.NodeID, members []sut.NodeID, rng *rand.Rand,
) []racingTransfer {
	anyMember := func() sut.NodeID { return members[rng.IntN(len(members))] }
	requests := []racingTransfer{{via: leader, to: successor}}
	for len(requests) < racingTransfers {
		delay := time.Duration(rng.Int64N(int64(maxRacingDelay))) >> rng.IntN(5) // mostly short
		requests = append(requests, racingTransfer{via: leader, to: anyMember(), delay: delay})
	}
	requests[len(requests)-1].via = anyMember()
	return requests
}

// raceTransfers sends the requests concurrently. The store may refuse or abort any of them, so the
// race has taken effect if one request succeeds; otherwise the result is that of the first request.
func (mc *memberChanger) raceTransfers(ctx context.Context, requests []racingTransfer) error {
	// A transfer that was replaced may get no response.
	ctx, cancel := mc.env.withTimeout(ctx, transferTimeout)
	defer cancel()
	errs := make([]error, len(requests))
	var all sync.WaitGroup
	for i, r := range requests {
		all.Go(func() {
			wait.Sleep(ctx, r.delay)
			errs[i] = mc.transfer(ctx, r.via, r.to)
		})
	}
	all.Wait()
	if slices.Contains(errs, nil) {
		return nil
	}
	return errs[0]
}
