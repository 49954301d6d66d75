package raftchecktest

import "time"

// Verdict is the result of checking a whole run or one promise. A promise is a property that the
// store guarantees, such as linearizability.
type Verdict string

const (
	// Valid means that the promise was tested and kept.
	Valid Verdict = "valid"
	// Invalid means that the promise was broken, and there is proof.
	Invalid Verdict = "invalid"
	// Unknown means that the check was inconclusive.
	Unknown Verdict = "unknown"
	// NotObservable means that the system does not expose the data needed to check the promise.
	NotObservable Verdict = "not observable"
)

// schema is the latest version of report.json that a [Report] can hold.
const schema = 2

// Report is the result of a run, read from report.json. docs/reference/REPORT_JSON.md describes the
// whole file.
type Report struct {
	Schema  int     `json:"schema"`
	Verdict Verdict `json:"verdict"`
	// Why gives the reasons for the verdict, and Failure describes a failure of raftcheck itself.
	Why         string  `json:"why"`
	Failure     string  `json:"failure"`
	Interrupted bool    `json:"interrupted"`
	Run         RunInfo `json:"run"`
	// Headline names the first failure of an invalid run, and says what was observed.
	Headline string `json:"headline"`
	// Properties has a row for each promise.
	Properties []Property `json:"properties"`
	// Missing lists what the run was meant to test but did not.
	Missing []string `json:"missing"`
	Figures Figures  `json:"figures"`
	Faults  []Fault  `json:"faults"`
}

// RunInfo describes the settings and the location of a run.
type RunInfo struct {
	ID       string   `json:"id"`
	System   string   `json:"system"`
	Workload string   `json:"workload"`
	Faults   []string `json:"faults"`
	Nodes    []string `json:"nodes"`
	Seed     uint64   `json:"seed"`
	// Replay is the command that runs the saved plan again, Repeat the command that generates the
	// same plan without the saved run, and Recheck the command that checks the same history again.
	Replay  string `json:"replay"`
	Repeat  string `json:"repeat"`
	Recheck string `json:"recheck"`
	// Dir is the run directory, with the HTML report, the history and the logs of the nodes.
	Dir string `json:"dir"`
}

// Property is a promise, and whether it was kept.
type Property struct {
	Checker  string    `json:"checker"`
	Property string    `json:"property"`
	Verdict  Verdict   `json:"verdict"`
	Summary  string    `json:"summary"`
	Reason   string    `json:"reason"`
	Findings []Finding `json:"findings"`
}

// Finding is one observation that supports the verdict on a promise, usually a violation.
type Finding struct {
	Class string `json:"class"`
	Key   string `json:"key"`
	Node  string `json:"node"`
	Text  string `json:"text"`
	// Ops has the history indexes of the operations that prove the finding.
	Ops  []int64       `json:"ops"`
	Time time.Duration `json:"time_ns"`
}

// Figures holds the metrics of a run.
type Figures struct {
	Duration time.Duration `json:"duration_ns"`
	Total    Count         `json:"total"`
	// Rate is the number of successful operations per second.
	Rate          float64 `json:"ok_per_s"`
	LeaderChanges int     `json:"leader_changes"`
}

// Count has the number of operations by outcome, and the latencies of the successful operations.
type Count struct {
	Ok   int           `json:"ok"`
	Fail int           `json:"fail"`
	Info int           `json:"info"`
	P50  time.Duration `json:"p50_ns"`
	P99  time.Duration `json:"p99_ns"`
	Max  time.Duration `json:"max_ns"`
}

// Fault is one injected fault.
type Fault struct {
	Fault   string        `json:"fault"`
	Nodes   []string      `json:"nodes"`
	Outcome string        `json:"outcome"`
	From    time.Duration `json:"from_ns"`
	To      time.Duration `json:"to_ns"`
}
