package clusters

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster/docker"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/internal/testkit/sqltest"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// smallStore has one node, and switchable bugs.
const smallStore = "e2e/lifecycle/testdata/store"

// inNewDirectory returns raftcheck with an empty working directory and cache, as a colleague has.
func inNewDirectory(t testing.TB) command {
	t.Helper()
	if needLocalRuntime(t); runtime.GOARCH != "amd64" {
		t.Skip("the runtime sim needs amd64")
	}
	return command{path: raftcheck.path, dir: t.TempDir(),
		env: []string{"XDG_CACHE_HOME=" + t.TempDir()}}
}

func TestASimulatedSeedGivesTheSameBytes(t *testing.T) {
	t.Parallel()
	c := inNewDirectory(t)
	for _, dir := range []string{"first", "second"} {
		if code, _, _ := c.run(t, "test", "--runtime=sim", "--image", raftnode, "--nodes=3", "--seed=7",
			"--workload=register", "--rate=30", "--time-limit=8s", "--runs-dir", dir); code != exit.Valid {
			t.Fatalf("exit code %d, want %d", code, exit.Valid)
		}
	}
	for _, name := range []string{"history.jsonl", "nodes/n1.log", "nodes/n2.log", "nodes/n3.log"} {
		if readFile(t, c.dir, "first/latest", name) != readFile(t, c.dir, "second/latest", name) {
			t.Errorf("the runs differ in %s", name)
		}
	}
}

func TestASimulatedFailureIsReplayedExactlyFromItsHistory(t *testing.T) {
	t.Parallel()
	c, colleague, programs := inNewDirectory(t), inNewDirectory(t), t.TempDir()
	for _, build := range []string{"stale-read", "fix"} {
		must(t, compile(smallStore, filepath.Join(programs, build), static(),
			"-ldflags=-s -X main.build="+build))
	}
	addFile(t, filepath.Join(c.dir, "store.yaml"), readFile(t, checkout, smallStore+".yaml"))
	if code, _, _ := c.run(t, "test", "--runtime=sim", "--system=store.yaml", "--nodes=1", "--seed=1",
		"--binary", filepath.Join(programs, "stale-read"), "--workload=register", "--faults=kill",
		"--rate=50", "--load=keys=2", "--time-limit=3s"); code != exit.Invalid {
		t.Fatalf("exit code %d, want %d", code, exit.Invalid)
	}
	history := readFile(t, c.dir, "store/latest/history.jsonl")
	must(t, os.RemoveAll(c.dir))
	for _, r := range []struct {
		name, history, build, want string
		code                       int
	}{
		{"the same run", history, "stale-read", "the repetition was identical", exit.Invalid},
		{"an edited history", strings.Replace(history, `"value":"work"`, `"value":"Work"`, 1),
			"stale-read", "their histories at operation 0; measuring a rate", exit.Invalid},
		// One pass of the saved schedule is no fix.
		{"another build", history, "fix", "since the store has another build", exit.Unknown},
	} {
		addFile(t, filepath.Join(colleague.dir, "history.jsonl"), r.history)
		code, stdout, _ := colleague.run(t, "replay", "history.jsonl", "--trust", "-n=1",
			"--runs-dir", r.name, "--binary", filepath.Join(programs, r.build))
		if code != r.code || !strings.Contains(stdout, r.want) {
			t.Errorf("%s: exit code %d, want %d and %q", r.name, code, r.code, r.want)
		}
	}
}

// A simulation lacks most of /proc. Both builds miss a file at each start, and do without it.
func TestACrashForLackOfASimulatedFileIsNoFinding(t *testing.T) {
	t.Parallel()
	c := inNewDirectory(t)
	addFile(t, filepath.Join(c.dir, "store.yaml"), readFile(t, checkout, smallStore+".yaml"))
	for _, r := range []struct {
		build, want string
		code        int
	}{
		{"needs-proc", "needs the file /proc/vmstat", exit.Failure},
		{"crash", "the index is missing", exit.Invalid},
	} {
		must(t, compile(smallStore, filepath.Join(c.dir, r.build), static(),
			"-ldflags=-s -X main.build=reads-proc+"+r.build))
		code, stdout, stderr := c.run(t, "test", "--runtime=sim", "--system=store.yaml", "--nodes=1",
			"--seed=1", "--binary", r.build, "--workload=register", "--faults=kill", "--rate=20",
			"--time-limit=3s")
		if code != r.code || !strings.Contains(stdout+stderr, r.want) {
			t.Errorf("%s: exit code %d, want %d and %q", r.build, code, r.code, r.want)
		}
	}
}

