package explore

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/nemesis"
)

// TimeLimit is how long the clients of a run work. Short runs find as many bugs per second as
// long ones, and cover more conditions within the budget.
const TimeLimit = 5 * time.Second

// Search carries out runs until its time is up, and repeats those that fail in a new way.
type Search struct {
	Space Space
	// Draw returns the settings of the nth run, and its plan unless the settings draw that; nil draws
	// from Space.
	Draw func(n int) (config.Config, *nemesis.Schedule)
	// Fails reports whether a run shows the only failure that is looked for; nil looks for any. Then
	// each plan that fails is repeated, and the search ends when one has failed again: a plan that
	// fails once may never do so again, which does not help to find the cause.
	Fails func(run.Result) bool
	// Drive carries out the runs, within the time of the whole search.
	Drive campaign.Campaign
	// Request returns the run for some settings and a plan or nil, always the same. After an error the
	// next settings are drawn instead: these may not fit the fixed ones, or need more time.
	Request func(config.Config, *nemesis.Schedule) (run.Request, error)
	// Replays is how often the first run of each failure is repeated.
	Replays int
	// FailFast starts no new run after a failure. Without Replays it also interrupts the current
	// runs.
	FailFast bool
	// Reserve is the time that is kept for shrinking plans if there are failures.
	Reserve time.Duration
	// Ended is called with each run after it was counted.
	Ended func(Run)
	// Interrupted is called with each run that was interrupted; it may be nil.
	Interrupted func(run.Result)

	// Drawn is how many settings were drawn.
	Drawn int
	// Finds lists the failures in the order in which they were found.
	Finds []*Find
	// Outcomes counts the drawn runs by outcome, and Unsure those without a verdict by the reason.
	Outcomes map[report.Outcome]int
	Unsure   map[string]int
	// Ops and Faults count the operations and the installed faults of the valid runs.
	Ops, Faults int
	// Situations counts what the runs went through: a fault on a role while others were in force.
	Situations map[string]int
	// Aims counts the faults that began at an event.
	Aims Aims

	again []*Find // the failures whose run is to be repeated, each as often as needed
	stop  func()  // interrupts all runs
}

// Find is a failure that the search has found.
type Find struct {
	// Sign is its first sign.
	Sign
	// First is the run that showed it first. Its settings were drawn as the ones with this Number.
	First  run.Result
	Number int
	Config config.Config
	Plan   *nemesis.Schedule // nil if the settings draw it
	// Seen counts the drawn runs that showed it. First was repeated Tried times, and showed it again
	// Again times.
	Seen, Tried, Again int
}

// doubt returns why a run has no verdict, and names what was not tested.
func doubt(rep *report.Report, p report.Problem) string {
	for _, row := range rep.Properties {
		for _, f := range row.Findings {
			if row.Checker == p.Checker && f.Class == p.Class && strings.HasSuffix(f.Class, " not tested") {
				return p.Checker + ": " + f.Text
			}
		}
	}
	return p.Checker + ": " + p.Class
}

// Run is a run that has ended.
type Run struct {
	run.Result
	// Find is the failure that it showed, or nil. New says that it was the first to show it. Replay
	// says that it repeated the run of Find, whatever it showed.
	Find        *Find
	New, Replay bool
	// Refused holds drawn options of the system with which its nodes do not start. They are not drawn
	// again, and the run does not count.
	Refused map[string]string
}

// Run searches. It returns an error if the settings are invalid.
func (s *Search) Run(ctx context.Context) error {
	s.Outcomes, s.Situations = map[report.Outcome]int{}, map[string]int{}
	s.Unsure = map[string]int{}
	ctx, s.stop = context.WithCancel(ctx)
	defer s.stop()
	return s.Drive.Run(ctx, s.next)
}

// next returns the next run: a repeated one, or a new one.
func (s *Search) next() (*campaign.Job, error) {
	if !s.time() {
		return nil, nil
	}
	if len(s.again) > 0 {
		f := s.again[0]
		s.again = s.again[1:]
		q, err := s.Request(f.Config, f.Plan)
		return &campaign.Job{Request: q, Interrupted: s.Interrupted,
			Ended: func(res run.Result) { s.replayed(f, res) }}, err
	}
	if s.FailFast && len(s.Finds) > 0 {
		return nil, nil
	}
	q, err := s.draw()
	f := Find{Number: s.Drawn, Config: q.Config, Plan: q.Plan} // if it shows a failure
	return &campaign.Job{Request: q, Interrupted: s.Interrupted,
		Ended: func(res run.Result) { s.ended(f, res) }}, err
}

