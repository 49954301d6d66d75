//go:build unix

package program

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
)

const deletingSystem = `attach: {endpoints: [%q]}
get: {path: "/{{.Key}}", answers: &found [{status: 200, is: ok}, {status: 404, is: absent}]}
put: {method: PUT, path: "/{{.Key}}", answers: [{status: 200, is: ok}]}
operations: {delete: {method: DELETE, path: "/{{.Key}}", answers: *found}}
`

func TestAnInterruptedRunRemovesItsData(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	for _, keep := range []bool{false, true} {
		ctx, interrupt := context.WithCancel(t.Context())
		defer interrupt()
		var exists sync.Map
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodGet {
				w.WriteHeader(http.StatusNotFound)
				return
			}
			exists.Store(r.URL.Path[1:], r.Method == http.MethodPut)
			interrupt() // during the write of the readiness probe
		}))
		defer server.Close()
		addFile(t, "s.yaml", fmt.Sprintf(deletingSystem, server.Listener.Addr()))
		_, out := executeLine(ctx, fmt.Sprint("test --system s.yaml --faults none --keep=", keep))
		_, prefix, _ := strings.Cut(out, "this run uses only the keys that begin with ")
		prefix, _, _ = strings.Cut(prefix, "\n")
		got, _ := exists.Load(prefix + "raftcheck_ready")
		if prefix == "" || got != keep || strings.Contains(out, "may still have") != keep {
			t.Errorf("--keep=%t: the probe's key exists: %v\n%s", keep, got, out)
		}
	}
}
