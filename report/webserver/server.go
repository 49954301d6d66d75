package webserver

import (
	"bytes"
	"cmp"
	_ "embed"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"path"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/report/suitereport"
)

//go:embed list.html
var listHTML string

// maxListedRuns is the number of runs on a page. Older runs can be found with the search.
const maxListedRuns = 200

// Site is a web server for a runs directory. It serves a list with search and filters, and the page
// and files of each run. It reads the runs directory at every request, so that new runs appear, and
// writes nothing. It caches the report of each run until the file changes.
type Site struct {
	// Store is the directory in which runs are stored, not the store under test. The FS of an
	// [os.Root] prevents links from leading out of it.
	Store fs.FS
	// Public allows requests to any host name. Otherwise only names of this machine are accepted, so
	// that no web page can read the runs through the user's browser.
	Public bool
	// Running reports whether a process is carrying out the run with this name; it may be nil.
	Running func(id string) bool
	Log     *slog.Logger

	cache *reportCache
}

// Handler returns the HTTP handler of the site. It may serve requests concurrently.
func (s Site) Handler() http.Handler {
	s.cache = &reportCache{}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{$}", s.serveList)
	mux.HandleFunc("GET /beside", s.serveComparison)
	mux.HandleFunc("GET /run/{id}/{file...}", s.serveFile)
	mux.HandleFunc("GET /{id}/{file...}", s.serveFile) // for the links from suite pages to runs
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if !s.Public && !isLocalHost(req.Host) {
			http.Error(w, "only this machine may open this page; raftcheck serve --listen allows others",
				http.StatusForbidden)
			return
		}
		h := w.Header()
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; "+
			"form-action 'self'; base-uri 'none'; frame-ancestors 'none'")
		mux.ServeHTTP(w, req)
	})
}

// isLocalHost reports whether the host of a request is this machine.
func isLocalHost(host string) bool {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	host = strings.Trim(host, "[]")
	if addr, err := netip.ParseAddr(host); err == nil {
		return addr.IsLoopback()
	}
	return host == "localhost" || strings.HasSuffix(host, ".localhost")
}

// runRow is a row of the list.
type runRow struct {
	*runreport.Report
	ID string
	// Status is the verdict, or the state of a run that has no report. Tone is its CSS class, and
	// Mark is its symbol.
	Status, Tone, Mark string
	Reason             string // a short explanation of Status
	allReasons         string // the full explanation, which the search matches
	HasPage            bool   // report.html exists
}

// listPage is the data of the template of the list.
type listPage struct {
	Runs                   []runRow
	TotalRuns, OmittedRuns int
	Query                  string
	Filters                []runFilter
	// Trend has a bar for each run, the earliest on the left; MaxRate is the highest throughput.
	Trend   []rateBar
	MaxRate float64
	// Suites are the suites in the runs directory; Nights shows the runs of each day like the nights
	// of a suite.
	Suites       []suiteRow
	Nights       *suitereport.NightTable
	ReleaseGates []releaseGateRow
}

// rateBar is the throughput of a run, in percent of the highest throughput.
type rateBar struct {
	Percent     int64
	Class, Hint string
}

// runFilter selects the runs that have a certain value of a property.
type runFilter struct {
	Name, Chosen string
	Values       []string // all values of the runs in the runs directory
	valuesOf     func(*runRow) []string
}

// suiteRow is a folder with the files of a suite.
type suiteRow struct {
	*suitereport.Suite
	Name   string
	Nights *suitereport.NightTable
}

