package compare

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/runtest"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
)

func htmlOf(t *testing.T, p *page) string {
	t.Helper()
	var html strings.Builder
	if err := p.write(&html, "compare"); err != nil {
		t.Fatal(err)
	}
	for _, bad := range []string{"NaN", "Inf", "ZgotmplZ", "<img", "%!"} {
		if _, body, _ := strings.Cut(html.String(), "<body>"); strings.Contains(body, bad) {
			t.Errorf("the page has %q", bad)
		}
	}
	return html.String()
}

func TestPageIsGreenOnlyForWhatPassed(t *testing.T) {
	valid, stale := showing(), showing("stale read")
	for _, c := range []struct {
		why    string
		builds builds
		change func(*simulation)
		// The marks are for failures, regression files, upgrades, speed and failover.
		gate, plain, says string
	}{
		{"nothing fails", always(valid, valid), nil, "✓–✓✓✓", "✓––✓✓", "NEW is no worse than OLD."},
		{"a new failure", always(valid, showing("<img>")), nil, "✗––––", "✗––––",
			"NEW has a failure that OLD never showed: &lt;img&gt;"},
		{"a failure of both", always(stale, stale), nil, "–––✓✓", "–––✓✓", "Failing in both builds"},
		{"a known issue", always(stale, stale), func(s *simulation) { s.known = knownStaleRead(t) },
			"–––✓✓", "–––✓✓", "no worse"},
		{"slower", always(valid, runtest.Run{Latency: 2 * time.Millisecond}), nil, "✓–✓✗✓", "✓––✗✓",
			"median latency went from 1ms to 2ms"},
		{"slower failover", always(valid, stopping(nemesis.Leader, time.Second)), nil, "✓–✓✓✗", "✓––✓✗",
			"Failover is slower in NEW"},
		{"no time", always(valid, valid), func(s *simulation) { s.opts.Budget = time.Second / 2 },
			"?–???", "–––??", `<pre class="command"> --budget `},
		{"no failover", always(valid, valid), func(s *simulation) {
			s.cluster = func(spec *run.Spec) { spec.Faults = nil }
		}, "✓–✓✓–", "✓––✓–", "the fault kill is not selected"},
	} {
		s := simulationOf(c.builds)
		if c.change != nil {
			c.change(s)
		}
		for i, p := range []*page{s.plain(t).page(), s.gate(t).page()} {
			got, want := "", []string{c.plain, c.gate}[i]
			for _, row := range p.Overview {
				got += row.Badge.Mark()
			}
			if html := htmlOf(t, p); got != want || !strings.Contains(html, c.says) {
				t.Errorf("%s: got %s, want %s and %q; %s: %v", c.why, got, want, c.says,
					p.Reason, p.Overview)
			}
		}
	}
}

func TestRejectionAdvisesNoBudget(t *testing.T) {
	s := simulationOf(underFaults(showing(), showing("stale read", "odd")))
	s.opts.Budget = 6 * time.Minute
	a := s.gate(t)
	text := textOf(a)
	if a.Verdict != worse || !strings.Contains(text, "search: NEW was rejected before") ||
		strings.Contains(text+htmlOf(t, a.page()), "--budget") {
		t.Errorf("want a rejection after a short search, and no advice on the budget, got\n%s", text)
	}
}

func TestFrequentFailureIsNotCalledRare(t *testing.T) {
	f := &finding{plans: &failingPlans{}, pairs: confidence.Pairs{FailureNumber: 3}}
	for range 6 {
		f.pairs.Add(false, true)
	}
	if f.origin() != tooRare || f.status() != "probably new" {
		t.Errorf("got the origin %q and the status %q", f.origin(), f.status())
	}
}

func TestFindingsShowAnExampleInsteadOfTheirPattern(t *testing.T) {
	p := failure.Problem{Outcome: failure.Invalid, Class: "node panicked", Message: "index #",
		Quote: "index 7"}
	f := new(findings).findOrAdd(p.Failure(), failure.Run{Problems: []failure.Problem{p}})
	if !strings.HasSuffix(f.name.String(), "#") || !strings.HasSuffix(f.displayName, ": index 7") {
		t.Errorf("%q is shown as %q", f.name, f.displayName)
	}
}

