package knownissue

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"
)

// incident is a bug of a made-up store that shows in one period of a run. Nodes n1, n2 and n3 are
// healthy before and after it, and n1 leads. Its fields call the affected follower "NODE".
type incident struct {
	// failure is the name that its failure must get.
	failure string
	// refuses selects the requests that fail, with the error err.
	refuses func(r request, node string) bool
	err     string
	// statuses has what nodes report meanwhile. stalls makes the follower stop applying entries.
	statuses map[string]string
	stalls   bool
	// log is what the follower logs, alarm is the timed alarm in its first line, and exitCode is the
	// code with which the follower then exits.
	log, alarm string
	exitCode   int
}

func incidents() map[string]incident {
	all := func(request, string) bool { return true }
	writes := func(r request, _ string) bool { return r.f != "read" }
	onNode := func(r request, node string) bool { return r.node == node }
	const lost, follows = `{"role":"candidate","term":1}`, `{"role":"follower","leader":"n1","term":1}`
	longStack := strings.Repeat("\n\ngoroutine 9 [select]:\nmain.idle()\n\t/src/main.go:9 +0x1", 20)
	nilPointer := func(function string) incident {
		const message = "runtime error: invalid memory address or nil pointer dereference"
		return incident{failure: "node crashed: " + message + ", in " + function, exitCode: 2,
			log: "panic: " + message + "\n\ngoroutine 1 [running]:\n" + function + "(0x0)" + longStack}
	}
	return map[string]incident{
		"no leader": {failure: "unavailable: no leader", refuses: all, err: "no leader",
			statuses: map[string]string{"n1": lost, "n2": lost, "n3": lost}},
		"dead leader": {failure: "unavailable: a dead leader is followed", refuses: all,
			err: "not the leader", statuses: map[string]string{"n1": lost, "n2": follows, "n3": follows}},
		"read-only leader": {failure: "unavailable: the leader refuses; error: the log is read-only",
			refuses: writes, err: `status 503: "the log is read-only\n"`},
		"expired lease": {failure: "unavailable: the leader refuses; error: lease # has expired",
			refuses: all, err: `status 503: "{\"code\":4,\"error\":\"lease 17 has expired\"}"`},
		"isolated node": {failure: "unavailable: a node knows no leader", refuses: onNode,
			err: "no leader", statuses: map[string]string{"NODE": lost}},
		"stuck replica": {failure: "unavailable: a replica is stuck", refuses: onNode, err: "timeout",
			stalls: true},
		"overloaded node": {failure: "unavailable: a node refuses; error: too many requests",
			refuses: onNode, err: "call NODE: too many requests"},
		"locked key": {failure: "unavailable: a key is refused; error: # is locked",
			refuses: func(r request, _ string) bool { return r.key == "k1" }, err: "k1 is locked"},
		"nil log":      nilPointer("wal.(*Log).replay"),
		"nil snapshot": nilPointer("snap.(*Store).load"),
		"panic": {failure: "node crashed: torn log at index #", exitCode: 2,
			log: "panic: torn log at index 32" + longStack},
		"exit": {failure: "node crashed: exit code 1: bad term #", log: "bad term 7", exitCode: 1},
		"rust thread": {failure: "node crashed: src/log.rs:#: gap in the log", alarm: "rust-panic",
			log: "thread 'raft' panicked at src/log.rs:12:5:\ngap in the log"},
		"race": {failure: "data race", log: "WARNING: DATA RACE"},
	}
}

// placedIncident is an incident with its follower.
type placedIncident struct {
	incident
	name, node string
}

// randomIncidents returns two different incidents.
func randomIncidents(rng *rand.Rand) (pair [2]*placedIncident) {
	all := incidents()
	names := slices.Sorted(maps.Keys(all))
	for i, k := range rng.Perm(len(names))[:2] {
		pair[i] = &placedIncident{all[names[k]], names[k], fmt.Sprint("n", 2+rng.IntN(2))}
	}
	return pair
}

