package docker

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/docker/docker/api/types/container"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
)

// TestEndOfANode uses an engine that drops requests or loses a container while we wait for its
// process. The end must be reported once, with the engine's data.
func TestEndOfANode(t *testing.T) {
	t.Parallel()
	at := time.Date(2026, 1, 2, 3, 4, 5, 6, time.UTC)
	for _, c := range []struct {
		name    string
		breaks  int // how many wait requests are dropped
		removed bool
		want    pod.End
	}{
		{"it ends", 0, false, pod.End{At: at, Code: 3, OOM: true}},
		{"the engine is started again meanwhile", 1, false, pod.End{At: at, Code: 3, OOM: true}},
		{"the container is removed", 0, true, pod.End{Code: -1}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			waits := 0
			srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				switch {
				case c.removed:
					http.NotFound(w, r)
				case strings.HasSuffix(r.URL.Path, "/wait"):
					if waits++; waits > c.breaks {
						_, _ = w.Write([]byte(`{"StatusCode":3}`))
					}
				default:
					_ = json.NewEncoder(w).Encode(container.InspectResponse{
						ContainerJSONBase: &container.ContainerJSONBase{State: &container.State{
							ExitCode: 3, OOMKilled: true, FinishedAt: at.Format(time.RFC3339Nano)}}})
				}
			}))
			defer srv.Close()
			e := engineAt(t, "tcp://"+srv.Listener.Addr().String())
			dc := newCluster(&Runtime{engine: e, cfg: Config{Log: e.log}}, &testbed{}, cluster.Spec{})
			ends := make(chan pod.End, 2)
			dc.watchExit("c1", func(end pod.End) { ends <- end })
			dc.exitWatchers.Wait()
			got := <-ends
			if c.removed {
				got.At = time.Time{} // the time at which we noticed it
			}
			if got != c.want || len(ends) > 0 {
				t.Errorf("got %+v, and %d more; want %+v", got, len(ends), c.want)
			}
		})
	}
}
