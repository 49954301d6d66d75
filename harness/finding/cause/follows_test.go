package cause

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestLinksNeedEvidence(t *testing.T) {
	// where is a node, optionally followed by a key.
	seen := func(class string, second time.Duration, where string) []Sighting {
		at, names := second*time.Second, strings.Fields(where)
		return []Sighting{{Class: class, From: at, To: at, Nodes: names[:1], Keys: names[1:]}}
	}
	type failures = [][]Sighting
	died, differ := seen("node died", 5, "n1"), seen("replicas differ", 5, "n1")
	lost, unsaved := seen("lost update", 5, "n1 k1"), seen("acknowledged before it was saved", 1, "n1")
	for name, c := range map[string]struct {
		failures failures
		want     []int
	}{
		"an outage after a crash":    {failures{died, seen("stuck", 6, "n1")}, []int{-1, 0}},
		"an outage before it":        {failures{died, seen("stuck", 4, "n1")}, []int{-1, -1}},
		"an outage much later":       {failures{died, seen("stuck", 20, "n1")}, []int{-1, -1}},
		"an outage of another node":  {failures{died, seen("stuck", 6, "n2")}, []int{-1, -1}},
		"an outage without a time":   {failures{died, nil}, []int{-1, -1}},
		"an abort":                   {failures{seen("assertion failed", 5, "n1"), died}, []int{-1, 0}},
		"a crash after an alarm":     {failures{died, seen("logged checksum", 5, "n1")}, []int{-1, -1}},
		"two crashes":                {failures{died, died}, []int{-1, -1}},
		"a stale read after a crash": {failures{died, seen("stale read", 6, "n1")}, []int{-1, -1}},
		"a read of a wrong replica":  {failures{differ, seen("stale read", 20, "n1")}, []int{-1, 0}},
		"stale reads began earlier": {failures{differ,
			append(seen("stale read", 1, "n1"), seen("stale read", 6, "n1")...)}, []int{-1, -1}},
		"a read of the lost key": {failures{lost, seen("stale read", 9, "n2 k1")}, []int{-1, 0}},
		"a read of another key":  {failures{lost, seen("stale read", 6, "n1 k2")}, []int{-1, -1}},
		"garbage between a write and its loss": {failures{{{Class: "lost update", From: time.Second,
			To: 5 * time.Second, Nodes: []string{"n1"}, Keys: []string{"k1"}}},
			seen("phantom", 1, "n1 k2")},
			[]int{-1, -1}},
		"two keys at once": {failures{lost, seen("stale read", 5, "n1 k2")}, []int{-1, 0}},
		"a stale read loses nothing": {
			failures{seen("stale read", 5, "n1 k1"), seen("lost write", 5, "n1 k1")}, []int{1, -1}},
		"either may be the cause":    {failures{lost, seen("phantom", 5, "n1 k1")}, []int{-1, 0}},
		"a rule, with an intact log": {failures{unsaved, lost}, []int{-1, -1}},
		"a rule, with a damaged log": {failures{unsaved, seen("committed entry missing", 5, "n2"), lost},
			[]int{-1, 0, 1}},
	} {
		if got := Links(c.failures); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestASurvivedPanicNamesNoLaterExit(t *testing.T) {
	panicked := Finding{Class: "node panicked", Time: time.Second, Log: &LogQuote{Line: "no vote"}}
	for _, c := range []struct {
		code  int
		after time.Duration
		want  string
	}{{7, time.Second, "exit code 7: bad log"}, {7, 0, "no vote"}, {101, time.Second, "no vote"}} {
		died := Finding{Class: "node died", Time: panicked.Time + c.after,
			Exit: &Exit{Code: c.code, Lines: []string{"no vote", "bad log"}}}
		if got := Messages([]Finding{panicked, died}, nil)[1].Pattern; got != c.want {
			t.Errorf("exit code %d after %v: got %q, want %q", c.code, c.after, got, c.want)
		}
	}
}
