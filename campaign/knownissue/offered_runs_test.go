package knownissue

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"
)

// request is a request of a client in a [madeUpRun].
type request struct {
	f, node, key string
	at           time.Duration
}

// The times of a [madeUpRun]. Its limits are two seconds.
const (
	faultAt, healAt = 2 * time.Second, 3 * time.Second
	backAt, endAt   = 9 * time.Second, 10 * time.Second
)

// madeUpRun describes a run of three nodes, of which n1 leads and n3 is paused once. Releases have
// offered entries for these runs, so add runs instead of changing them.
type madeUpRun struct {
	// refuses selects the requests that fail after the heal, with the error err. It may be nil.
	refuses func(request) bool
	err     string
	// always makes them fail from the start. silent makes the fault a kill, after which n3 never
	// reports its status, in a store where only the leader has to serve.
	always, silent bool
	// log is the log of n2. observed names an observation of n2 at the end, which has the value.
	log, observed, value string
}

func madeUpRuns() map[string]madeUpRun {
	exit := func(code int, line string) madeUpRun {
		return madeUpRun{log: line, observed: "exit",
			value: fmt.Sprintf(`{"code":%d,"lines":[%q]}`, code, line)}
	}
	alarm := func(pattern, line string) madeUpRun {
		return madeUpRun{log: line, observed: "alarm",
			value: fmt.Sprintf(`{"pattern":%q,"line":%q}`, pattern, line)}
	}
	onN2 := func(r request) bool { return r.node == "n2" }
	untilBack := func(r request) bool { return r.at < backAt }
	const lag = `{"index":3,"since_ns":1,"ahead":"n1","ahead_index":9}`
	all := map[string]madeUpRun{
		"panic":         exit(2, "panic: torn log at index 32"),
		"exit":          exit(1, "Wed Dec 30 00:18:15 2026 bad term 122"),
		"signal":        exit(139, "working"),
		"fatal-json":    exit(1, `{"level":"fatal","msg":"cannot start","error":"bad snapshot 7"}`),
		"exit-logfmt":   exit(1, `level=error msg="giving up" err="open /data/wal: bad checksum"`),
		"out-of-memory": {observed: "exit", value: `{"code":137,"oom":true}`},
		"race":          {log: "WARNING: DATA RACE"},
		"sanitizer":     {log: "==7==ERROR: AddressSanitizer: heap-use-after-free on address 0x60"},
		"own-alarm":     {log: `{"msg":"state is corrupt","error":"bad hash"}`},
		"own-alarm-long": {log: `{"msg":"index is corrupt","peers":"` + strings.Repeat("peer ", 50) +
			`","error":"bad page"}`},
		"rust-panic":     alarm("rust-panic", "thread 'main' panicked at src/log.rs:12:5: gap"),
		"exception":      alarm("java-exception", `Exception in thread "main" java.lang.Error: gap`),
		"does-not-start": {observed: "boot_failed", value: `{"line":"n2 exited"}`},
		"crash-state": {observed: "crash_state_failed",
			value: `{"code":1,"lines":["empty manifest"]}`},
		"follower-lags":            {observed: "behind", value: lag},
		"node-stays-down-and-lags": {refuses: onN2, observed: "behind", value: lag},
		"unknown-busy-machine": {refuses: untilBack, observed: "starved",
			value: `{"for_ns":35000000000,"waited_ns":35000000000}`},
		"unknown-only-leader-serves": {refuses: func(r request) bool { return r.node != "n1" },
			always: true},
		"node-never-serves": {refuses: onN2, always: true},
		"follower-stays-silent": {refuses: func(r request) bool { return r.node == "n3" },
			silent: true},
		"node-stays-down-with-spaces": {refuses: onN2, err: "503:  no leader\nretry later"},
	}
	for name, refuses := range map[string]func(request) bool{
		"cluster":     func(request) bool { return true },
		"reads":       func(r request) bool { return r.f == "read" },
		"writes":      func(r request) bool { return r.f != "read" },
		"cas":         func(r request) bool { return r.f == "cas" },
		"node":        onN2,
		"node-reads":  func(r request) bool { return onN2(r) && r.f == "read" },
		"node-writes": func(r request) bool { return onN2(r) && r.f != "read" },
		"key":         func(r request) bool { return r.key == "k1" },
	} {
		all[name+"-stays-down"] = madeUpRun{refuses: refuses}
		all[name+"-comes-back"] = madeUpRun{
			refuses: func(r request) bool { return refuses(r) && untilBack(r) }}
	}
	return all
}

// save writes the directory of the run, and returns its path.
func (m madeUpRun) save(t *testing.T, name string) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), name)
	if err := os.CopyFS(dir, fstest.MapFS{"history.jsonl": {Data: []byte(m.history())},
		"nodes/n1.log": {}, "nodes/n2.log": {Data: []byte(m.log + "\n")}, "nodes/n3.log": {},
	}); err != nil {
		t.Fatal(err)
	}
	return dir
}

// historyText writes a history without today's types, so that it stays the same.
type historyText struct {
	strings.Builder
	ops int
	now time.Duration
}

