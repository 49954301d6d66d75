package lifecycle

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/cluster/docker"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
)

// The correct builds of the store, from before and after the bug.
const release, fix = "release", "fix"

// compile returns a directory with raftcheck and the builds of the store that the rows need.
func compile(t *testing.T, rows []kind) string {
	t.Helper()
	dir := t.TempDir()
	build := func(name string, env []string, args ...string) {
		cmd := exec.CommandContext(t.Context(), "go",
			append([]string{"build", "-o", filepath.Join(dir, name)}, args...)...)
		cmd.Env = append(os.Environ(), env...)
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("build %s: %v\n%s", name, err, out)
		}
	}
	build("raftcheck", nil, "-ldflags=-s", "../../cmd/raftcheck")
	var paths []string
	for _, k := range rows {
		names := []string{release, fix, k.bug}
		if k.withEarlierBug {
			names = append(names, earlierBug, k.build())
		}
		for _, name := range names {
			paths = append(paths, filepath.Join(k.store(), name))
		}
	}
	for _, path := range collect.Distinct(paths) {
		store, name := filepath.Split(path)
		static := []string{"CGO_ENABLED=0"} // for an empty image
		build(path, static, "-ldflags", "-s -X main.build="+name, "./testdata/"+store)
	}
	return dir
}

// project is the checkout of a store's maintainer, with a system file and a suite.
type project struct {
	kind
	dir, programs string
	nights        int
}

// currentBuild is the build that nights test.
const currentBuild = "image/store"

// newProject returns a project whose current build has the bug.
func newProject(t *testing.T, programs string, k kind) *project {
	t.Helper()
	p := &project{kind: k, dir: t.ArtifactDir(), programs: programs}
	start, upgrade := "binary: "+currentBuild, ""
	if k.setup == compose {
		testenv.NeedDocker(t, docker.Connect)
		start = "compose: {file: compose.yaml, nodes: [n1]}"
		p.write(t, "compose.yaml", "services: {n1: {build: image, volumes: [/data, /audit]}}\n")
		p.write(t, "image/Dockerfile", "FROM scratch\nCOPY store /\nENTRYPOINT [\"/store\"]\n")
	}
	if k.needsUpgrade {
		upgrade = fmt.Sprintf(", binary: %q, upgrade_to: %s", p.program(release), currentBuild)
	}
	p.write(t, "store.yaml", readFile(t, k.systemFile())+start+"\n")
	suite := []string{"systems: [{name: store, system: store.yaml" + upgrade + "}]"}
	if k.setup == retention {
		suite = append(suite, "retention: {nights: 1}")
	}
	suite = append(suite, "search:")
	for _, flag := range p.flags() {
		name, value, _ := strings.Cut(strings.TrimPrefix(flag, "--"), "=")
		suite = append(suite, "  "+strings.ReplaceAll(name, "-", "_")+": "+value)
	}
	p.write(t, "nightly.yaml", strings.Join(suite, "\n")+"\n")
	p.install(t, k.build())
	return p
}

// flags returns the settings of the project's runs, which keep them short and cheap.
func (p *project) flags() (flags []string) {
	settings := map[string]string{"runtime": "local", "faults": "kill", "time-limit": "2s",
		"workload": "register", "rate": "50", "concurrency": "3", "fault-interval": "1500ms",
		"fault-duration": "200ms", "on-events": "0", "max-concurrent-faults": "1", "load": "keys=2"}
	if p.setup == compose {
		settings["runtime"] = "docker"
	}
	maps.Copy(settings, p.settings)
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		flags = append(flags, "--"+name+"="+settings[name])
	}
	return flags
}

// program returns the path of a build of the store.
func (p *project) program(name string) string { return filepath.Join(p.programs, p.store(), name) }

// path resolves a path that raftcheck has reported.
func (p *project) path(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(p.dir, name)
}

// install makes a build the current build.
func (p *project) install(t *testing.T, build string) {
	t.Helper()
	p.write(t, currentBuild, readFile(t, p.program(build)))
}

func (p *project) write(t *testing.T, name, content string) {
	t.Helper()
	must(t, os.MkdirAll(filepath.Dir(p.path(name)), 0o755))
	must(t, os.WriteFile(p.path(name), []byte(content), 0o755))
}

// run runs raftcheck in the project, logs its output, and returns its exit code.
func (p *project) run(t *testing.T, args ...string) int {
	t.Helper()
	code, _ := p.output(t, args...)
	return code
}

// output is [project.run], and also returns the output.
func (p *project) output(t *testing.T, args ...string) (int, string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), filepath.Join(p.programs, "raftcheck"), args...)
	cmd.Dir, cmd.Env = p.dir, append(os.Environ(), "XDG_STATE_HOME="+p.path("state"))
	out, err := cmd.CombinedOutput()
	t.Logf("raftcheck %s: %v\n%s", strings.Join(args, " "), err, out)
	return cmd.ProcessState.ExitCode(), string(out)
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	must(t, err)
	return string(content)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
