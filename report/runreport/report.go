package runreport

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/notice"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timeline/servicelevel"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

// Schema is the version of the format of report.json; see docs/reference/REPORT_JSON.md.
const Schema = 2

// Run describes how a run was made. Empty fields are filled from the header of the history; fields
// that are still empty are not shown.
type Run struct {
	// ID is the name of the run in the runs directory.
	ID string `json:"id"`
	// Started is the time at which the run started.
	Started time.Time `json:"started,omitzero"`
	// System, Workload, Runtime and Faults are the values of the flags with these names.
	System   string   `json:"system,omitempty"`
	Workload string   `json:"workload,omitempty"`
	Runtime  string   `json:"runtime,omitempty"`
	Faults   []string `json:"faults,omitempty"`
	// ReusedContainers says that an earlier run of the same command ran in the nodes' containers.
	ReusedContainers bool `json:"reused_containers,omitempty"`
	// Attached describes a cluster that was already running; nil if raftcheck started the nodes.
	Attached *history.Attached `json:"attached,omitempty"`
	// Image is the node image, with its ID if known.
	Image string `json:"image,omitempty"`
	// Build is the image or the executable under test, as the user specified it.
	Build string `json:"build,omitempty"`
	// Builds identifies the build that nodes began with, and the build that they were upgraded to.
	Builds []history.Build `json:"builds,omitempty"`
	// Nodes are the names of the members.
	Nodes []string `json:"nodes,omitempty"`
	// Kinds divides Nodes into kinds; it is empty if all nodes are alike.
	Kinds history.Kinds `json:"kinds,omitempty"`
	// Seed determines the workload's choices and the plan.
	Seed uint64 `json:"seed"`
	// Test identifies the settings of the run in JUnit class names. Runs with the same settings have
	// the same value.
	Test string `json:"-"`
	// TimeLimit is how long clients worked under faults.
	TimeLimit time.Duration `json:"time_limit_ns,omitempty"`
	// Rate is the requested number of operations per second; zero if there was no limit.
	Rate float64 `json:"rate_hz,omitempty"`
	// Concurrency is the number of clients.
	Concurrency int `json:"concurrency,omitempty"`
	// Versions has the versions of "raftcheck", "go", "engine" and "kernel".
	Versions map[string]string `json:"versions,omitempty"`
	// Replay is the command that runs the saved plan again on the same build. Repeat is a command
	// that generates the same plan without the saved run. Recheck checks the history again.
	Replay  string `json:"replay,omitempty"`
	Repeat  string `json:"repeat,omitempty"`
	Recheck string `json:"recheck,omitempty"`
	// Dir is the run directory.
	Dir string `json:"dir,omitempty"`
	// Plan is the fault plan generated from the seed, as it was saved.
	Plan json.RawMessage `json:"plan,omitempty"`
}

// Input has everything that a report is made from.
type Input struct {
	Run     Run
	History *history.History
	// Evidence has the verdict, the results of the checkers and the failures; see [failure.Find]. Why
	// is the reason for the verdict.
	Evidence failure.Run
	Why      string
	// Measurements is [Report.Measurements].
	Measurements []check.Measurement
	// Notes say how the history of another tool was read.
	Notes []string
	// KeptReads is set if stale reads are the only violation. It names a weaker read consistency that
	// the run does satisfy.
	KeptReads string
	// UnsetKeys is [Report.UnsetKeys].
	UnsetKeys []string
	// Interrupted reports that the user ended the run early.
	Interrupted bool
	// Failure describes a failure of the harness itself, or is empty. Such a failure is neither a
	// pass nor proof of a bug in the system.
	Failure string
	// Unhealed says how to heal the faults that were left in a running cluster, or is empty.
	Unhealed string
	// Dir is the run directory, with the nodes' logs under nodes/; it may be nil.
	Dir fs.FS
}

