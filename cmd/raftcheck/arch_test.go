package main_test

import (
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const module = "github.com/raftcheck/raftcheck/"

// A rule applies to a directory and everything below it, except for paths with a rule of their own.
// Ours lists the packages of the project that it may import, others the packages outside of the
// standard library; both are prefixes. Tests may import more, but not connect the node with the
// harness.
type rule struct {
	path   string
	ours   []string
	others []string
}

// layout has the import rules of all packages.
var layout = []rule{
	// The program raftcheck contains the program raftnode, so that it can be installed alone. It uses
	// nothing but its main function, and the bugs that can be planted in it.
	{"cmd/raftcheck", []string{"=cmd/raftcheck/program"}, nil},
	{"cmd/raftcheck/program", []string{"cmd/raftcheck/internal", "=cmd/raftnode/program",
		"=node/mutants", "=internal/launcher/handover", "=internal/host/process", "=internal/finding/cause",
		"harness", "=internal/text/phrase", "nemesis", "workloads", "linearizability"},
		[]string{"github.com/spf13/", "golang.org/x/"}},
	// Packages for commands neither parse flags nor exit.
	{"cmd/raftcheck/internal", []string{"cmd/raftcheck/internal", "harness", "=internal/text/phrase",
		"=internal/finding/cause", "=internal/finding/class",
		"=internal/observe/exchange", "internal/system/deploy", "=internal/files/document", "=internal/triage/runfacts",
		"nemesis", "workloads", "linearizability", "=internal/timing"}, []string{"golang.org/x/"}},
	{"cmd/raftcheck/internal/setup/catalog", []string{"cmd/raftcheck/internal", "harness",
		"=internal/files/document", "=internal/text/phrase", "=internal/stdext/wait", "nemesis", "workloads"}, nil},
	{"cmd/raftcheck/internal/command/bisect", []string{"cmd/raftcheck/internal", "=harness/report",
		"=harness/config", "=harness/store", "=internal/files/owned"}, nil},
	{"cmd/raftcheck/internal/run/plant", []string{"harness", "nemesis", "workloads", "=internal/stdext/wait",
		"=internal/timing", "=internal/files/document"}, nil},
	{"cmd/raftcheck/internal/command/doctor", []string{"cmd/raftcheck/internal", "harness", "nemesis",
		"=internal/system/deploy", "=internal/files/document", "=internal/observe/exchange", "=internal/observe/footprint",
		"=internal/timing", "=internal/stdext/wait"}, []string{"github.com/goccy/go-yaml/"}},
	{"cmd/raftcheck/internal/command/mutanthunt", []string{"cmd/raftcheck/internal", "harness", "=node/mutants"},
		nil},
	{"cmd/raftcheck/internal/setup/provision", []string{"cmd/raftcheck/internal", "harness", "nemesis",
		"=internal/system/deploy", "=internal/system/deploy/filetree", "=internal/files/document", "=internal/triage/runfacts"},
		[]string{"github.com/raftcheck/raftcheck", "golang.org/x/"}},
	{"cmd/raftcheck/internal/setup/settings", []string{"=harness/config",
		"=internal/timing"},
		[]string{"github.com/spf13/pflag"}},
	{"cmd/raftcheck/internal/command/schema", []string{"cmd/raftcheck/internal", "harness", "=nemesis",
		"=internal/files/document", "=internal/text/phrase"},
		[]string{"github.com/invopop/jsonschema", "github.com/spf13/pflag"}},
	{"cmd/raftcheck/internal/command/suite", []string{"cmd/raftcheck/internal", "harness",
		"=internal/system/deploy", "=internal/triage/runfacts", "=internal/timing", "=nemesis"},
		[]string{"github.com/spf13/pflag"}},
	{"cmd/raftnode", []string{"cmd/raftnode", "node"}, nil},
	{strings.TrimSuffix(module, "/"), nil, nil}, // the package at the top
	{"internal", nil, nil},                      // what the agent and the harness share
	{"internal/system/deploy/compose", []string{"internal/system/deploy", "=internal/text/phrase"},
		[]string{"github.com/compose-spec/compose-go/v2/", "github.com/sirupsen/logrus"}},
	{"internal/system/deploy/infer", []string{"=internal/system/deploy/compose"}, nil},
	{"internal/system/deploy/filetree", nil, []string{"github.com/moby/patternmatcher"}},
	{"internal/system/attachspec", []string{"=harness/sut"}, nil},
	{"internal/system/capability", []string{"=harness/sut"}, nil},
	{"internal/finding/cause", []string{"=internal/finding/class"}, nil},
	{"internal/testkit/browsertest", []string{"=internal/testkit/testenv"}, []string{"github.com/go-rod/rod"}},
	{"internal/testkit/findingtest", []string{"=internal/finding/cause"},
		[]string{"github.com/gofrs/flock", "github.com/google/go-cmp/cmp"}},
	{"internal/faultinfo/crashresult", []string{"=harness/history"}, nil},
	{"internal/text/phrase", []string{"=harness/history"}, nil},
	// Decisions about failures know no report and no command.
	{"internal/triage/failure", []string{"=harness/check", "=harness/sut", "=internal/finding/cause",
		"=internal/finding/class"}, nil},
	{"internal/triage/night", []string{"=harness/history", "=harness/stats", "=internal/finding/cause",
		"=internal/finding/class", "=internal/triage/failure", "=internal/triage/runfacts"}, nil},
	{"internal/triage/runfacts", []string{"=harness/history"}, nil},
	{"internal/files/runsdir", []string{"=internal/files/owned"}, nil},
	{"internal/files/document", []string{"=internal/text/phrase"},
		[]string{"github.com/goccy/go-yaml", "golang.org/x/text/"}},

	// The harness uses the interfaces of faults, workloads, systems and checkers, but none of them.
	{"harness", []string{"=harness/cluster", "=harness/config", "=harness/driver",
		"=harness/generator", "=harness/history", "=harness/internal/timeline",
		"=harness/internal/service", "=internal/finding/class",
		"=harness/internal/alarm", "=harness/internal/usage", "=harness/sut", "=internal/stdext/wait",
		"=internal/finding/cause", "=internal/system/deploy", "=internal/text/tail", "=internal/timing"}, nil},
	{"harness/internal", nil, nil},
	{"harness/internal/alarm", []string{"=harness/history", "=harness/sut", "=internal/finding/class",
		"=internal/finding/cause", "=internal/text/tail"}, nil},
	{"harness/internal/logtimes", nil, nil},
	{"harness/internal/timeline", []string{"=harness/history", "=harness/internal/alarm"}, nil},
	{"harness/internal/service", []string{"=harness/history", "=harness/internal/timeline",
		"=harness/stats"}, nil},
	{"harness/internal/outage", []string{"=harness/history", "=harness/internal/timeline",
		"=harness/internal/service"}, nil},
	{"harness/config", []string{"=internal/files/document", "=internal/text/phrase"}, nil},
	// Tests of other projects import it, and should get as few dependencies as possible.
	{"harness/raftchecktest", nil, nil},
	{"harness/driver", []string{"=harness/history", "=harness/sut", "=internal/observe/exchange"}, nil},
	{"harness/sut", []string{"=harness/sut"}, nil},
	{"harness/sut/internal", []string{"=harness/sut", "harness/sut/internal"},
		[]string{"github.com/klauspost/compress"}},
	{"harness/sut/web", []string{"=harness/sut", "harness/sut/internal"}, nil},
	// Adapters share the HTTP client, but do not import each other.
	{"harness/sut/raftkv", []string{"=harness/sut", "harness/sut/internal"}, nil},
	{"harness/sut/etcd", []string{"=harness/sut", "=harness/sut/web"}, nil},
	{"harness/sut/nats", []string{"=harness/sut", "=internal/observe/exchange"},
		[]string{"github.com/nats-io/nats.go"}},
	{"harness/sut/driver", []string{"=harness/sut", "=harness/config", "harness/sut/driver/internal",
		"=harness/sut/internal/httpclient",
		"=harness/internal/alarm", "=internal/files/document", "=internal/observe/exchange", "=internal/observe/logevent",
		"internal/system/deploy", "=internal/host/process", "=internal/text/phrase", "=internal/text/tail", "=internal/stdext/wait"},
		[]string{"golang.org/x/sys"}},
	{"harness/sut/driver/internal/sqlclient", []string{"=harness/sut", "harness/sut/internal",
		"=harness/sut/driver/internal/transport", "=internal/observe/exchange", "=linearizability/txn"},
		[]string{"github.com/jackc/pgx/v5/pgconn", "github.com/go-sql-driver/mysql"}},
	{"harness/sut/driver/internal/transport",
		[]string{"=harness/sut", "harness/sut/internal", "=internal/observe/exchange", "=internal/text/phrase"},
		[]string{"github.com/bufbuild/protocompile", "google.golang.org/protobuf/"}},
	// The agents' protocol defines the parameters of faults.
	{"harness/cluster", []string{"harness/cluster", "=harness/sut", "=internal/stdext/wait",
		"=nemesis/agent/wire", "=internal/timing"}, nil},
	{"harness/cluster/attach", []string{"=harness/cluster", "=harness/cluster/internal/pod",
		"=harness/sut", "=internal/host/process", "=internal/text/tail", "=internal/stdext/wait"},
		[]string{"github.com/gofrs/flock", "github.com/moby/sys/atomicwriter",
			"github.com/shirou/gopsutil/v4/process"}},
	{"harness/cluster/bench", []string{"=internal/testkit/cpucost"}, nil},
	// The runtimes start agents, so they use the agents' protocol, but nothing else of the nemesis.
	{"harness/cluster/beside", []string{"=internal/observe/footprint", "=harness/cluster", "=harness/sut",
		"=nemesis/agent/wire"}, []string{"golang.org/x/"}},
	{"harness/cluster/internal/pod", []string{"=harness/cluster", "=harness/cluster/beside",
		"=harness/internal/alarm", "=harness/internal/logtimes", "=harness/sut", "=internal/system/deploy",
		"=internal/host/process", "=nemesis/agent/wire"},
		[]string{"golang.org/x/"}},
	{"harness/cluster/docker", []string{"=harness/cluster", "=harness/cluster/beside",
		"=internal/launcher/resident",
		"=harness/cluster/dynamic", "=harness/cluster/internal/pod", "=harness/scratch",
		"=internal/system/deploy", "=internal/system/deploy/filetree", "=internal/launcher/handover",
		"=harness/history", "=harness/sut", "=internal/text/tail", "=internal/stdext/wait", "=nemesis/agent/wire"},
		[]string{"github.com/containerd/errdefs", "github.com/distribution/reference",
			"github.com/docker/", "github.com/magiconair/properties",
			"github.com/moby/go-archive", "github.com/moby/moby/api/", "github.com/moby/moby/client",
			"github.com/testcontainers/testcontainers-go", "golang.org/x/",
			"google.golang.org/protobuf/encoding/protowire"}},
	{"harness/cluster/local", []string{"=harness/cluster", "=harness/cluster/beside",
		"=harness/cluster/internal/pod", "=harness/sut", "=internal/files/owned", "=internal/text/tail",
		"=internal/host/process", "=internal/host/thread", "=nemesis/agent/wire"},
		[]string{"golang.org/x/", "github.com/vishvananda/"}},
	// The node of the conformance suite is a program of its own, which also contains the agent.
	{"harness/cluster/clustertest/testnode", []string{"nemesis/agent", "=internal/launcher/handover"},
		[]string{"golang.org/x/"}},
	{"harness/generator", []string{"=harness/history"}, nil},
	{"harness/history", []string{"=harness/internal/jsonscan"}, []string{"github.com/klauspost/compress"}},
	{"harness/importer", []string{"=harness/history", "=harness/internal/jsonscan", "harness/importer",
		"=internal/files/document"},
		[]string{"github.com/itchyny/gojq", "github.com/klauspost/compress", "golang.org/x/text"}},
	{"harness/check", []string{"=harness/history", "=internal/finding/cause", "=harness/internal/jsonscan",
		"=internal/timing",
		"=harness/internal/alarm", "=harness/stats", "=internal/finding/limit", "harness/check/internal",
		"=internal/text/tail", "=harness/internal/outage", "=harness/internal/service",
		"=internal/finding/class", "=harness/internal/timeline", "=harness/internal/usage"}, nil},
	{"harness/scratch", []string{"=internal/files/owned"}, []string{"golang.org/x/"}},
	{"harness/store", []string{"=harness/config", "=harness/history", "=harness/check",
		"=harness/scratch"},
		[]string{"github.com/klauspost/compress", "golang.org/x/sys"}},
	// The site builds on suites, and suites build on the report of one run.
	{"harness/report", []string{"=harness/check", "=harness/internal/timeline",
		"harness/report/internal", "=internal/triage/runfacts"}, nil},
	{"harness/report/internal/render", []string{"=harness/check"}, nil},
	{"harness/report/internal/runreport", []string{"=harness/history", "=harness/check",
		"=harness/internal/alarm", "=harness/internal/logtimes", "=harness/internal/service",
		"=internal/finding/cause", "=harness/internal/timeline", "=harness/internal/usage",
		"=harness/internal/outage",
		"=harness/report/internal/render", "=harness/stats", "=internal/observe/logevent", "=internal/text/tail",
		"=internal/timing", "=internal/finding/class", "=internal/triage/runfacts"}, nil},
	{"harness/report/internal/suitereport", []string{"=harness/history", "=harness/check",
		"=internal/finding/cause", "=harness/report/internal/render",
		"=harness/report/internal/runreport", "=harness/stats", "=internal/finding/class",
		"=internal/triage/runfacts", "=internal/timing"}, nil},
	{"harness/report/internal/webserver", []string{"=harness/history", "=harness/check",
		"=harness/internal/timeline", "harness/report/internal"}, nil},

	// Faults name their requirements as the agents do.
	{"nemesis", []string{"=harness/history", "=harness/generator", "=harness/cluster",
		"=harness/sut", "=internal/files/document", "=internal/text/phrase", "=internal/stdext/wait",
		"=internal/observe/logevent", "=nemesis/agent/wire", "=internal/timing"}, nil},
	{"internal/testkit/sqltest", []string{"=internal/testkit/testenv", "=internal/stdext/wait"}, nil},
	{"internal/host/thread", nil, []string{"golang.org/x/sys"}},
	{"internal/host/process", nil, []string{"golang.org/x/sys"}},
	{"internal/launcher/resident", []string{"=internal/launcher/handover", "=internal/host/process"}, nil},
	{"nemesis/agent", []string{"nemesis/agent", "=internal/launcher/handover", "=internal/text/tail",
		"=internal/observe/footprint", "=internal/host/process", "=internal/launcher/resident", "=internal/host/thread"},
		[]string{"github.com/google/nftables", "github.com/hanwen/go-fuse/v2", "github.com/vishvananda/",
			"github.com/moby/sys/mountinfo", "golang.org/x/"}},
	{"workloads", []string{"=harness/check", "=harness/generator", "=harness/history",
		"=internal/finding/class", "=harness/stats", "=internal/finding/limit",
		"=harness/sut", "=internal/text/phrase", "=internal/stdext/wait", "=linearizability",
		"=linearizability/txn", "=linearizability/unique", "workloads/internal"}, nil},
	{"workloads/internal", []string{"=harness/check", "=harness/history", "=internal/finding/limit",
		"=internal/finding/class", "=harness/sut",
		"=internal/text/phrase", "=linearizability", "=linearizability/txn", "workloads/internal"}, nil},
	{"linearizability", []string{"=harness/check", "=harness/history", "=internal/finding/limit",
		"=internal/finding/cause", "=internal/finding/class", "linearizability"},
		[]string{"github.com/anishathalye/porcupine"}},
	{"linearizability/edn", []string{"=harness/history", "=harness/importer"}, nil},
	{"linearizability/bench", []string{"=harness/check", "=harness/history", "linearizability"},
		[]string{"github.com/anishathalye/porcupine", "golang.org/x/"}},
	{"node", []string{"node"}, []string{"golang.org/x/"}},
	{"node/mutants/bench", []string{"node/mutants", "=internal/testkit/cpucost"}, nil},
	{"node/mutants", []string{"node"}, []string{"github.com/bluekeyes/go-gitdiff"}},
}

// ruleOf returns the most specific rule for a package.
func ruleOf(path string) *rule {
	var best *rule
	for i := range layout {
		if within(path, layout[i].path) && (best == nil || len(layout[i].path) > len(best.path)) {
			best = &layout[i]
		}
	}
	return best
}

func within(path, dir string) bool { return path == dir || strings.HasPrefix(path, dir+"/") }

// allows reports whether the rule allows the import of path. A prefix with "=" in front allows only
// that package, without the ones below it.
func (r *rule) allows(path string) bool {
	if inner, ok := strings.CutPrefix(path, module); ok {
		if slices.Contains([]string{"internal/system/topology", "internal/text/shell", "internal/faultinfo/failpoint",
			"internal/faultinfo/crashstate", "internal/faultinfo/crashresult", "internal/observe/coverage", "internal/observe/antithesis",
			"internal/stdext/collect", "internal/text/phrase", "internal/files/runsdir", "internal/host/cgroup",
			"internal/observe/childcrash", "internal/system/attachspec", "internal/finding/reason",
			"internal/faultinfo/faultname", "internal/faultinfo/faultrecord", "internal/text/secret", "internal/host/cputime"},
			inner) { // for all layers but the node
			return !within(r.path, "node") && !within(r.path, "cmd/raftnode")
		}
		if inner == "internal/system/capability" { // the private part of package sut
			inner = "harness/sut"
		}
		if (inner == "internal/triage/failure" || inner == "internal/triage/night" || inner == "internal/text/webpage") &&
			(within(r.path, "cmd/raftcheck") || within(r.path, "harness/report")) {
			return true // commands ask them, and reports show their answers
		}
		return slices.ContainsFunc(r.ours, func(p string) bool {
			if exact, ok := strings.CutPrefix(p, "="); ok {
				return inner == exact
			}
			return within(inner, p)
		})
	}
	first, _, _ := strings.Cut(path, "/")
	if !strings.Contains(first, ".") {
		return true // the standard library
	}
	return slices.ContainsFunc(r.others, func(p string) bool { return strings.HasPrefix(path, p) })
}

// pkg is a package in the output of `go list`.
type pkg struct {
	ImportPath, Dir, Name, Doc string
	// GoFiles are the files for this platform, without tests.
	GoFiles, Imports, TestImports, XTestImports []string
}

func (p pkg) path() string { return strings.TrimPrefix(p.ImportPath, module) }

// root returns the top directory of the checkout.
func root(t *testing.T) string {
	t.Helper()
	dir, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(dir, "go.mod")); err != nil {
		t.Fatal(err)
	}
	return dir
}