// time reports whether there is time for another run. The first one is always made.
func (s *Search) time() bool {
	limit := s.Space.Base.TimeLimit
	if len(s.Finds) > 0 {
		limit += s.Reserve
	}
	return s.Drawn == 0 || s.Drive.Fits(limit)
}

// redraws bounds how many settings in a row may be unusable.
const redraws = 100

func (s *Search) draw() (q run.Request, err error) {
	for range redraws {
		s.Drawn++
		var cfg config.Config
		var plan *nemesis.Schedule
		if s.Draw != nil {
			cfg, plan = s.Draw(s.Drawn)
		} else {
			cfg = s.Space.Draw(s.Drawn)
		}
		if cfg.TimeLimit > s.Space.Base.TimeLimit && !s.Drive.Fits(cfg.TimeLimit) {
			continue // a longer one
		}
		if events := s.Space.events(); cfg.OnEvents > 0 && cfg.Event == "" && len(events) > 0 {
			cfg.Event = s.Aims.choose(cfg, events)
		}
		if q, err = s.Request(cfg, plan); err == nil {
			break
		}
	}
	return q, err
}

// ended records the result of a drawn run. If it shows a new failure, that is f.
func (s *Search) ended(f Find, res run.Result) {
	r := Run{Result: res}
	if boot, ok := errors.AsType[*harness.BootError](res.Failure); ok && boot.Ended &&
		s.Space.refuse(f.Config.SystemOptions) {
		r.Refused = f.Config.SystemOptions
		s.Ended(r)
		return
	}
	s.Outcomes[res.Outcome()]++
	if res.Report != nil && res.Outcome() == report.RunValid {
		row := rowOf(res)
		s.Ops, s.Faults = s.Ops+row.Ops, s.Faults+row.Faults
	}
	s.situations(res.Report)
	switch sign, ok := s.signOf(res); {
	case !ok || s.Fails != nil && !s.Fails(res):
	case sign.Problem.Outcome == report.RunUnknown:
		s.Unsure[doubt(res.Report, sign.Problem)]++
	default:
		if r.Find = s.find(sign); r.Find == nil || s.Fails != nil {
			f.Sign, f.First = sign, res
			r.Find, r.New = &f, true
			s.Finds = append(s.Finds, r.Find)
			s.again = append(s.again, slices.Repeat([]*Find{r.Find}, s.Replays)...)
			if s.FailFast && s.Replays == 0 {
				s.stop()
			}
		}
		r.Find.Seen++
	}
	s.Ended(r)
}

// replayed records the result of a repeated run.
func (s *Search) replayed(f *Find, res run.Result) {
	f.Tried++
	if s.Fails != nil && s.Fails(res) || s.Fails == nil && shows(res, f.Sign) {
		f.Again++
	}
	s.Ended(Run{Result: res, Find: f, Replay: true})
	if s.Fails != nil && f.Again > 0 && f.Tried == s.Replays {
		s.stop()
	}
}

func (s *Search) find(sign Sign) *Find {
	for _, f := range s.Finds {
		if f.same(sign) {
			return f
		}
	}
	return nil
}

// signOf returns the first sign of a new failure in a run, or else of the failure that is nearest
// to the cause; ok is false if the run shows none.
func (s *Search) signOf(res run.Result) (sign Sign, ok bool) {
	signs := causesOf(res)
	if len(signs) == 0 {
		return sign, false
	}
	isNew := func(sign Sign) bool { return s.find(sign) == nil }
	return signs[max(slices.IndexFunc(signs, isNew), 0)], true
}

// situations counts the situations of a run.
func (s *Search) situations(rep *report.Report) {
	if rep == nil {
		return
	}
	s.Aims.add(rep.Faults)
	for i, f := range rep.Faults {
		if f.Outcome != report.Installed {
			continue
		}
		var beside []string
		for j, other := range rep.Faults {
			if i != j && other.Outcome == report.Installed && other.From <= f.From && f.From < other.To {
				beside = append(beside, other.Name)
			}
		}
		slices.Sort(beside)
		s.Situations[f.Name+" on "+f.Target+" during "+strings.Join(slices.Compact(beside), ", ")]++
	}
}
