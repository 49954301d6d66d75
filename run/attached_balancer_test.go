package run

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/run/catalog"
)

const balancedFile = `attach:
  %s
serves: leader
get:
  path: /get?k={{.Key}}
  answers: [{status: [200], is: ok}, {status: [404], is: absent}]
  value: "{{.Body}}"
put: {method: POST, path: "/put?k={{.Key}}&v={{.Value}}", answers: [{status: [200], is: ok}]}
status: {path: /status, answers: [{status: [200], is: ok}], leader: "{{.Body}}", term: "7"}
errors: [{status: [421], is: fail}]
`

// startBalancer returns the endpoint of a correct store behind a load balancer. Each connection
// reaches the leader for only ten requests, and then a follower.
func startBalancer(t *testing.T) string {
	t.Helper()
	type requests struct{}
	var data sync.Map
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch value, found := data.Load(r.FormValue("k")); {
		case r.URL.Path == "/status":
			fmt.Fprint(w, "n1")
		case r.Context().Value(requests{}).(*atomic.Int32).Add(1) > 10:
			w.WriteHeader(http.StatusMisdirectedRequest)
		case r.URL.Path == "/put":
			data.Store(r.FormValue("k"), r.FormValue("v"))
		case found:
			fmt.Fprint(w, value)
		default:
			http.NotFound(w, r)
		}
	}))
	s.Config.ConnContext = func(ctx context.Context, _ net.Conn) context.Context {
		return context.WithValue(ctx, requests{}, new(atomic.Int32))
	}
	s.Start()
	t.Cleanup(s.Close)
	return s.Listener.Addr().String()
}

// runThroughBalancer makes a valid run, and returns its history and the directory of its commands.
func runThroughBalancer(t *testing.T, attach string, faults ...string) (history, dir string) {
	t.Helper()
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	cfg, dir := config.Default(), t.TempDir()
	cfg.System, cfg.Store, cfg.Workload = filepath.Join(dir, "store.yaml"), t.TempDir(), "register"
	cfg.Faults, cfg.TimeLimit, cfg.Quiet = faults, 2*time.Second, 200*time.Millisecond
	cfg.FaultInterval, cfg.FaultDuration = time.Second, 500*time.Millisecond
	text := fmt.Appendf(nil, balancedFile, strings.ReplaceAll(attach, "ADDR", startBalancer(t)))
	if err := os.WriteFile(cfg.System, text, 0o600); err != nil {
		t.Fatal(err)
	}
	spec, err := Resolve(catalog.Catalog{}.WithNamed(cfg.System, nil), cfg)
	if err != nil {
		t.Fatal(err)
	}
	res := Do(t.Context(), Request{Spec: spec})
	if res.Failure != nil || res.Checked.Verdict != check.Valid {
		report, _ := os.ReadFile(filepath.Join(res.Dir, "report.txt"))
		t.Fatalf("got %v and the error %v, want valid:\n%s", res.Checked.Verdict, res.Failure, report)
	}
	if text, err = os.ReadFile(filepath.Join(res.Dir, "history.jsonl")); err != nil {
		t.Fatal(err)
	}
	if strings.Contains(string(text), `"term":7`) {
		t.Error("the history has a status that came through the load balancer")
	}
	return string(text), dir
}

func TestALoadBalancerWithoutNodes(t *testing.T) {
	for _, attach := range []string{"load_balancer: ADDR", `endpoints: ["ADDR"]`} {
		if h, _ := runThroughBalancer(t, attach, "none"); !strings.Contains(h, `"load_balancer":"n1"`) {
			t.Errorf("%s: the history does not name the load balancer", attach)
		}
	}
}

func TestFaultsHitOnlyTheNodesBehindALoadBalancer(t *testing.T) {
	h, dir := runThroughBalancer(t, `load_balancer: ADDR
  names: [a, b, c]
  kill: [touch, "hit-{{.Node.Name}}"]
  start: [touch, "hit-{{.Node.Addr}}"]
  log: [touch, "hit-{{.Node.Name}}"]`, "kill:target=all")
	t.Chdir(dir)
	if got, _ := filepath.Glob("hit-*"); !slices.Equal(got, []string{"hit-a", "hit-b", "hit-c"}) {
		t.Errorf("the commands left %q, want a file for each of a, b and c", got)
	}
	exits := 0
	for line := range strings.Lines(h) {
		if !strings.Contains(line, `"node":"n1"`) {
			continue
		}
		if exits++; !strings.Contains(line, `"f":"exit"`) {
			t.Errorf("a hidden node has the event %s", line)
		}
	}
	if exits == 0 {
		t.Error("n1 was not killed")
	}
}
