package suitereport

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/internal/host/cputime"
	"github.com/raftcheck/raftcheck/triage/night"
)

func TestPageShowsCPUTimeOfAllShards(t *testing.T) {
	work := timing.Phase{Name: "work", CPU: cputime.Times{cputime.Nodes: time.Second}}
	boot := timing.Phase{Name: "boot",
		CPU: cputime.Times{cputime.Agents: 2 * time.Second, cputime.Clients: 0}}
	s, err := Merge([]*Suite{{Results: night.Results{Shard: "1/2"}, Phases: []timing.Phase{work}},
		{Results: night.Results{Shard: "2/2"}, Phases: []timing.Phase{boot, work}}})
	if err != nil {
		t.Fatal(err)
	}
	var page strings.Builder
	if err := s.WriteHTML(&page); err != nil {
		t.Fatal(err)
	}
	got := regexp.MustCompile(`(<[^>]*>)+`).ReplaceAllString(page.String(), "|")
	const want = `|boot|–|50.0 %|0.0 %|–|50.0 %|
|work|50.0 %|–|–|–|50.0 %|
|total|50.0 %|50.0 %|0.0 %|–|100.0 %|`
	if !strings.Contains(got, want) {
		t.Errorf("got\n%s\nwant it to contain\n%s", got, want)
	}
}
