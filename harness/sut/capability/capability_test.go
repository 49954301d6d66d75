package capability_test

import (
	"reflect"
	"testing"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/systems/described"
)

func TestASystemWithoutOptionalInterfacesHasTheZeroSet(t *testing.T) {
	for _, s := range []sut.System{nil, struct{ sut.System }{}} {
		c := capability.Of(s)
		if !reflect.ValueOf(c).IsZero() || c.Lacks("cas") || c.Source() != (sut.Source{}) ||
			c.Variants() != nil || c.KeysFor(sut.FeatureTrace)+c.KeysForWorkload("set", nil) != "" {
			t.Errorf("%T: got %+v, want nothing", s, c)
		}
	}
}

func TestAFileHasOnlyTheFeaturesThatItDescribes(t *testing.T) {
	for text, want := range map[string][3]bool{
		"program: {command: [c]}":                                      {},
		"program: {command: [c], transfer: true}":                      {true, false, false},
		"program: {command: [c]}\nmembers: {functions: [add, remove]}": {false, true, false},
	} {
		s, err := described.New(sut.Ref{Name: "s.yaml", Spec: "name: s\n" + text})
		if err != nil {
			t.Fatal(err)
		}
		c := capability.Of(s)
		got := [3]bool{c.Transferring != nil, c.Membership != nil, c.Learning != nil}
		if got != want {
			t.Errorf("%s: transfers, members and learners: got %v, want %v", text, got, want)
		}
	}
}