// Report is the content of a report. Its exported fields are report.json.
type Report struct {
	Schema int `json:"schema"`
	// Unhealed says how to heal the faults that were left in a running cluster, or is empty.
	Unhealed string `json:"unhealed,omitempty"`
	// Planted describes the misbehaviour that raftcheck injected on purpose if the run is a positive
	// control. It is empty for an ordinary run.
	Planted string `json:"planted,omitempty"`
	// Verdict is the overall verdict, and Why explains it.
	Verdict check.Validity `json:"verdict"`
	Why     string         `json:"why,omitempty"`
	// Headline names the first failure and says what was observed; empty unless the run is invalid.
	Headline string `json:"headline,omitempty"`
	// Failures lists the failures of an invalid run: the headline's failure first, known issues last.
	// Earlier releases did not store it.
	Failures []failure.Failure `json:"failures,omitempty"`
	// KeptReads is set if stale reads are the only violation. It names a weaker read consistency that
	// the run does satisfy.
	KeptReads string `json:"kept_reads,omitempty"`
	// UnsetKeys has advice on each key that the system file lacks, and that may explain a finding.
	UnsetKeys []string `json:"unset_keys,omitempty"`
	// Unsynced warns that the voters rarely synced their disks, and gives a command that tests this.
	Unsynced string `json:"unsynced,omitempty"`
	// Failure describes a failure of the harness itself.
	Failure string `json:"failure,omitempty"`
	// Interrupted reports that the user ended the run early, Complete that the history has its final
	// line.
	Interrupted bool `json:"interrupted"`
	Complete    bool `json:"complete"`
	Run         Run  `json:"run"`
	// Imported reports that another tool recorded the history, so that its faults are not known.
	// Notes say how the history was read, and which parts were not checked.
	Imported bool     `json:"imported,omitempty"`
	Notes    []string `json:"notes,omitempty"`
	// Properties is the property table: one row for each promise.
	Properties []check.Result `json:"properties"`
	// Missing lists what the run should have tested and did not.
	Missing []string `json:"missing,omitempty"`
	// Timeouts describes the waits for the store that reached their limits.
	Timeouts []string `json:"timeouts,omitempty"`
	// Figures holds the metrics of the run.
	Figures Figures `json:"figures"`
	// Measurements are further figures, which only some runs allow.
	Measurements []check.Measurement `json:"measurements,omitempty"`
	// Tested counts the events that the run exercised, such as elections. It is nil if they are not
	// known.
	Tested *runfacts.Tested `json:"tested,omitempty"`
	// Notices lists the persistent errors and the exempt crashes.
	Notices notice.List `json:"notices,omitempty"`
	// Faults lists the faults of the run in order of time.
	Faults []Fault `json:"faults"`
	// Leaders lists the observed leader of each term.
	Leaders []timeline.Reign `json:"leaders,omitempty"`
	// Usage is the resource usage of each node, if that was measured.
	Usage []NodeUsage `json:"usage,omitempty"`
	// Phases says how long each phase of the run took, if that was measured.
	Phases []timing.Phase `json:"phases,omitempty"`
	// Steps repeat the first failure without raftcheck, as the lines of a shell script. Only a run
	// that followed a short story, a fixed sequence of writes and faults, has them.
	Steps []string `json:"steps,omitempty"`
	// Moments are excerpts of the history around the first violations.
	Moments []Moment `json:"moments,omitempty"`
	// Evidence is what the run has shown. See [Report.ReadEvidence] for a report from a file.
	Evidence failure.Run `json:"-"`

	nodeLanes   []nodeLane
	logs        []nodeLog
	overtime    time.Duration // how far late faults extended the run beyond its time limit
	clientExits ErrorCount    // how often a client program exited

	// series and outageSeries are the data of [charts.ByAccess] and [charts.OfOutage].
	series, outageSeries []series
	primaries            []timeline.Reign

	pictures  []picture
	mergedLog *mergedLog // nil if no promise is broken, or there are no logs
}

// CurrentSchema returns [Schema].
func (*Report) CurrentSchema() int { return Schema }

// Upgrade converts a report of version 1.
func (r *Report) Upgrade() {
	r.Schema = Schema
	(&check.Verdict{Results: r.Properties}).Upgrade()
}

// ReadEvidence sets r.Evidence in a report that was read from a file. The result does not have the
// run's faults and limits.
func (r *Report) ReadEvidence() {
	r.Evidence = *failure.SavedRun(r.Verdict, r.Properties, r.Run.Nodes, r.Failure, r.Failures)
	r.Evidence.Systems, r.Evidence.Workloads = []string{r.Run.System}, []string{r.Run.Workload}
}

// coverageChecker is the name of the checker whose findings say what was not tested.
const coverageChecker = "coverage"