func (h *historyText) add(format string, args ...any) {
	h.now += time.Millisecond
	fmt.Fprintf(h, `{"index":%d,"time_ns":%d,%s}`+"\n", h.ops, h.now, fmt.Sprintf(format, args...))
	h.ops++
}

func (h *historyText) observe(f, node, value string) {
	h.add(`"process":"observer","type":"info","f":%q,"node":%q,"value":%s`, f, node, value)
}

func (h *historyText) fault(name, action, outcome string) {
	h.add(`"process":"nemesis","type":"info","f":%q,"value":{"step":1,"action":%q,"outcome":%q,"nodes":["n3"],"majority":true}`,
		name, action, outcome)
}

func (m madeUpRun) history() string {
	var h historyText
	fault, serves := "pause", ""
	if m.silent {
		fault, serves = "kill", "leader"
	}
	fmt.Fprintf(&h, `{"format":"raftcheck-history","version":1,"workload":"register","model":"register",`+
		`"nodes":["n1","n2","n3"],"recovery_limit_ns":2000000000,"availability_limit_ns":2000000000,`+
		`"alarms":{"patterns":[{"name":"corruption","match":"is corrupt"}]},"crash_states":%t,"serves":%q}`+"\n",
		m.observed == "crash_state_failed", serves)
	h.observe("status", "n1", `{"role":"leader","term":1}`)
	h.observe("status", "n2", `{"role":"follower","leader":"n1","term":1}`)
	h.observe("status", "n3", `{"role":"follower","leader":"n1","term":1}`)
	values := map[string]int{}
	const round = 100 * time.Millisecond
	for at := time.Duration(0); at < endAt; at += round {
		switch h.now = max(h.now, at); at {
		case faultAt:
			h.fault(fault, "inject", "installed")
			if m.silent {
				h.observe("exit", "n3", `{"code":137,"asked":true}`)
			}
		case healAt:
			h.fault(fault, "heal", "healed")
			if m.always { // only the final reads are demanded of a node that never served
				h.observe("phase", "", `"final"`)
			}
		}
		for i, node := range []string{"n1", "n2", "n3"} {
			if node == "n3" && faultAt <= at && at < healAt {
				continue
			}
			for _, f := range []string{"write", "cas", "read"} {
				m.serve(&h, request{f, node, fmt.Sprint("k", (int(at/round)+i)%2), at}, values)
			}
		}
	}
	h.observe("final_status", "n1", `{"role":"leader","term":1}`)
	h.observe("final_status", "n2", `{"role":"follower","term":1}`)
	if m.observed != "" {
		h.now = 35 * time.Second // a follower may lag for 20 s
		h.observe(m.observed, "n2", m.value)
	}
	return h.String() + fmt.Sprintf(`{"complete":true,"ops":%d}`+"\n", h.ops)
}

// serve adds a request and its response. values has the value of each key.
func (m madeUpRun) serve(h *historyText, r request, values map[string]int) {
	next, value := h.ops, fmt.Sprint(h.ops)
	switch r.f {
	case "read":
		next, value = values[r.key], fmt.Sprint(values[r.key])
	case "cas":
		value = fmt.Sprintf("[%d,%d]", values[r.key], next)
	}
	op := fmt.Sprintf(`"process":0,"f":%q,"node":%q,"key":%q`, r.f, r.node, r.key)
	h.add(`"type":"invoke",%s,"value":%s`, op, value)
	if m.refuses != nil && (m.always || r.at >= healAt) && m.refuses(r) {
		h.add(`"type":"fail",%s,"error":%q`, op,
			cmp.Or(m.err, fmt.Sprintf("%s %s: no lease in term 3", r.f, r.key)))
		return
	}
	values[r.key] = next
	if r.f == "cas" {
		value = `{"swapped":true}`
	}
	h.add(`"type":"ok",%s,"value":%s`, op, value)
}

// failingRuns returns the paths of runs with each family of finding: real runs with anomalies and
// broken rules of Raft, and made-up runs with crashes, alarms, outages or no verdict.
func failingRuns(t *testing.T) (paths []string) {
	t.Helper()
	for _, name := range []string{"bug-B11-ack-before-fsync", "bug-B27-ack-before-commit",
		"bug-F08-leave-joint-early", "bug-G01-retry-applied-twice", "fake-append", "fake-bank",
		"fake-counter", "fake-crash-mixed", "fake-early-ack-append", "fake-lock", "fake-queue",
		"fake-set", "fake-torn-reads-append", "fake-torn-reads-bank",
		"fake-twice-applied-counter-retry", "register-stale"} {
		path, err := filepath.Abs(filepath.Join("../../e2e/savedruns/testdata", name+".zip"))
		if err != nil {
			t.Fatal(err)
		}
		paths = append(paths, path)
	}
	for name, m := range madeUpRuns() {
		paths = append(paths, m.save(t, name))
	}
	paths = append(paths, saveFaultyRegisters(t)...)
	slices.SortFunc(paths, func(a, b string) int {
		return cmp.Compare(filepath.Base(a), filepath.Base(b))
	})
	return paths
}
