package campaign

import (
	"bytes"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/sut/raftkv"
)

const systemFile = `
node: {args: [--evil]}
program: {command: [client.sh]}
faults: {mine: {inject: {command: [rm, "\e[2J"]}}}
`

func TestOnlyAHistoryNeedsTrust(t *testing.T) {
	binary := config.Config{Binary: "bin/x"}
	file := config.Config{Binary: "bin/x", System: "s.yaml", SystemSpec: systemFile}
	for _, c := range []struct {
		why     string
		cfg     config.Config
		opts    Options
		refused bool
		shown   []string
	}{
		{"the node of raftcheck", config.Config{}, Options{}, false, []string{"./cmd/raftnode"}},
		{"an executable", binary, Options{}, true, []string{"bin/x"}},
		{"an image", config.Config{Image: "x:1"}, Options{}, true, []string{"x:1"}},
		{"a Dockerfile", config.Config{Dockerfile: "d"}, Options{}, true, []string{"Dockerfile"}},
		{"the user's executable", binary, Options{Binary: "bin/x"}, false, []string{"bin/x"}},
		{"a trusted history", file, Options{Trust: true}, false, []string{"bin/x", "--evil"}},
		{"an upgrade", config.Config{UpgradeTo: "y"}, Options{}, true, []string{"upgrade"}},
		{"options, which may be arguments and variables",
			config.Config{SystemOptions: map[string]string{"env": "LD_PRELOAD=x"}},
			Options{Binary: "bin/x"}, true, []string{"LD_PRELOAD=x"}},
		{"the commands in the system's file", file, Options{Binary: "bin/x"}, true,
			[]string{"--evil", "client.sh", `faults.mine.inject.command ["rm","\u001b[2J"]`}},
		{"the user's file and executable", file, Options{Binary: "bin/x", System: "s.yaml"}, false, nil},
		{"the user's file, with the history's executable", file, Options{System: "s.yaml"}, true, nil},
	} {
		for _, onlyHistory := range []bool{true, false} {
			var said bytes.Buffer
			p := Plan{Config: c.cfg, Options: c.opts, System: raftkv.System{}, OnlyHistory: onlyHistory}
			err := p.Announce(t.Context(), run.Env{Stdin: strings.NewReader("y\n"), Stderr: &said})
			if want := c.refused && onlyHistory; (err != nil) != want {
				t.Errorf("%s, only a history: %v: got %v, want a refusal: %v", c.why, onlyHistory, err, want)
			}
			for _, text := range c.shown {
				if !strings.Contains(said.String(), text) {
					t.Errorf("%s: %q is not shown in\n%s", c.why, text, &said)
				}
			}
		}
	}
}
