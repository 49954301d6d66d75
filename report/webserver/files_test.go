package webserver

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/klauspost/compress/zstd"

	"github.com/raftcheck/raftcheck/report/webpage"
)

func TestTheListTellsPanicsApart(t *testing.T) {
	rep, err := readHead(strings.NewReader(`{"verdict":"invalid","complete":true,"properties":[
		{"verdict":"invalid","findings":[
		{"class":"node panicked","node":"n1","text":"n1 printed in line 3 of its log: panic: left"},
		{"class":"node panicked","node":"n1","text":"n1 printed in line 9 of its log: panic: right"}
		]}]}`))
	if err != nil {
		t.Fatal(err)
	}
	if got := rep.Evidence.Problems; len(got) != 2 {
		t.Errorf("got the problems %+v, want one for each panic", got)
	}
}

func TestOnlyLinkedRegressionFilesAreServed(t *testing.T) {
	site := Site{Store: fstest.MapFS{
		"suite/suite.json": {
			Data: []byte(`{"schema":1,"runs":[{}],"plans":[{"link":"plans/a.yaml"}]}`)},
		"suite/plans/a.yaml": {}, "suite/plans/b.yaml": {},
	}}.Handler()
	for name, want := range map[string]int{"a.yaml": http.StatusOK, "b.yaml": http.StatusNotFound} {
		w := httptest.NewRecorder()
		site.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet,
			"http://localhost/suite/plans/"+name, http.NoBody))
		if w.Code != want {
			t.Errorf("%s: got status %d, want %d", name, w.Code, want)
		}
	}
}

func get(t *testing.T, store fstest.MapFS, path string) *httptest.ResponseRecorder {
	t.Helper()
	w := httptest.NewRecorder()
	Site{Store: store}.Handler().ServeHTTP(w, httptest.NewRequestWithContext(t.Context(),
		http.MethodGet, "http://localhost"+path, http.NoBody))
	return w
}

func TestANightMayRunOnlyTheCopyScript(t *testing.T) {
	w := get(t, fstest.MapFS{"suite/suite.json": {}, "suite/index.html": {}}, "/suite/")
	got, want := w.Header().Get("Content-Security-Policy"), "script-src '"+webpage.CopyHash()+"';"
	if !strings.Contains(got, want) {
		t.Errorf("got the policy %q, want %q in it", got, want)
	}
}

func TestReleaseGatesAreListedAndServed(t *testing.T) {
	store := fstest.MapFS{"compare/index.html": {Data: []byte("the page")},
		"compare/compare.json": {
			Data: []byte(`{"verdict":"worse","decision":"DO NOT SHIP","reason":"<b>"}`)},
		"earlier/compare.json": {Data: []byte(`{"verdict":"no worse"}`)}}
	for _, c := range []struct{ path, want string }{
		{"/", `DO NOT SHIP</span> <a href="/compare/">`}, {"/", "&lt;b&gt;"},
		{"/", `no worse</span> <a href="/earlier/summary.md">`},
		{"/compare/", "the page"}, {"/compare/compare.json", `"worse"`},
	} {
		if got := get(t, store, c.path).Body.String(); !strings.Contains(got, c.want) {
			t.Errorf("%s lacks %q", c.path, c.want)
		}
	}
}

func TestCompressedLogsAreServed(t *testing.T) {
	store := fstest.MapFS{"a/raftcheck.log.zst": {Data: zstd.EncodeTo(nil, []byte("the log"))}}
	if got := get(t, store, "/run/a/raftcheck.log").Body.String(); got != "the log" {
		t.Errorf("got %q, want the log", got)
	}
}
