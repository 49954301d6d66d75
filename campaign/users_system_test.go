package campaign

import (
	"io"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/systems/raftkv"
)

func TestARunWithTheUsersSystemFileNeedsNoTrustForIt(t *testing.T) {
	const spec = "port: 1\n"
	root := t.TempDir()
	if err := os.CopyFS(root, fstest.MapFS{"s.yaml": {Data: []byte(spec)},
		"project/s.yaml": {Data: []byte(spec)}, "project/api.proto": {Data: []byte("ours")},
		"project/sent/s.yaml": {Data: []byte(spec)}}); err != nil {
		t.Fatal(err)
	}
	t.Chdir(root + "/project")
	for _, c := range []struct {
		why, dir string
		change   func(*config.Config)
		starts   bool
	}{
		{"the same file", "store/run", func(*config.Config) {}, true},
		{"a download", root + "/Downloads/run", func(*config.Config) {}, true},
		{"the options of a search", "run",
			func(c *config.Config) { c.SystemOptions = map[string]string{"heartbeat": "0.5s"} }, true},
		{"an option that reads a file", "run",
			func(c *config.Config) { c.SystemOptions = map[string]string{"token": "file:key"} }, false},
		{"a build that only the run names", "run", func(c *config.Config) { c.Binary = "x" }, false},
		{"another text", "run", func(c *config.Config) { c.SystemSpec = "port: 2\n" }, false},
		{"another referenced file", "run",
			func(c *config.Config) { c.SystemFiles = map[string]string{"api.proto": "theirs"} }, false},
		{"a file that came with the run", "sent/run",
			func(c *config.Config) { c.System = "sent/s.yaml" }, false},
		{"a file inside the run", ".", func(*config.Config) {}, false},
		{"a file elsewhere", "run", func(c *config.Config) { c.System = root + "/s.yaml" }, false},
	} {
		p := Plan{Config: config.Config{System: "s.yaml", SystemSpec: spec}, System: raftkv.Default()}
		c.change(&p.Config)
		p.hasUsersSystem = hasUsersSystem(c.dir, p.Config)
		err := p.Announce(t.Context(), run.Env{Stdin: strings.NewReader(""), Stderr: io.Discard})
		if (err == nil) != c.starts {
			t.Errorf("%s: got %v, want a start: %t", c.why, err, c.starts)
		}
	}
}
