package main

import (
	"os"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/raftcheck/raftcheck/run/cli/exit"
)

func TestTimings(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, c := range []struct {
		flags string
		code  int
		want  []string
	}{
		{"--attempts 2 --budget 1s --runtime fake --faults pause,kill", exit.Valid, []string{
			`\| pause \| fake \| installed \| 2 \| [0-9.]+(µs|ms) \| [0-9.]+(µs|ms) \| .*stopped`,
			`\| kill \| fake \| installed \| 2 \| `}},
		{"--budget 1s --runtime fake --faults pause --markdown", exit.Valid, []string{
			`# How long faults take$`,
			`    go run ./dev timings --attempts 1 --budget 1s --runtime fake --markdown$`,
			`Measured with raftcheck \S+ on \d+ CPUs`}},
		{"--attempts 0", exit.Usage, []string{`dev: .*want 1 to`}},
		{"--faults flood", exit.Usage, []string{`dev: .*unknown fault "flood"`}},
	} {
		synctest.Test(t, func(t *testing.T) {
			var out strings.Builder
			if code := execute(t.Context(), strings.Fields("timings "+c.flags), &out, &out); code != c.code {
				t.Errorf("%s: exit code %d, want %d", c.flags, code, c.code)
			}
			for _, line := range c.want {
				if len(regexp.MustCompile("(?m)^"+line).FindAllString(out.String(), -1)) != 1 {
					t.Errorf("%s: want one line that matches %s:\n%s", c.flags, line, &out)
				}
			}
		})
	}
	if left, err := os.ReadDir("."); err != nil || len(left) > 0 {
		t.Errorf("the runs have left %v behind (error: %v)", left, err)
	}
}
