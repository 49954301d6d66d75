package site

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/fstest"
)

func TestOnlyLinkedRegressionFilesAreServed(t *testing.T) {
	site := Site{Store: fstest.MapFS{
		"suite/suite.json":   {Data: []byte(`{"schema":1,"runs":[{}],"plans":[{"link":"plans/a.yaml"}]}`)},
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