// serveList shows the list of runs, the latest first.
func (s Site) serveList(w http.ResponseWriter, req *http.Request) {
	runs, err := s.readRuns()
	if err != nil {
		s.serveError(w, req, err)
		return
	}
	q := req.URL.Query()
	p := listPage{TotalRuns: len(runs), Query: q.Get("q"), Filters: []runFilter{
		{Name: "verdict", valuesOf: func(r *runRow) []string { return []string{r.Status} }},
		{Name: "workload", valuesOf: func(r *runRow) []string { return []string{r.Run.Workload} }},
		{Name: "fault", valuesOf: func(r *runRow) []string { return r.Run.Faults }},
		{Name: "system", valuesOf: func(r *runRow) []string { return []string{r.Run.System} }},
	}}
	for i := range p.Filters {
		f := &p.Filters[i]
		f.Chosen = q.Get(f.Name)
		for j := range runs {
			f.Values = append(f.Values, f.valuesOf(&runs[j])...)
		}
		f.Values = collect.Distinct(f.Values)
	}
	runs = slices.DeleteFunc(runs, func(r runRow) bool { return !p.matches(r) })
	p.setTrend(runs)
	if days := suiteByDay(runs); days != nil {
		p.Nights = suitereport.NewNightTable(days)
	}
	p.Suites, p.ReleaseGates = s.readSuites(), s.readReleaseGates()
	p.OmittedRuns = max(len(runs)-maxListedRuns, 0)
	p.Runs = runs[:len(runs)-p.OmittedRuns]
	s.servePage(w, req, listHTML, p)
}