// The colleague has another checkout of the project.
func TestAComposeFileIsSimulatedAndReplayedExactly(t *testing.T) {
	testenv.NeedDocker(t, docker.Connect)
	testenv.SkipUnlessLong(t)
	t.Parallel()
	checkOut := func() command {
		c := inNewDirectory(t)
		system, dir := copyCompose(t)
		c.dir, c.env = dir, append(c.env, "COMPOSE_PROJECT_NAME=store")
		addFile(t, filepath.Join(dir, "more.yml"), moreServices)
		addFile(t, system, strings.Replace(readFile(t, system), "file: ../docker-compose.yml",
			"file: [../docker-compose.yml, ../more.yml]", 1))
		return c
	}
	c, colleague := checkOut(), checkOut()
	if code, _, _ := c.run(t, "test", "--runtime=sim", "--system=examples/compose.yaml", "--seed=1",
		"--workload=register", "--faults=kill,membership-add", "--rate=20",
		"--time-limit=6s"); code != exit.Valid {
		t.Fatalf("exit code %d, want %d", code, exit.Valid)
	}
	if readFile(t, c.dir, "store/latest/nodes/job.service.log") == "" {
		t.Error("the log of the job is empty")
	}
	history := readFile(t, c.dir, "store/latest/history.jsonl")
	if header, _, _ := strings.Cut(history, "\n"); !strings.Contains(header, `"setup":"sha256:`) {
		t.Error("the header does not identify the setup")
	}
	addFile(t, filepath.Join(colleague.dir, "history.jsonl"), history)
	code, stdout, _ := colleague.run(t, "replay", "history.jsonl", "--trust",
		"--system=examples/compose.yaml")
	if code != exit.Valid || !strings.Contains(stdout, "the repetition was identical") {
		t.Errorf("exit code %d, want %d and an identical run", code, exit.Valid)
	}
}

// PostgreSQL has many processes, which share memory and wake each other through a signalfd.
func TestPostgresRepeatsInASimulation(t *testing.T) {
	testenv.SkipUnlessLong(t)
	t.Parallel()
	c := inNewDirectory(t)
	addFile(t, filepath.Join(c.dir, "system.yaml"), onePostgres)
	if code, _, _ := c.run(t, "test", "--runtime=sim", "--system=system.yaml", "--nodes=1", "--seed=1",
		"--system-option=bin="+sqltest.NeedPostgres(t), "--system-option=isolation=read committed",
		"--workload=append", "--consistency=serializable", "--concurrency=8", "--rate=400",
		"--faults=none", "--time-limit=2s"); code != exit.Invalid {
		t.Fatalf("exit code %d, want %d", code, exit.Invalid)
	}
	code, stdout, _ := c.run(t, "replay", "store/latest/history.jsonl", "--trust")
	if code != exit.Invalid || !strings.Contains(stdout, "the repetition was identical") {
		t.Errorf("exit code %d, want %d and an identical run", code, exit.Invalid)
	}
}

func TestDoctorSaysWhetherAStoreCanBeSimulated(t *testing.T) {
	t.Parallel()
	c := inNewDirectory(t)
	must(t, compile(smallStore, filepath.Join(c.dir, "good"), static(), "-ldflags=-s"))
	addFile(t, filepath.Join(c.dir, "store.yaml"), readFile(t, checkout, smallStore+".yaml"))
	for name, script := range map[string]string{"stops": "kill -STOP $$", "exits": "exit 1"} {
		must(t, os.WriteFile(filepath.Join(c.dir, name), []byte("#!/bin/sh\n"+script+"\n"), 0o755))
	}
	for _, r := range []struct {
		program, runtime, want string
		code                   int
	}{
		{"good", "local", "store can be simulated.*identical, and valid", exit.Valid},
		{"stops", "sim", "store cannot be simulated.*job control", exit.Unknown},
		{"exits", "sim", "store cannot be simulated.*did not start", exit.Unknown},
	} {
		code, stdout, _ := c.run(t, "doctor", "--system=store.yaml", "--runtime", r.runtime,
			"--binary", r.program)
		if code != r.code || !regexp.MustCompile(r.want+".*\n$").MatchString(stdout) {
			t.Errorf("%s: exit code %d, want %d and a last line with %q", r.program, code, r.code, r.want)
		}
	}
}

// BenchmarkRuntimes makes the same run on both runtimes, and reports the CPU time of all processes.
func BenchmarkRuntimes(b *testing.B) {
	for _, rate := range []string{"20", "500"} {
		b.Run("rate="+rate, func(b *testing.B) {
			c, cpu := inNewDirectory(b), map[string]time.Duration{}
			for b.Loop() {
				for _, name := range []string{"local", "sim"} {
					if code, _, _ := c.run(b, "test", "--runtime", name, "--image", raftnode, "--nodes=3",
						"--seed=7", "--workload=register", "--faults=kill,pause,partition-leader", "--rate",
						rate, "--time-limit=20s"); code != exit.Valid {
						b.Fatalf("exit code %d, want %d", code, exit.Valid)
					}
					cpu[name] += cpuOf(b, filepath.Join(c.dir, "store/latest"))
				}
			}
			for name, total := range cpu {
				b.ReportMetric(total.Seconds()/float64(b.N), name+"-cpu-s/op")
			}
			b.ReportMetric(cpu["sim"].Seconds()/cpu["local"].Seconds(), "sim/local")
		})
	}
}

// cpuOf returns the CPU time that a run has used.
func cpuOf(t testing.TB, dir string) (total time.Duration) {
	t.Helper()
	var times struct{ Phases []timing.Phase }
	must(t, json.Unmarshal([]byte(readFile(t, dir, "timing.json")), &times))
	for _, phase := range times.Phases {
		for _, used := range phase.CPU {
			total += used
		}
	}
	return total
}