// packages lists the packages of the project. It is slow, so it runs only once.
var packages = sync.OnceValues(func() ([]pkg, error) {
	cmd := exec.Command("go", "list", "-json", "./...")
	cmd.Dir = filepath.Join("..", "..")
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	var ps []pkg
	for dec := json.NewDecoder(out); ; {
		var p pkg
		if err := dec.Decode(&p); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, errors.Join(err, cmd.Wait())
		}
		ps = append(ps, p)
	}
	return ps, cmd.Wait()
})

func allPackages(t *testing.T) []pkg {
	t.Helper()
	ps, err := packages()
	if err != nil {
		t.Fatalf("list packages: %v", err)
	}
	if len(ps) < 10 {
		t.Fatalf("got %d packages, which cannot be all", len(ps))
	}
	return ps
}

func TestImportsFollowTheRules(t *testing.T) {
	for _, p := range allPackages(t) {
		r := ruleOf(p.path())
		if r == nil {
			t.Errorf("%s: there is no rule for it in the design", p.path())
			continue
		}
		for _, imp := range p.Imports {
			if !r.allows(imp) {
				t.Errorf("%s imports %s, which %s may not", p.path(),
					strings.TrimPrefix(imp, module), r.path)
			}
		}
	}
}

func TestTheRuleOfImportsCanFail(t *testing.T) {
	for _, c := range []struct {
		why, from, to string
		want          bool
	}{
		{"the node is a black box", "harness/driver", module + "node/raft", false},
		{"the node knows no harness", "node/server", module + "harness/history", false},
		{"the node counts its own majorities", "node/raft", module + "internal/system/topology", false},
		{"the node may import its own", "node/server", module + "node/raft", true},
		{"the harness knows no workload", "harness", module + "workloads", false},
		{"the harness knows no specific system", "harness", module + "harness/sut/raftkv", false},
		{"a leaf of the harness", "harness", module + "harness/sut", true},
		{"a client, not the engine", "harness/cluster/docker", "github.com/moby/moby/v2/daemon", false},
		{"testcontainers' client stays in one package", "harness", "github.com/moby/moby/client", false},
		{"the Docker client stays in one package", "harness", "github.com/docker/docker/client", false},
		{"the standard library", "harness/history", "encoding/json", true},
		{"a name that only shares a prefix", "node", module + "nodelike", false},
	} {
		if got := ruleOf(c.from).allows(c.to); got != c.want {
			t.Errorf("%s: %s imports %s: got %v want %v", c.why, c.from, c.to, got, c.want)
		}
	}
}