// servePage renders the template html with data and sends it, or an error.
func (s Site) servePage(w http.ResponseWriter, req *http.Request, html string, data any) {
	var b bytes.Buffer
	if err := render.RenderPage(&b, nil, data, suitereport.NightsHTML, html); err != nil {
		s.serveError(w, req, err)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	if _, err := w.Write(b.Bytes()); err != nil {
		s.Log.Debug("serve", "path", req.URL.Path, "error", err)
	}
}

// matches reports whether r matches the filters. Every word of the query must occur in the
// description of the run.
func (p *listPage) matches(r runRow) bool {
	for _, f := range p.Filters {
		if f.Chosen != "" && !slices.Contains(f.valuesOf(&r), f.Chosen) {
			return false
		}
	}
	text := strings.ToLower(strings.Join([]string{r.ID, r.Status, r.Reason, r.allReasons,
		r.Run.Workload, r.Run.System, r.Run.Image, r.Build(), render.List(r.Run.Faults),
		fmt.Sprint("seed ", r.Run.Seed)}, " "))
	for word := range strings.FieldsSeq(strings.ToLower(p.Query)) {
		if !strings.Contains(text, word) {
			return false
		}
	}
	return true
}

// setTrend sets the bars for the throughput of the runs, the earliest on the left, coloured by
// verdict.
func (p *listPage) setTrend(runs []runRow) {
	const maxBars = 120
	shown := runs[:min(len(runs), maxBars)]
	for _, r := range shown {
		p.MaxRate = max(p.MaxRate, r.Figures.Rate)
	}
	if p.MaxRate == 0 || len(shown) < 2 {
		return
	}
	for _, r := range slices.Backward(shown) {
		p.Trend = append(p.Trend, rateBar{
			Percent: int64(r.Figures.Rate / p.MaxRate * 100), Class: r.Tone,
			Hint: fmt.Sprintf("%s: %s, %.1f ok per second, p99 %s", r.ID, r.Status,
				r.Figures.Rate, render.Duration(r.Figures.Total.P99)),
		})
	}
}

// Build returns a short name of the tested build: an image without its registry, or a file name.
func (r runRow) Build() string {
	if r.Run.Build != "" {
		return r.Run.Build
	}
	image, _, _ := strings.Cut(r.Run.Image, "@")
	return image[strings.LastIndex(image, "/")+1:]
}

// readRuns returns the runs in the runs directory, the latest first. Runs that are in progress or
// were killed have no report yet.
func (s Site) readRuns() ([]runRow, error) {
	entries, err := fs.ReadDir(s.Store, ".")
	if err != nil {
		return nil, fmt.Errorf("list the runs: %w", err)
	}
	runs, n := make([]runRow, len(entries)), runtime.GOMAXPROCS(0)
	var readers sync.WaitGroup
	for first := range n {
		readers.Go(func() {
			for i := first; i < len(entries); i += n {
				if e := entries[i]; e.IsDir() && !strings.HasPrefix(e.Name(), ".") {
					runs[i] = s.readRun(e.Name())
				}
			}
		})
	}
	readers.Wait()
	runs = slices.DeleteFunc(runs, func(r runRow) bool { return r.ID == "" })
	slices.SortFunc(runs, func(a, b runRow) int {
		return cmp.Or(b.Run.Started.Compare(a.Run.Started), cmp.Compare(b.ID, a.ID))
	})
	return runs, nil
}

// readRun returns the row of the run with that name. The row's ID is empty if there is no such run,
// or if the run is a positive control. raftcheck makes a control fail on purpose, so it must not
// count among the failures and trends.
func (s Site) readRun(id string) runRow {
	has := func(name string) bool {
		_, err := fs.Stat(s.Store, path.Join(id, name))
		return err == nil
	}
	if !has("history.jsonl") && !has("history.jsonl.zst") || has("PLANTED.txt") {
		return runRow{}
	}
	r := runRow{ID: id, Report: &runreport.Report{}, HasPage: has("report.html")}
	rep, err := s.cache.read(s.Store, path.Join(id, "report.json"))
	if err != nil {
		r.Status, r.Reason = stateNoVerdict, "report.json: "+err.Error()
		if errors.Is(err, fs.ErrNotExist) { // the run has no report yet
			text, _, err := runreport.ReadTail(s.Store, path.Join(id, "history.jsonl"), 256)
			r.Status = s.runState(id, err == nil && strings.Contains(text, `{"complete"`))
			r.Reason = map[string]string{
				stateRunning: "it is in progress", stateChecking: "its history is being checked",
				stateKilled:    "its process has exited, and its history was not checked",
				stateNoVerdict: "the run is in progress, or was killed",
			}[r.Status]
		}
		r.Tone, r.Mark = render.Style(check.NotObservable)
		stamp, _, _ := strings.Cut(id, "-")
		r.Run.Started, _ = time.Parse("20060102T150405Z", stamp) // zero if the name has no time
		return r
	}
	why := runreport.VerdictReasons(rep)
	if rep.Headline != "" {
		why[0] = rep.Headline // the cache has dropped the texts of findings
	}
	r.Report, r.Status = rep, runreport.VerdictWord(rep)
	r.allReasons = rep.Why + "; " + strings.Join(why, "; ")
	if len(why) > 0 {
		r.Reason = why[0]
	}
	if len(why) > 1 {
		r.Reason += fmt.Sprintf(" (and %d more)", len(why)-1)
	}
	r.Tone, r.Mark = render.Style(runreport.OutcomeOf(rep))
	return r
}

// readSuites returns the suites in the runs directory, the latest first.
func (s Site) readSuites() (all []suiteRow) {
	paths, _ := fs.Glob(s.Store, "*/"+suiteFile) // the pattern is valid
	for _, name := range paths {
		f, err := s.Store.Open(name)
		if err != nil {
			continue // the file was removed
		}
		result, err := suitereport.ReadSuite(f)
		_ = f.Close() // it was only read
		if err != nil {
			s.Log.Warn("serve", "path", name, "error", err)
			continue
		}
		all = append(all, suiteRow{result, path.Dir(name), suitereport.NewNightTable(result)})
	}
	slices.SortStableFunc(all, func(a, b suiteRow) int { return b.Began.Compare(a.Began) })
	return all
}

func (s Site) serveError(w http.ResponseWriter, req *http.Request, err error) {
	s.Log.Error("serve", "path", req.URL.Path, "error", err)
	http.Error(w, "the runs directory cannot be read: "+err.Error(), http.StatusInternalServerError)
}