// Build makes a report from a run. It does not keep the history.
func Build(in Input) *Report {
	h := in.History
	if h == nil {
		h = &history.History{}
	}
	r := &Report{
		Schema: Schema, Verdict: in.Evidence.Verdict, Why: in.Why, Failure: in.Failure,
		Interrupted: in.Interrupted, Complete: h.Complete, Run: in.Run.withDefaultsFrom(h.Header),
		Properties: nonNil(in.Evidence.Results), Imported: h.Header.Imported, Notes: in.Notes,
		KeptReads: in.KeptReads, Planted: h.Header.Planted, Unhealed: in.Unhealed,
		UnsetKeys: in.UnsetKeys, Measurements: in.Measurements,
		Evidence: in.Evidence, Failures: in.Evidence.List(),
	}
	for _, res := range r.Properties {
		for _, f := range res.Findings {
			if res.Checker == coverageChecker && res.Validity != check.Valid {
				r.Missing = append(r.Missing, f.Text)
			}
		}
	}
	for _, o := range timeline.Observed(h, timeline.GaveUp) {
		r.Timeouts = append(r.Timeouts, fmt.Sprintf("At %s, raftcheck gave up after %.0f s of waiting "+
			"for %s%s.", phrase.Time(o.Op.Time), o.Length.Seconds(), o.What,
			render.Prefixed("; ", o.Advice)))
	}
	r.Run.Builds = withVersions(r.Run.Builds, h)
	calls, _ := h.Calls() // empty if the history is malformed; checkers say why
	for len(calls) > 0 && h.Invocation(&calls[0]).Process == history.Initial {
		calls = calls[1:] // synthetic writes that only describe the initial state
	}
	r.Faults = nonNil(Faults(h))
	r.overtime = overtime(h, r.Faults, r.Run.TimeLimit)
	nodes := timeline.New(h)
	requests := servicelevel.Of(h)
	setWriteOutages(r.Faults, requests)
	r.Figures = computeMetrics(h, calls, requests, r.Faults)
	r.Figures.longestExempt = r.longestExemptOutage()
	r.Figures.Errors, r.clientExits = countErrors(h, calls)
	r.Tested = countTestedEvents(h, nodes, r.Figures.Total.Ok, in.Dir)
	r.primaries = nodes.Primaries()
	r.addLeaders(h, nodes)
	r.nodeLanes = append(groupByKind(nodeLanes(r, nodes), r.Run.Kinds), groupLanes(r, h)...)
	r.Usage = readUsage(in.Dir, r.Run.Concurrency)
	r.Phases = readPhases(in.Dir)
	for _, f := range r.findings() {
		hasOpsOrTime := len(f.Ops) > 0 || f.Time > 0
		if f.breaksPromise && hasOpsOrTime && len(r.Moments) < maxExcerpts {
			r.Moments = append(r.Moments, newExcerpt(h, calls, f))
		}
	}
	if all := r.findings(); len(all) > 0 && all[0].breaksPromise && len(h.Header.APIWrites) > 0 {
		r.Steps = storySteps(h, all[0])
	}
	r.addSeries(h, calls)
	if a := r.Run.Attached; a == nil || a.Logs {
		r.logs = readLogs(in.Dir, r.Run.Nodes)
	}
	r.pictures = findPictures(in.Dir)
	if r.Tested != nil {
		r.Tested.Service = serviceFacts(r)
		r.Tested.UnreadLogs = len(resultOf(r, check.NodeHealth{}.Name()).Notes) > 0 // its only note
	}
	r.Notices = append(r.persistentErrors(in.Dir, h, nodes), r.exemptCrashes()...)
	r.Headline = InvalidHeadline(r)
	r.mergedLog = r.mergeLogs(in.Dir, h)
	return r
}

// withDefaultsFrom sets empty fields from the header of the history, so that a history without its
// run directory is described as well as possible.
func (run Run) withDefaultsFrom(h history.Header) Run {
	run.ID = cmp.Or(run.ID, h.Run)
	run.System = cmp.Or(run.System, h.System)
	run.Workload = cmp.Or(run.Workload, h.Workload)
	run.Seed = cmp.Or(run.Seed, h.Seed)
	run.ReusedContainers = run.ReusedContainers || h.ReusedContainers
	run.Attached = cmp.Or(run.Attached, h.Attached)
	if run.Started.IsZero() {
		run.Started = h.Started
	}
	if len(run.Nodes) == 0 {
		run.Nodes = h.Nodes
	}
	if len(run.Kinds) == 0 {
		run.Kinds = h.Kinds
	}
	if len(run.Faults) == 0 {
		run.Faults = h.Faults
	}
	if len(run.Builds) == 0 {
		run.Builds = h.Builds
	}
	if run.Image == "" && len(h.Images) > 0 {
		images := slices.Sorted(maps.Values(h.Images))
		run.Image = strings.Join(slices.Compact(images), ", ")
	}
	if len(run.Versions) == 0 && h.Raftcheck != "" {
		run.Versions = map[string]string{"raftcheck": h.Raftcheck}
	}
	return run
}

// withVersions returns the builds with the versions that nodes reported, if they reported any. The
// first build gets the first version that was seen, and the last build gets the last version.
func withVersions(builds []history.Build, h *history.History) []history.Build {
	var versions []string
	for _, o := range timeline.Observed(h, "status", "final_status") {
		if o.Version != "" {
			versions = collect.AppendUnique(versions, o.Version)
		}
	}
	if len(versions) == 0 {
		return builds
	}
	builds = slices.Clone(builds)
	if len(builds) == 0 {
		builds = make([]history.Build, 1)
	}
	builds[0].Version = versions[0]
	if last := len(builds) - 1; len(versions) > 1 {
		builds[last].Version = versions[len(versions)-1]
	}
	return builds
}

// WriteJSON writes report.json.
func (r *Report) WriteJSON(w io.Writer) error {
	enc := json.NewEncoder(w)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	return enc.Encode(r)
}

// nonNil replaces a nil slice by an empty slice, which JSON encodes as [] and not as null.
func nonNil[T any](s []T) []T {
	if s == nil {
		return []T{}
	}
	return s
}