func TestNodeAndHarnessTestsDoNotImportEachOther(t *testing.T) {
	for _, p := range allPackages(t) {
		isNode := within(p.path(), "node") || within(p.path(), "cmd/raftnode")
		for _, imp := range slices.Concat(p.TestImports, p.XTestImports) {
			inner, ours := strings.CutPrefix(imp, module)
			if inner == "internal/testkit/testenv" {
				continue // it is part of neither, and only tests import it
			}
			if ours && isNode != within(inner, "node") && isNode != within(inner, "cmd/raftnode") {
				t.Errorf("a test of %s imports %s", p.path(), inner)
			}
		}
	}
}

// A module that has raftcheck as a tool selects the versions of its libraries. This package of
// docker/cli returns the types of one Docker client up to version 28, and of the other from 29 on.
func TestNoImportDependsOnTheVersionOfDockerCLI(t *testing.T) {
	const unstable = "github.com/docker/cli/cli/context/docker"
	for _, p := range allPackages(t) {
		if slices.Contains(p.Imports, unstable) {
			t.Errorf("%s imports %s; see harness/cluster/docker/context.go", p.path(), unstable)
		}
	}
}

func TestTopLevelEntries(t *testing.T) {
	want := []string{
		".ci", ".dockerignore", ".github", ".gitignore", ".golangci.yml", "CHANGELOG.md",
		"CONTRIBUTING.md", "Dockerfile", "LICENSE", "Makefile", "README.md", "action.yml", "cmd",
		"docker-compose.yml", "docs", "examples", "go.mod", "go.sum", "harness", "internal",
		"linearizability", "nemesis", "node", "schemas",
		"sources.go", "sources_test.go", "trace", "workloads",
	}
	// Files that git ignores, and temporary files of other work.
	mayBe := []string{".git", "bin", "dist", "store"}
	entries, err := os.ReadDir(root(t))
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, e := range entries {
		if !slices.Contains(mayBe, e.Name()) {
			got = append(got, e.Name())
		}
	}
	slices.Sort(got)
	if d := cmp.Diff(got, want); d != "" {
		t.Errorf("(-got +want)\n%s", d)
	}
}

func TestNoFileContainsMachinePaths(t *testing.T) {
	err := filepath.WalkDir(root(t), func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		rel := strings.TrimPrefix(name, root(t)+string(filepath.Separator))
		if d.IsDir() {
			if rel == ".git" || rel == "bin" || rel == "dist" || rel == "store" {
				return fs.SkipDir
			}
			return nil
		}
		if !slices.Contains([]string{".go", ".md", ".yml", ".patch", ""}, path.Ext(rel)) {
			return nil
		}
		b, err := os.ReadFile(name)
		if err != nil {
			return err
		}
		for _, word := range []string{"/home" + "/", "/root" + "/", "/work" + "/", "../" + "shared"} {
			if strings.Contains(string(b), word) {
				t.Errorf("%s holds %q", rel, word)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
