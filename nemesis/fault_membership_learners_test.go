package nemesis

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// restarting is a system whose nodes start as members with an empty disk, as in etcd.
type restarting struct{ *fake.Store }

func (restarting) Joining(sut.Node, []sut.Node, []sut.Node) sut.Joining {
	return sut.Joining{AddFirst: true, Wipe: true}
}

// recordingAdmin records the members that nodes are asked for.
type recordingAdmin struct {
	Admin
	asked *[]string
}

func (a recordingAdmin) SetMembers(
	ctx context.Context, via sut.NodeID, want []sut.NodeID,
) error {
	return a.ChangeMembers(ctx, via, want, nil)
}

func (a recordingAdmin) ChangeMembers(
	ctx context.Context, via sut.NodeID, voters, learners []sut.NodeID,
) error {
	*a.asked = append(*a.asked, fmt.Sprintf("%v learning %v", voters, learners))
	return a.Admin.SetMembers(ctx, via, voters)
}

// withJoiningNode returns a cluster of n members in which joining nodes start as members, with one
// joining node, and the requests for changes that will follow.
func withJoiningNode(t *testing.T, n int) (env *Env, come []sut.NodeID, asked *[]string) {
	t.Helper()
	env, asked = up(t, n), new([]string)
	env.System = restarting{env.System.(*fake.Store)}
	env.Admin = recordingAdmin{env.Admin, asked}
	come, err := env.changer().reserveSpares(1, false)
	if err != nil {
		t.Fatal(err)
	}
	return env, come, asked
}

// TestLearners checks that a learner stays one when another member leaves, and that it is promoted
// without a restart.
func TestLearners(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env, come, asked := withJoiningNode(t, 3)
		for _, change := range []func() error{
			func() error { return env.changer().makeLearner(t.Context(), come[0], true) },
			func() error { return env.changer().changeVoters(t.Context(), nil, []sut.NodeID{"n1"}) },
			func() error { return env.changer().changeVoters(t.Context(), come, nil) },
		} {
			if err := change(); err != nil {
				t.Fatal(err)
			}
		}
		want := []string{"[n1 n2 n3] learning [n4]", "[n2 n3] learning [n4]", "[n2 n3 n4] learning []"}
		if diff := cmp.Diff(want, *asked); diff != "" {
			t.Errorf("asked for (-want +got):\n%s", diff)
		}
		select {
		case x := <-env.Cluster.Exits():
			t.Errorf("the process of %s was ended", x.Node)
		default:
		}
	})
}

// listing is a system whose joining nodes get the names of the members as arguments.
type listing struct {
	*fake.Store
	addFirst bool
}

func (s listing) Joining(_ sut.Node, members, _ []sut.Node) sut.Joining {
	how := sut.Joining{AddFirst: s.addFirst}
	for _, n := range members {
		how.Args = append(how.Args, string(n.ID))
	}
	return how
}

func TestANodeThatIsAddedFirstIsToldOfLearners(t *testing.T) {
	for addFirst, want := range map[bool][]string{true: {"n3", "n1"}, false: {"n3"}} {
		synctest.Test(t, func(t *testing.T) {
			env := up(t, 3)
			env.System = listing{env.System.(*fake.Store), addFirst}
			env.members().setLearner("n1", true)
			env.members().setLearner("n2", true)
			if got := env.changer().joinConfig("n2", []sut.NodeID{"n3"}).Args; !slices.Equal(got, want) {
				t.Errorf("with AddFirst %v, n2 is told of %v, want %v", addFirst, got, want)
			}
		})
	}
}

// bootingAdmin is an Admin for which a node responds only from a certain time on.
type bootingAdmin struct {
	Admin
	node  sut.NodeID
	until time.Time
}

func (a bootingAdmin) Status(ctx context.Context, id sut.NodeID) (sut.Status, error) {
	if id == a.node && time.Now().Before(a.until) {
		return sut.Status{}, errors.New("connection refused")
	}
	return a.Admin.Status(ctx, id)
}

