package raftkv

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
)

func TestOptionsBecomeFlagsBeforeThoseOfTheUser(t *testing.T) {
	s, err := New(map[string]string{"lease_reads": "true", "snapshot_entries": "7", "args": "--x"})
	if err != nil {
		t.Fatal(err)
	}
	got := strings.Join(s.Command(sut.Node{}, nil).Args, " ")
	want := "--lease-reads --max-drift-ppm=50000 --snapshot-entries=7 --x"
	if !strings.HasSuffix(got, want) {
		t.Errorf("got %q, want it to end with %q", got, want)
	}
	if !slices.Contains(s.Without(), "clock-rate") || s.Quick()["snapshot_entries"] != "7" {
		t.Errorf("Without() = %v, Quick() = %v", s.Without(), s.Quick())
	}
	for _, name := range []string{"timeouts", "lease_reads", "keep_tail", "other"} {
		if _, err := New(map[string]string{name: "x"}); err == nil {
			t.Errorf("%s=x is accepted", name)
		}
	}
}

func TestFurtherFlagsOfTheNodeComeLastAndWin(t *testing.T) {
	s, err := New(map[string]string{"args": "--snapshot-entries 9 --lease-reads"})
	if err != nil {
		t.Fatal(err)
	}
	command := s.Command(sut.Node{ID: "n1"}, nil)
	args := command.Args
	want := []string{"--snapshot-entries", "9", "--lease-reads"}
	if !slices.Equal(args[len(args)-3:], want) {
		t.Errorf("started with %v", args)
	}
	// Nodes of earlier releases reject unknown flags.
	if command.Env["RAFTNODE_SEGMENT_BYTES"] == "" || strings.Contains(fmt.Sprint(args), "segment") {
		t.Errorf("the segment size is set by %v and %v", command.Env, args)
	}
	if command.Env["RAFTCHECK_TRACE_PADDING"] != "count" {
		t.Errorf("%v does not ask for the short form of the trace", command.Env)
	}
}

func TestJoiningNodeKnowsAllNodesButDoesNotVote(t *testing.T) {
	node := func(id sut.NodeID, last byte) sut.Node {
		return sut.Node{ID: id, Addr: netip.AddrFrom4([4]byte{10, 0, 0, last})}
	}
	all := []sut.Node{node("n1", 1), node("n2", 2), node("n3", 3), node("n4", 4)}
	s, err := New(map[string]string{"args": "--x"})
	if err != nil {
		t.Fatal(err)
	}
	j := s.Joining(all[2], all[:2], all)
	want := slices.Insert(s.Command(all[2], all).Args, 3, "--voters=n1,n2")
	if !slices.Equal(j.Args, want) {
		t.Errorf("got %q, want %q", j.Args, want)
	}
	if j.AddFirst || j.Wipe {
		t.Errorf("got %+v: it has to run first, and to keep its disk", j)
	}
}

func TestTheQuickOptionsShortenTheTimeouts(t *testing.T) {
	quick, err := New(Default().Quick())
	if err != nil {
		t.Fatal(err)
	}
	const short = "--heartbeat=10ms --election-timeout=50ms"
	for s, want := range map[*System]bool{new(Default()): false, &quick: true} {
		args := strings.Join(s.Command(sut.Node{}, nil).Args, " ")
		if strings.Contains(args, short) != want {
			t.Errorf("got %s, want short timeouts: %v", args, want)
		}
	}
}

func TestUsersNeedNeitherAProgramNorAFile(t *testing.T) {
	c := capability.Of(Default())
	if c.Builder == nil || c.Source() != (sut.Source{}) {
		t.Errorf("got the builder %v and the source %+v, want only a builder", c.Builder, c.Source())
	}
	keys := c.KeysForWorkload("lease", []sut.Ability{sut.AbleLease})
	if c.Described || keys != "" {
		t.Errorf("users are told to edit the file: Described is %v, and the keys are %q", c.Described,
			keys)
	}
}
