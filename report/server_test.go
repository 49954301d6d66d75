package report_test

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/raftcheck/raftcheck/report/webserver"
)

// site returns the site of a store with one run of each kind.
func site(t *testing.T, public bool) http.Handler {
	t.Helper()
	store := fstest.MapFS{
		"latest": {Data: []byte("a link")}, "empty/x": {}, ".hidden/history.jsonl": {},
		"20261121T091500Z-set-07/history.jsonl": {Data: []byte("going on")},
		"secret.txt":                            {Data: []byte("secret")},
		"run-stale/schedule.json/secret":        {},
		"suite/index.html":                      {Data: []byte("all nights")},
		"suite/suite.json": {Data: []byte(`{"schema":1,"began":"2026-12-18T04:48:43Z",
			"runs":[{"name":"one","outcome":"invalid","why":["it lies"]}]}`)},
	}
	for name, run := range runs {
		in := run(t)
		in.Run.ID = "run-" + name
		store["run-"+name+"/history.jsonl"] = &fstest.MapFile{Data: []byte("the history")}
		store["run-"+name+"/private.key"] = &fstest.MapFile{Data: []byte("secret")}
		store["run-"+name+"/nodes/n1.log"] = &fstest.MapFile{Data: []byte("<b>n1</b>")}
		store["run-"+name+"/violation.svg"] = &fstest.MapFile{Data: []byte("<svg/>")}
		store["run-"+name+"/porcupine.html"] = &fstest.MapFile{Data: []byte("<script>1</script>")}
		store["run-"+name+"/report.html"] =
			&fstest.MapFile{Data: render(t, in, renderings["html"])}
		store["run-"+name+"/report.json"] =
			&fstest.MapFile{Data: render(t, in, renderings["json"])}
	}
	return webserver.Site{Store: store, Public: public, Log: slog.New(slog.DiscardHandler)}.Handler()
}

func get(h http.Handler, url, host string) *httptest.ResponseRecorder {
	req := httptest.NewRequest(http.MethodGet, url, nil)
	req.Host = host
	w := httptest.NewRecorder()
	h.ServeHTTP(w, req)
	return w
}

func TestSiteFiltersRuns(t *testing.T) {
	h := site(t, false)
	all := []string{"run-valid", "run-stale", "run-unknown", "run-short", "run-hostile",
		"run-nothing", "20261121T091500Z-set-07"}
	for _, c := range []struct {
		why, query string
		want       []string
	}{
		{"everything", "", all},
		{"by verdict", "?verdict=INVALID", []string{"run-stale", "run-hostile"}},
		{"a harness failure is no verdict", "?verdict=HARNESS+FAILURE", []string{"run-short"}},
		{"what is going on", "?verdict=NO+VERDICT", []string{"20261121T091500Z-set-07"}},
		{"by each word", "?q=Stale+K3", []string{"run-stale"}},
		{"by fault and verdict", "?fault=kill&verdict=VALID", []string{"run-valid"}},
		{"nothing like that", "?q=nonsense", nil},
	} {
		w := get(h, "/"+c.query, "localhost:8080")
		if w.Code != http.StatusOK {
			t.Errorf("%s: got status %d", c.why, w.Code)
		}
		for _, id := range all {
			want := false
			for _, x := range c.want {
				want = want || x == id
			}
			if got := strings.Contains(w.Body.String(), "/run/"+id+"/history.jsonl"); got != want {
				t.Errorf("%s: lists %s: got %v want %v", c.why, id, got, want)
			}
		}
	}
	body := get(h, "/", "localhost").Body.String()
	if strings.Contains(body, "<script") {
		t.Error("the list has a script element")
	}
	if want := `INVALID</span> <a href="/suite/">suite</a> of 2026-12-18 04:48 UTC: 1 invalid`; !strings.
		Contains(body, want) {
		t.Errorf("the list does not have %s", want)
	}
}

