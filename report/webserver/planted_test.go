package webserver

import (
	"testing"
	"testing/fstest"
)

func TestAControlIsNotAmongTheRunsOfAStore(t *testing.T) {
	invalid := &fstest.MapFile{Data: []byte(`{"verdict":"invalid"}`)}
	s := Site{cache: &reportCache{}, Store: fstest.MapFS{
		"real/history.jsonl": {}, "real/report.json": invalid,
		"control/history.jsonl": {}, "control/report.json": invalid, "control/PLANTED.txt": {},
	}}
	runs, err := s.readRuns()
	if err != nil || len(runs) != 1 || runs[0].ID != "real" {
		t.Errorf("got %v, %v; want only the real run", runs, err)
	}
}
