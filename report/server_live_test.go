package report_test

import (
	_ "embed" // for the history
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/raftcheck/raftcheck/report/webserver"
)

// growing is the history of a run in progress: its last line is incomplete.
//
//go:embed testdata/growing.jsonl
var growing string

func TestSiteShowsARunInProgress(t *testing.T) {
	alive := map[string]bool{"working": true, "checking": true}
	done := growing[:strings.LastIndex(growing, "\n")+1] + `{"complete":true,"ops":5}`
	site := webserver.Site{Log: slog.New(slog.DiscardHandler), Store: fstest.MapFS{
		"working/history.jsonl":  {Data: []byte(growing)},
		"working/raftcheck.log":  {Data: []byte("<script>said</script>\n")},
		"checking/history.jsonl": {Data: []byte(done)},
		"finished/history.jsonl": {Data: []byte(done)},
		"begun/history.jsonl":    {},
	}, Running: func(id string) bool { return alive[id] }}
	for id, want := range map[string][]string{
		"working": {"<h1>RUNNING</h1>", "1.500 s", "1 ok, 0 fail, 0 info", "n2 in term 4", "pause n1",
			`http-equiv="refresh"`, "&lt;script&gt;said"},
		"checking": {"<h1>JUDGING</h1>", `http-equiv="refresh"`},
		"finished": {"<h1>KILLED</h1>", "raftcheck check finished"},
		"begun":    {"<h1>KILLED</h1>", "Nothing has happened yet"},
	} {
		w := get(site.Handler(), "/run/"+id+"/", "localhost")
		for _, part := range want {
			if !strings.Contains(w.Body.String(), part) {
				t.Errorf("%s: status %d, the page does not hold %q", id, w.Code, part)
			}
		}
		if strings.Contains(w.Body.String(), "kill n3") {
			t.Errorf("%s: what was healed is told as broken", id)
		}
	}
	list := get(site.Handler(), "/", "localhost").Body.String()
	for _, state := range []string{"</b> RUNNING", "</b> JUDGING", "</b> KILLED"} {
		if !strings.Contains(list, state) {
			t.Errorf("the list does not hold %q", state)
		}
	}
}

func TestSiteComparesTwoRuns(t *testing.T) {
	h := site(t, false)
	w := get(h, "/beside?run=run-valid&run=run-stale", "localhost")
	for _, part := range []string{"VALID", "INVALID", `class="differs"`, ">linearizability<",
		"longest outage"} {
		if !strings.Contains(w.Body.String(), part) {
			t.Errorf("status %d, the page does not hold %q", w.Code, part)
		}
	}
	for query, want := range map[string]int{
		"run=run-valid": http.StatusBadRequest, "run=run-valid&run=nope": http.StatusNotFound,
		"run=run-valid&run=..%2Fx": http.StatusNotFound,
	} {
		if got := get(h, "/beside?"+query, "localhost").Code; got != want {
			t.Errorf("%s: got %d want %d", query, got, want)
		}
	}
}
