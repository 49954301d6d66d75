package suite

import (
	"context"
	"errors"
	"io"
	"os"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/harness/observe/coverage"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/runtest"
)

func TestCoverageOfANight(t *testing.T) {
	data, err := os.ReadFile("../../harness/observe/coverage/testdata/store.covmeta")
	meta, parseErr := coverage.ParseMeta(data)
	t.Chdir(t.TempDir())
	if err := errors.Join(err, parseErr, os.WriteFile("nightly.yaml",
		[]byte("runtime: fake\nworkloads: [register]\nseeds: [1, 2]\n"), 0o644)); err != nil {
		t.Fatal(err)
	}
	// The run with seed 1 executes put, and the run with seed 2 executes restore.
	instrumented := func(q run.Request) {
		p := &coverage.Program{System: "store", Meta: meta, Runs: 1, FirstRun: make([]int, meta.Blocks)}
		f := meta.Packages[0].Functions[q.Config.Seed]
		for i := range f.Blocks {
			p.FirstRun[f.Offset+i] = 1
		}
		q.Coverage(q.Config, &coverage.Set{Programs: []*coverage.Program{p},
			Goals: coverage.Goals{"x": {Text: `sometimes "<b>"`}}})
	}
	night := func(out string, part Shard, resume bool, each func(q run.Request, interrupt func())) {
		synctest.Test(t, func(t *testing.T) {
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			env := run.Env{Stdout: io.Discard, Stderr: io.Discard,
				Simulate: func(ctx context.Context, q run.Request) run.Result {
					each(q, interrupt)
					return runtest.Run{}.Simulate(ctx, q)
				}}
			err := Run(ctx, env, "nightly.yaml", Options{Store: "store", Out: out, Jobs: 1, Shard: part,
				Resume: resume, BudgetExhausted: "unknown", Overrides: pflag.NewFlagSet("", 0)})
			if code, _ := exit.CodeOf(err); code != exit.Valid && ctx.Err() == nil {
				t.Fatal(err)
			}
		})
	}
	whole := func(q run.Request, _ func()) { instrumented(q) }
	for part := 1; part <= 2; part++ {
		night("shared", Shard{part, 2}, false, whole)
	}
	night("first", Shard{1, 2}, false, whole)
	night("second", Shard{2, 2}, false, whole)
	err = Merge(io.Discard, []string{"first", "second"}, "first")
	if code, _ := exit.CodeOf(err); code != exit.Valid {
		t.Fatal(err)
	}
	night("resumed", Shard{}, false, func(q run.Request, interrupt func()) {
		if q.Config.Seed == 2 {
			interrupt()
			return
		}
		instrumented(q)
	})
	night("resumed", Shard{}, true, func(q run.Request, _ func()) {
		if q.Config.Seed == 2 {
			instrumented(q)
		}
	})
	for _, out := range []string{"shared", "first", "resumed"} {
		for file, want := range map[string][]string{
			"index.html":            {"46.1 % of 13 statements", "store.shutDown", "&lt;b&gt;"},
			"summary.md":            {"46.1 % of 13 statements"},
			"coverage/coverage.out": {"main.go:35.16,40.2 4 1\n"},
		} {
			text, _ := os.ReadFile(out + "/" + file)
			for _, part := range want {
				if !strings.Contains(string(text), part) {
					t.Errorf("%s/%s lacks %q", out, file, part)
				}
			}
		}
		night(out, Shard{}, false, func(run.Request, func()) {})
		for _, dir := range []string{coverage.Folder, shardsFolder} {
			if exists(out + "/" + dir) {
				t.Errorf("%s/%s is left after a night without coverage", out, dir)
			}
		}
	}
}
