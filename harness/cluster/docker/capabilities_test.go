package docker

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"sync"
	"testing"

	"github.com/docker/docker/api/types/container"
	"github.com/testcontainers/testcontainers-go"
)

// lateEngine is an engine that, like Docker, notices changes of its container late: only after its
// state was read a few times.
type lateEngine struct {
	mu     sync.Mutex
	lag    int         // number of requests before it notices a change
	frozen bool        // the container
	says   bool        // of frozen
	heard  []lateEvent // in order
}

type lateEvent struct {
	frozen bool
	after  int // number of requests
}

func (e *lateEngine) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	e.mu.Lock()
	defer e.mu.Unlock()
	switch verb := path.Base(r.URL.Path); verb {
	case "json":
		if len(e.heard) > 0 {
			if e.heard[0].after--; e.heard[0].after < 0 {
				e.says, e.heard = e.heard[0].frozen, e.heard[1:]
			}
		}
		_ = json.NewEncoder(w).Encode(container.InspectResponse{
			ContainerJSONBase: &container.ContainerJSONBase{
				State: &container.State{Running: true, Paused: e.says, Status: "running"}}})
	case "pause", "unpause":
		freeze := verb == "pause"
		if e.says == freeze {
			http.Error(w, `{"message":"it is so already"}`, http.StatusInternalServerError)
			return
		}
		e.frozen, e.says = freeze, freeze
		e.heard = append(e.heard, lateEvent{freeze, e.lag})
		w.WriteHeader(http.StatusNoContent)
	}
}

type idOnly struct{ testcontainers.Container }

func (idOnly) GetContainerID() string { return strings.Repeat("a", 64) }

// TestFreezeAndThawWithALateEngine uses an engine that returns the old state for some time after a
// change.
func TestFreezeAndThawWithALateEngine(t *testing.T) {
	for lag := range 6 {
		e := &lateEngine{lag: lag}
		srv := httptest.NewServer(e)
		defer srv.Close()
		n := &node{c: &dockerCluster{engine: engineAt(t, srv.URL)},
			containers: &containers{container: idOnly{}}}
		was := false
		for i := range 20 {
			freeze := i%2 == 0
			frozen, err := n.Freeze(t.Context(), freeze, was)
			if err != nil {
				t.Fatalf("lag %d, change %d: %v", lag, i, err)
			}
			if e.frozen != freeze || frozen != freeze {
				t.Fatalf("lag %d, change %d: frozen %v and taken for %v, not %v",
					lag, i, e.frozen, frozen, freeze)
			}
			was = frozen
		}
	}
}