// crashesOfOneNode returns each pair of incidents that leave their marks in the same log.
func crashesOfOneNode() (pairs [][2]*placedIncident) {
	for a, first := range incidents() {
		for b, second := range incidents() {
			if a != b && first.log != "" && second.log != "" {
				pairs = append(pairs, [2]*placedIncident{{first, a, "n2"}, {second, b, "n2"}})
			}
		}
	}
	return pairs
}

// The times of a run with incidents. Its limits are two seconds.
const (
	requestInterval = 250 * time.Millisecond
	incidentLength  = 4 * time.Second
	incidentPause   = 6 * time.Second
)

// incidentRun writes a run in which incidents follow each other.
type incidentRun struct {
	historyText
	clock  time.Duration
	values map[string]int
	logs   map[string]string
}

// saveIncidents writes the directory of a run, and returns its path. A nil incident is a healthy
// period.
func saveIncidents(t *testing.T, all ...*placedIncident) string {
	t.Helper()
	r := &incidentRun{values: map[string]int{}, logs: map[string]string{}}
	r.WriteString(`{"format":"raftcheck-history","version":1,"workload":"register",` +
		`"nodes":["n1","n2","n3"],"recovery_limit_ns":2000000000,"availability_limit_ns":2000000000}` +
		"\n")
	r.reportHealthy("status")
	r.work(incidentPause, nil)
	for _, in := range all {
		if in != nil {
			r.begin(in)
		}
		r.work(incidentLength, in)
		r.reportHealthy("status")
		r.work(incidentPause, nil)
	}
	r.reportHealthy("final_status")
	fmt.Fprintf(r, `{"complete":true,"ops":%d}`+"\n", r.ops)
	files := fstest.MapFS{"history.jsonl": {Data: []byte(r.String())}}
	for _, node := range []string{"n1", "n2", "n3"} {
		files["nodes/"+node+".log"] = &fstest.MapFile{Data: []byte(r.logs[node])}
	}
	dir := filepath.Join(t.TempDir(), "run")
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	return dir
}

func (r *incidentRun) reportHealthy(observation string) {
	r.observe(observation, "n1", `{"role":"leader","leader":"n1","term":1}`)
	r.observe(observation, "n2", `{"role":"follower","leader":"n1","term":1}`)
	r.observe(observation, "n3", `{"role":"follower","leader":"n1","term":1}`)
}

// begin records the start of an incident. A node that exits is back at once.
func (r *incidentRun) begin(in *placedIncident) {
	for _, node := range slices.Sorted(maps.Keys(in.statuses)) {
		r.observe("status", strings.ReplaceAll(node, "NODE", in.node), in.statuses[node])
	}
	if in.log == "" {
		return
	}
	r.logs[in.node] += in.log + "\n"
	lines := strings.Split(in.log, "\n")
	if in.alarm != "" {
		r.observe("alarm", in.node, fmt.Sprintf(`{"pattern":%q,"line":%q}`, in.alarm, lines[0]))
	}
	if in.exitCode != 0 {
		lastLines, _ := json.Marshal(lines[max(len(lines)-10, 0):])
		r.observe("exit", in.node, fmt.Sprintf(`{"code":%d,"lines":%s}`, in.exitCode, lastLines))
		r.reportHealthy("status")
	}
}

// work records the requests of a period. in may be nil.
func (r *incidentRun) work(length time.Duration, in *placedIncident) {
	began := r.clock
	for ; r.clock < began+length; r.clock += requestInterval {
		r.now = max(r.now, r.clock)
		var store madeUpRun
		if in != nil && in.refuses != nil {
			store.refuses = func(req request) bool { return in.refuses(req, in.node) }
			store.err = strings.ReplaceAll(in.err, "NODE", in.node)
		}
		if in != nil && in.stalls && r.clock > began && r.clock%time.Second == 0 {
			r.observe("stalled", in.node, fmt.Sprintf(`{"index":3,"since_ns":%d}`, began))
		}
		for i, node := range []string{"n1", "n2", "n3"} {
			key := fmt.Sprint("k", (int(r.clock/requestInterval)+i)%2)
			store.serve(&r.historyText, request{"write", node, key, r.clock}, r.values)
			store.serve(&r.historyText, request{"read", node, key, r.clock}, r.values)
		}
	}
}
