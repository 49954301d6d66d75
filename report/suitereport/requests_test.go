package suitereport

import (
	"bytes"
	"encoding/json"
	"io"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

// mergedNight returns a night of two shards, whose runs have accepted so many of 50 writes. It has
// been through suite.json.
func mergedNight(t *testing.T, last *Suite, accepted [2]int) *Suite {
	t.Helper()
	var shards []*Suite
	for i, name := range []string{"1/2", "2/2"} {
		details, _ := json.Marshal(api.Tally{Reads: []api.ReadTally{{Name: "jobs", Same: 3}},
			Writes: []api.WriteTally{{Name: "submit", Sent: 50, Accepted: accepted[i]}}})
		row := night.Run{Name: name, Group: "g", System: "store", Outcome: failure.Valid}
		Tell(&row, &runreport.Report{Verdict: check.Valid, Properties: []check.Result{
			{Checker: api.RequestsWork, Validity: check.Valid, Details: details}}})
		shard := &Suite{Schema: Schema, Results: night.Results{Shard: name, Runs: []night.Run{row}}}
		if last != nil {
			shard.Remember(last)
		}
		if got := shard.Judge(); got != failure.Valid {
			t.Errorf("shard %s is %s", name, got)
		}
		shards = append(shards, shard)
	}
	var b bytes.Buffer
	s, err := Merge(shards)
	if err == nil {
		err = s.WriteJSON(&b)
	}
	if err == nil {
		s, err = ReadSuite(&b)
	}
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestMergedShardsAddUpTheirRequests(t *testing.T) {
	green := mergedNight(t, nil, [2]int{20, 20})
	if got := mergedNight(t, green, [2]int{0, 20}).Judge(); got != failure.Valid {
		t.Errorf("one shard has evidence, but the night is %s", got)
	}
	red := mergedNight(t, mergedNight(t, green, [2]int{}), [2]int{})
	for _, write := range []func(io.Writer) error{red.WriteText, red.WriteMarkdown, red.WriteHTML} {
		var b strings.Builder
		if err := write(&b); err != nil {
			t.Fatal(err)
		}
		for _, want := range []string{"UNKNOWN", "but 40 of 100 in the last green night", "or rename it",
			"0 of 1 writes accepted; 1 of 1 reads compared; no evidence for submit"} {
			if !strings.Contains(strings.Join(strings.Fields(b.String()), " "), want) {
				t.Errorf("%q is missing in\n%s", want, b.String())
			}
		}
	}
}
