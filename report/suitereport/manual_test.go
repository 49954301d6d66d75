package suitereport

import (
	"reflect"
	"testing"

	"github.com/raftcheck/raftcheck/internal/testkit/manualtest"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/triage/night"
)

const manualPage = "../../docs/reference/REPORT_JSON.md"

func TestManualListsTheFieldsOfARun(t *testing.T) {
	manualtest.Read(t, manualPage, "JSON reports", "What a run tested").
		CheckJSON(t, reflect.TypeFor[runreport.Report](), "run.attached")
}

func TestManualListsTheFieldsOfASuite(t *testing.T) {
	type document struct {
		Suite
		Failures []failureJSON   `json:"failures"`
		Requests []night.Request `json:"requests"`
	}
	manualtest.Read(t, manualPage,
		"Nights in suite.json", "Runs in suite.json", "Failures in suite.json",
		"Controls in suite.json", "Coverage",
	).CheckJSON(t, reflect.TypeFor[document](),
		"phases", "runs.tested", "runs.notices", "runs.builds", "runs.problems", "nights.groups.builds")
}
