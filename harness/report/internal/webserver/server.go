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
	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/harness/report/internal/runreport"
	"github.com/raftcheck/raftcheck/harness/report/internal/suitereport"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

//go:embed list.html
var siteHTML string

// siteRuns is the number of runs on a page. Older runs can be found with the search.
const siteRuns = 200

// Site shows all runs of a store in a browser: a list with search and filters, and the page and
// files of each run. It reads the runs directory at every request, so that new runs appear, and
// writes nothing. It caches the report of each run until the file changes.
type Site struct {
	// Store is the runs directory. The FS of an [os.Root] prevents links from leading out of it.
	Store fs.FS
	// Public allows requests to any host name. Otherwise only names of this machine are accepted, so
	// that no web page can read the runs through the user's browser.
	Public bool
	// Running reports whether a process is carrying out the run with this name; it may be nil.
	Running func(id string) bool
	Log     *slog.Logger

	index *siteIndex
}

// Handler returns the HTTP handler of the site. It may serve requests concurrently.
func (s Site) Handler() http.Handler {
	s.index = &siteIndex{}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{$}", s.list)
	mux.HandleFunc("GET /beside", s.compare)
	mux.HandleFunc("GET /run/{id}/{file...}", s.file)
	mux.HandleFunc("GET /{id}/{file...}", s.file) // as the pages of suites link to runs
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

// siteRun is a row of the list.
type siteRun struct {
	*runreport.Report
	ID                   string
	Headline, Tone, Mark string
	Because              string
	all                  string // the reasons of the verdict, in full
	HasPage              bool
}

// sitePage is the data of the template of the list.
type sitePage struct {
	Runs     []siteRun
	All, Cut int
	Query    string
	Filters  []siteFilter
	// Trend has a bar for each run, the earliest on the left; Most is the highest throughput.
	Trend []rateBar
	Most  float64
	// Suites are the suites in the runs directory; Nights shows the runs of each day like the nights
	// of a suite.
	Suites []siteSuite
	Nights *suitereport.NightTable
	Gates  []siteGate
}

// rateBar is the throughput of a run, in percent of the highest throughput.
type rateBar struct {
	Percent     int64
	Class, Hint string
}

// siteFilter selects the runs that have a certain value of a property.
type siteFilter struct {
	Name, Chosen string
	Values       []string // all values of the runs in the runs directory
	of           func(*siteRun) []string
}

// siteSuite is a folder with the files of a suite.
type siteSuite struct {
	*suitereport.Suite
	Name   string
	Nights *suitereport.NightTable
}

// list shows the list of runs, the latest first.
func (s Site) list(w http.ResponseWriter, req *http.Request) {
	runs, err := s.runs()
	if err != nil {
		s.fail(w, req, err)
		return
	}
	q := req.URL.Query()
	p := sitePage{All: len(runs), Query: q.Get("q"), Filters: []siteFilter{
		{Name: "verdict", of: func(r *siteRun) []string { return []string{r.Headline} }},
		{Name: "workload", of: func(r *siteRun) []string { return []string{r.Run.Workload} }},
		{Name: "fault", of: func(r *siteRun) []string { return r.Run.Faults }},
		{Name: "system", of: func(r *siteRun) []string { return []string{r.Run.System} }},
	}}
	for i := range p.Filters {
		f := &p.Filters[i]
		f.Chosen = q.Get(f.Name)
		for j := range runs {
			f.Values = append(f.Values, f.of(&runs[j])...)
		}
		f.Values = collect.Distinct(f.Values)
	}
	runs = slices.DeleteFunc(runs, func(r siteRun) bool { return !p.matches(r) })
	p.trend(runs)
	if days := daysOf(runs); days != nil {
		p.Nights = suitereport.NewNightTable(days)
	}
	p.Suites, p.Gates = s.suites(), s.gates()
	p.Cut = max(len(runs)-siteRuns, 0)
	p.Runs = runs[:len(runs)-p.Cut]
	s.page(w, req, siteHTML, p)
}

// page renders the template html with data and sends it, or an error.
func (s Site) page(w http.ResponseWriter, req *http.Request, html string, data any) {
	var b bytes.Buffer
	if err := render.RenderPage(&b, nil, data, suitereport.NightsHTML, html); err != nil {
		s.fail(w, req, err)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	if _, err := w.Write(b.Bytes()); err != nil {
		s.Log.Debug("serve", "path", req.URL.Path, "error", err)
	}
}

// matches reports whether r matches the filters. Every word of the query must occur in the
// description of the run.
func (p *sitePage) matches(r siteRun) bool {
	for _, f := range p.Filters {
		if f.Chosen != "" && !slices.Contains(f.of(&r), f.Chosen) {
			return false
		}
	}
	text := strings.ToLower(strings.Join([]string{r.ID, r.Headline, r.Because, r.all, r.Run.Workload,
		r.Run.System, r.Run.Image, r.Build(), render.List(r.Run.Faults),
		fmt.Sprint("seed ", r.Run.Seed)}, " "))
	for word := range strings.FieldsSeq(strings.ToLower(p.Query)) {
		if !strings.Contains(text, word) {
			return false
		}
	}
	return true
}

// trend sets the bars for the throughput of the runs, the earliest on the left, coloured by
// verdict.
func (p *sitePage) trend(runs []siteRun) {
	const most = 120
	shown := runs[:min(len(runs), most)]
	for _, r := range shown {
		p.Most = max(p.Most, r.Figures.Rate)
	}
	if p.Most == 0 || len(shown) < 2 {
		return
	}
	for _, r := range slices.Backward(shown) {
		p.Trend = append(p.Trend, rateBar{
			Percent: int64(r.Figures.Rate / p.Most * 100), Class: r.Tone,
			Hint: fmt.Sprintf("%s: %s, %.1f ok per second, p99 %s", r.ID, r.Headline,
				r.Figures.Rate, render.Duration(r.Figures.Total.P99)),
		})
	}
}

// Build returns a short name of the tested build: an image without its registry, or a file name.
func (r siteRun) Build() string {
	if r.Run.Build != "" {
		return r.Run.Build
	}
	image, _, _ := strings.Cut(r.Run.Image, "@")
	return image[strings.LastIndex(image, "/")+1:]
}

// runs returns the runs in the runs directory, the latest first. Runs that are in progress or were
// killed have no report yet.
func (s Site) runs() ([]siteRun, error) {
	entries, err := fs.ReadDir(s.Store, ".")
	if err != nil {
		return nil, fmt.Errorf("list the runs: %w", err)
	}
	runs, n := make([]siteRun, len(entries)), runtime.GOMAXPROCS(0)
	var reading sync.WaitGroup
	for first := range n {
		reading.Go(func() {
			for i := first; i < len(entries); i += n {
				if e := entries[i]; e.IsDir() && !strings.HasPrefix(e.Name(), ".") {
					runs[i] = s.read(e.Name())
				}
			}
		})
	}
	reading.Wait()
	runs = slices.DeleteFunc(runs, func(r siteRun) bool { return r.ID == "" })
	slices.SortFunc(runs, func(a, b siteRun) int {
		return cmp.Or(b.Run.Started.Compare(a.Run.Started), cmp.Compare(b.ID, a.ID))
	})
	return runs, nil
}

// read returns the row of the run with that name. The row's ID is empty if there is no such run,
// or if the run is a control, which must not count among the failures and trends of the store.
func (s Site) read(id string) siteRun {
	has := func(name string) bool {
		_, err := fs.Stat(s.Store, path.Join(id, name))
		return err == nil
	}
	if !has("history.jsonl") && !has("history.jsonl.zst") || has("PLANTED.txt") {
		return siteRun{}
	}
	r := siteRun{ID: id, Report: &runreport.Report{}, HasPage: has("report.html")}
	rep, err := s.index.read(s.Store, path.Join(id, "report.json"))
	if err != nil {
		r.Headline, r.Because = noVerdict, "report.json: "+err.Error()
		if errors.Is(err, fs.ErrNotExist) { // the run has no report yet
			text, _, err := runreport.ReadTail(s.Store, path.Join(id, "history.jsonl"), 256)
			r.Headline = s.state(id, err == nil && strings.Contains(text, `{"complete"`))
			r.Because = map[string]string{
				running: "it is in progress", judging: "its history is being checked",
				killed:    "its process has exited, and its history was not checked",
				noVerdict: "the run is in progress, or was killed",
			}[r.Headline]
		}
		r.Tone, r.Mark = render.Tone(check.NotObservable)
		stamp, _, _ := strings.Cut(id, "-")
		r.Run.Started, _ = time.Parse("20060102T150405Z", stamp) // zero if the name has no time
		return r
	}
	why := runreport.VerdictReasons(rep)
	if rep.Headline != "" {
		why[0] = rep.Headline // the index has dropped the texts of findings
	}
	r.Report, r.Headline = rep, runreport.VerdictWord(rep)
	r.all = rep.Why + "; " + strings.Join(why, "; ")
	if r.Because = strings.Join(why[:min(1, len(why))], ""); len(why) > 1 {
		r.Because += fmt.Sprintf(" (and %d more)", len(why)-1)
	}
	r.Tone, r.Mark = render.Tone(runreport.OutcomeOf(rep))
	return r
}

// suites returns the suites in the runs directory, the latest first.
func (s Site) suites() (all []siteSuite) {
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
		all = append(all, siteSuite{result, path.Dir(name), suitereport.NewNightTable(result)})
	}
	slices.SortStableFunc(all, func(a, b siteSuite) int { return b.Began.Compare(a.Began) })
	return all
}

func (s Site) fail(w http.ResponseWriter, req *http.Request, err error) {
	s.Log.Error("serve", "path", req.URL.Path, "error", err)
	http.Error(w, "the runs directory cannot be read: "+err.Error(), http.StatusInternalServerError)
}