func TestEveryFormatNamesTheDigests(t *testing.T) {
	c := newGate(run.Env{}, testBuilds(), Options{Search: true})
	res := run.Result{Report: new(runreport.Report)}
	res.Report.Run.Builds = []history.Build{{Digest: "sha256:aaaa"}, {Digest: "sha256:bbbb"}}
	for side := range sideNames {
		c.recordIdentity(side, run.Plan{Config: config.Config{UpgradeTo: "new"}}, res)
	}
	for _, c.opts.Search = range []bool{false, true} {
		d := c.evaluate(false)
		var markdown strings.Builder
		data, err := json.Marshal(d)
		if err != nil || d.writeMarkdown(&markdown) != nil {
			t.Fatal("the result cannot be written", err)
		}
		for _, text := range []string{textOf(d), markdown.String(), string(data),
			htmlOf(t, d.page())} {
			if _, rest, _ := strings.Cut(text, "sha256:aaaa"); !strings.Contains(rest, "sha256:bbbb") {
				t.Errorf("want the digests of OLD and NEW in\n%s", text)
			}
		}
	}
}

func TestRerunCommandHasNoSecret(t *testing.T) {
	c := gate{sides: testBuilds(),
		opts: Options{SystemOptions: map[string]string{"a": "1", "token": "it's"}}}
	c.setCommand([2]run.Spec{{Config: config.Config{
		SystemOptions: map[string]string{"token": "env:T"},
		Secrets:       map[string]config.Secret{"env:T": "it's"}}}})
	const want = "raftcheck compare old new --system-option a=1 --system-option token=env:T"
	if c.command != want {
		t.Errorf("got %s, want %s", c.command, want)
	}
}

func TestLowerThroughputIsPlottedAsSlower(t *testing.T) {
	var samples []sample
	for i := range 10 {
		samples = append(samples, sample{onOld: 100, onNew: float64(45 + i)})
	}
	p := plotRatio(new(speedMetrics(false)[0].compare(samples, 0.1, 0.25, 0.05)), 0.1)
	last := ratioLeft
	for _, mark := range []tick{p.Same, p.Tolerance, *p.Margin, *p.Low, p.Ratio, *p.High} {
		if mark.At <= last {
			t.Errorf("%s is at %v, want it to the right of %v", mark.Label, mark.At, last)
		}
		last = mark.At
	}
}

func TestLinksAreRelativeToThePage(t *testing.T) {
	got := relativeURL(filepath.Join("a#b", "compare"), "a#b/my run/report.html#stale")
	if want := "../my%20run/report.html#stale"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestTheRowOfUpgradesCountsUpgrades(t *testing.T) {
	r := simulationOf(func(_ int, q run.Request) runtest.Run {
		if q.Config.UpgradeTo != "" {
			return showing("stale read")
		}
		return showing()
	}).gate(t)
	want := fmt.Sprintf("%s; %d showed a failure, which may hide others; "+
		"new in this build: stale read, in an upgrade", r.Upgrades.text(), r.Upgrades.Runs)
	if row := r.overview(upgradesPart); row.Text != want || row.Badge.Mark() != "✗" {
		t.Errorf("got  %s %s\nwant ✗ %s", row.Badge.Mark(), row.Text, want)
	}
}

func TestTextWrapsProseButNoCommand(t *testing.T) {
	name := strings.Repeat("a long ::error:: name ", 12) + "ends"
	s := simulationOf(underFaults(showing(), showing(name)))
	s.firstDir = filepath.Join(t.TempDir(), "run")
	r := s.gate(t)
	var markdown strings.Builder
	if err := r.writeMarkdown(&markdown); err != nil {
		t.Fatal(err)
	}
	if heading, _, _ := strings.Cut(markdown.String(), "\n"); !strings.Contains(heading, r.Answer) {
		t.Errorf("the heading is %q, want the whole answer", heading)
	}
	text, f := wrappedTextOf(r), r.Failures[0]
	for _, whole := range []string{f.Replay, f.KeepCommand, f.Page} {
		if whole == "" || !strings.Contains(text, whole+"\n") {
			t.Errorf("want %q on one line in\n%s", whole, text)
		}
		text = strings.ReplaceAll(text, whole, "")
	}
	for line := range strings.SplitSeq(text, "\n") {
		if len(line) > proseWidth || strings.HasPrefix(strings.TrimSpace(line), "::") {
			t.Errorf("this line is too long, or a command for the CI server: %s", line)
		}
	}
}
