package driver

import (
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// programAfterReads reads keys through c, and returns the program that has responded.
func programAfterReads(t *testing.T, c *programConn, keys ...string) *clientProcess {
	t.Helper()
	for _, key := range keys {
		if _, err := c.system.programClient(c).Get(t.Context(), key); c.proc == nil {
			t.Fatalf("the program has ended at a read of %q: %v", key, err)
		}
	}
	t.Cleanup(c.proc.stop)
	return c.proc
}

// systemWithSpare returns a system whose only client has read keys on n1 and has closed, and the
// program of that client.
func systemWithSpare(t *testing.T, keys ...string) (*System, *clientProcess) {
	t.Helper()
	s, _ := programConnOf(t)
	s.spec.ElectionTimeout = time.Hour
	c := s.newProgramConn(sut.Node{ID: "n1"})
	defer c.Close()
	return s, programAfterReads(t, c, keys...)
}

func TestTheNextClientGetsAProgramThatWasOnlyRefused(t *testing.T) {
	for _, c := range []struct {
		name   string
		keys   []string
		next   sut.NodeID
		reused bool
	}{
		{"refused", []string{"busy", "busy"}, "n1", true},
		{"refused by another node", []string{"busy"}, "n2", false},
		{"served earlier", []string{"there", "busy"}, "n1", false},
		{"told that a key is absent", []string{"gone"}, "n1", false},
		{"unknown outcome", []string{"unsure"}, "n1", false},
	} {
		s, first := systemWithSpare(t, c.keys...)
		next := programAfterReads(t, s.newProgramConn(sut.Node{ID: c.next}), "there")
		if reused := next == first; reused != c.reused {
			t.Errorf("%s: the program is reused: %v, want %v", c.name, reused, c.reused)
		}
	}
}

func TestASpareProgramThatStaysRefusedIsReplaced(t *testing.T) {
	s, spare := systemWithSpare(t, "busy")
	c := s.newProgramConn(sut.Node{ID: "n1"})
	if programAfterReads(t, c, "busy") != spare {
		t.Fatal("the spare program was not taken")
	}
	spare.startedAt = spare.startedAt.Add(-2 * s.ElectionTimeout())
	if programAfterReads(t, c, "busy") == spare {
		t.Error("the spare program is still in use after two election timeouts")
	}
}

func TestASpareProgramThatHasExitedGetsNoRequest(t *testing.T) {
	s, spare := systemWithSpare(t, "busy")
	spare.stop()
	if v, err := dial(t, s, sut.Node{ID: "n1"}).Get(t.Context(), "there"); v.Data != "17" {
		t.Errorf("got %v, %v, want 17", v, err)
	}
}

func TestAdministrativeRequestsHaveTheirOwnPrograms(t *testing.T) {
	s, spare := systemWithSpare(t, "busy")
	err := s.callProgramOnce(t.Context(), sut.Node{ID: "n1"}, request{Key: "busy"})
	if !hasCode(err, codeUnavailable) || spare.lastID != 1 || len(s.spares["n1"]) != 1 {
		t.Errorf("got %v, %d requests to the spare and %d spares; want a refusal, 1 and 1",
			err, spare.lastID, len(s.spares["n1"]))
	}
}