func TestSiteServesOnlyFilesOfRuns(t *testing.T) {
	h := site(t, false)
	for _, c := range []struct {
		why, path, kind, body string
		code                  int
	}{
		{"the page", "/run/run-stale/", "text/html; charset=utf-8", "<h1>INVALID</h1>", 200},
		{"the document", "/run/run-stale/report.json", "application/json", `"schema": 2`, 200},
		{"a log is text", "/run/run-stale/nodes/n1.log", "text/plain; charset=utf-8",
			"<b>n1</b>", 200},
		{"the history", "/run/run-stale/history.jsonl", "text/plain; charset=utf-8",
			"the history", 200},
		{"a picture", "/run/run-stale/violation.svg", "image/svg+xml", "<svg/>", 200},
		{"a page of others", "/run/run-stale/porcupine.html", "text/html; charset=utf-8",
			"<script>", 200},
		{"a file of no known name", "/run/run-stale/private.key", "", "", 404},
		{"no such run", "/run/nope/", "", "", 404},
		{"no such log", "/run/run-stale/nodes/n9.log", "", "", 404},
		{"out of the run", "/run/run-stale/nodes/..%2F..%2Fsecret.log", "", "", 404},
		{"out of the store", "/run/..%2F../report.json", "", "", 404},
		{"a hidden directory", "/run/.hidden/history.jsonl", "", "", 404},
		{"a directory", "/run/run-stale/nodes", "", "", 404},
		{"a directory with the name of a file", "/run/run-stale/schedule.json", "", "", 404},
		{"beside the runs", "/secret.txt/", "", "", 404},
		{"the page of a suite", "/suite/", "text/html; charset=utf-8", "all nights", 200},
		{"as that page links to runs", "/run-stale/report.html", "text/html; charset=utf-8",
			"<h1>INVALID</h1>", 200},
	} {
		w := get(h, c.path, "127.0.0.1:8080")
		if w.Code != c.code || !strings.Contains(w.Body.String(), c.body) {
			t.Errorf("%s: got status %d, body %.60q", c.why, w.Code, w.Body)
		}
		if c.kind != "" && w.Header().Get("Content-Type") != c.kind {
			t.Errorf("%s: got type %q want %q", c.why, w.Header().Get("Content-Type"), c.kind)
		}
		if strings.Contains(w.Body.String(), "secret") {
			t.Errorf("%s: the secret is out", c.why)
		}
	}
}

func TestSiteIsLocalUnlessPublic(t *testing.T) {
	for _, c := range []struct {
		host   string
		public bool
		want   int
	}{
		{"localhost:8080", false, 200}, {"127.0.0.1", false, 200}, {"[::1]:80", false, 200},
		{"evil.example", false, 403}, {"evil.example:8080", false, 403}, {"", false, 403},
		{"192.168.1.2:8080", false, 403}, {"localhost.evil.example", false, 403},
		{"ci.example", true, 200},
	} {
		if got := get(site(t, c.public), "/", c.host).Code; got != c.want {
			t.Errorf("host %q, public %v: got %d want %d", c.host, c.public, got, c.want)
		}
	}
	w := httptest.NewRecorder()
	req := httptest.NewRequest(http.MethodPost, "/", nil)
	req.Host = "localhost"
	site(t, false).ServeHTTP(w, req)
	if w.Code != http.StatusMethodNotAllowed {
		t.Errorf("a POST: got %d", w.Code)
	}
}

// TestSiteRereadsChangedReports changes the report of a run between two requests.
func TestSiteRereadsChangedReports(t *testing.T) {
	in := validRun(t)
	store := fstest.MapFS{"run/history.jsonl": {},
		"run/report.json": {Data: render(t, in, renderings["json"])}}
	h := webserver.Site{Store: store, Log: slog.New(slog.DiscardHandler)}.Handler()
	for _, want := range []string{"VALID", "INVALID"} {
		body := get(h, "/", "localhost").Body.String()
		if !strings.Contains(body, "</b> "+want+"</span>") ||
			!strings.Contains(body, "<small>raftcheck-node:") {
			t.Errorf("want a run that is %s, with its build, in\n%s", want, body)
		}
		stale := staleRun(t, 1)
		store["run/report.json"] = &fstest.MapFile{Data: render(t, stale, renderings["json"])}
	}
}

// TestRunPageIsSandboxed checks that the page of a run, which may come from somebody else, has no
// access to other pages.
func TestRunPageIsSandboxed(t *testing.T) {
	h := site(t, false)
	for _, name := range []string{"", "report.html", "violation.svg", "porcupine.html"} {
		got := get(h, "/run/run-stale/"+name, "localhost").Header().Get("Content-Security-Policy")
		if !strings.HasPrefix(got, "sandbox") || strings.Contains(got, "allow-same-origin") ||
			!strings.Contains(got, "default-src 'none'") {
			t.Errorf("%q: the policy is %q", name, got)
		}
	}
}