// The next change must not outdate the list of members with which the joining node starts.
func TestAChangeLastsUntilANodeThatIsAddedFirstResponds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env, come, _ := withJoiningNode(t, 3)
		booted := time.Now().Add(5 * time.Second)
		env.Admin = bootingAdmin{env.Admin, come[0], booted}
		if err := env.changer().changeVoters(t.Context(), come, nil); err != nil {
			t.Fatal(err)
		}
		if after := time.Since(booted); after < 0 || after > time.Second {
			t.Errorf("the change ended %v after the joining node responded", after)
		}
	})
}

// Overlapping faults may leave a single member. No fault requests an empty membership.
func TestTheLastMemberIsNotDemoted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		var asked []string
		env.Admin = recordingAdmin{env.Admin, &asked}
		if err := env.changer().changeVoters(t.Context(), nil, []sut.NodeID{"n1", "n2"}); err != nil {
			t.Fatal(err)
		}
		if err := env.changer().makeLearner(t.Context(), "n3", false); !Skipped(err) || len(asked) != 1 {
			t.Errorf("got %v, and the requests %v; want it skipped", err, asked)
		}
	})
}

// Where a joining node cannot start before it is a member, the old one would have to leave first.
func TestTheOnlyMemberIsNotRemoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env, come, asked := withJoiningNode(t, 1)
		if err := env.changer().changeVoters(t.Context(), come, []sut.NodeID{"n1"}); !Skipped(err) ||
			len(*asked) > 0 {
			t.Errorf("got %v, and the requests %v; want it skipped", err, *asked)
		}
	})
}

// withoutLearners is an Admin whose nodes refuse learners.
type withoutLearners struct{ Admin }

func (withoutLearners) ChangeMembers(_ context.Context, _ sut.NodeID, _, _ []sut.NodeID) error {
	return sut.Failed(errors.ErrUnsupported)
}

func TestARefusedLearnerIsNoMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env, come, _ := withJoiningNode(t, 3)
		env.Admin = withoutLearners{env.Admin}
		if err := env.changer().makeLearner(t.Context(), come[0], true); err == nil ||
			env.topology().IsMember(come[0]) {
			t.Errorf("got the error %v, and the learners %v", err, env.members().learners)
		}
	})
}

// A learner is a member: the heal of another fault neither ends its process nor leaves it dead.
func TestALearnerKeepsRunning(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env, come, _ := withJoiningNode(t, 3)
		ctx, host := t.Context(), env.Cluster.Host(come[0])
		if err := env.changer().makeLearner(ctx, come[0], true); err != nil {
			t.Fatal(err)
		}
		for after, heal := range map[string]func() error{
			"removed nodes were ended": func() error { return env.changer().killRemoved(ctx, come) },
			"a kill was healed": func() error {
				return errors.Join(host.Signal(ctx, cluster.Kill), ensureRunning(ctx, env, come[0]))
			},
		} {
			if err := heal(); err != nil {
				t.Fatal(err)
			}
			if st, err := host.State(ctx); err != nil || st != cluster.Running {
				t.Errorf("after %s, the learner is %v (error %v)", after, st, err)
			}
		}
	})
}

// singly is a system whose file has no change of several members.
type singly struct {
	*fake.Store
	sut.Described
}

func (singly) KeysFor(f sut.Feature) string {
	return map[sut.Feature]string{sut.FeatureJointChange: "members.set"}[f]
}

func TestAFileWithoutSetReplacesAMemberInTwoChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env, come, asked := withJoiningNode(t, 3)
		env.System = singly{Store: env.System.(restarting).Store}
		err := env.changer().changeVoters(t.Context(), come, []sut.NodeID{"n2"})
		want := "[[n1 n3] learning [] [n1 n3 n4] learning []]"
		if got := fmt.Sprint(*asked); err != nil || got != want {
			t.Errorf("got %s, %v, want %s", got, err, want)
		}
	})
}
