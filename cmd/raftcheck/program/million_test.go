//go:build unix

package program

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// writeLongHistory writes a correct history of n operations to path, by ten clients on a hundred
// keys at a time.
func writeLongHistory(tb testing.TB, path string, n int) {
	tb.Helper()
	rec, err := history.Create(path, history.Header{
		Workload: "register", Model: "cas-register", System: "raftkv", Nodes: []string{"n1", "n2", "n3"},
		Functions: []string{"read", "write"},
	})
	if err != nil {
		tb.Fatal(err)
	}
	const clients = 10
	now := time.Duration(0)
	values := map[string]string{}
	found := 0 // reads that returned a written value
	put := func(op history.Op) {
		now += 5 * time.Microsecond
		op.Time = now
		if err := rec.Append(op); err != nil {
			tb.Fatal(err)
		}
	}
	for at := 0; at < n; at += clients {
		var begun [clients]history.Op
		for p := range clients {
			i := at + p
			op := history.Op{Process: history.Process(p), Type: history.Invoke, F: "read",
				Key: fmt.Sprintf("k%d", i/50_000*100+i/2*7%100), Node: fmt.Sprintf("n%d", i%3+1)}
			if i%2 == 0 {
				op.F, op.Value = "write", []byte(strconv.Itoa(i))
			}
			begun[p] = op
			put(op)
		}
		for _, op := range begun {
			op.Type = history.Ok
			if op.F == "write" {
				values[op.Key] = string(op.Value)
			} else if op.Value = []byte("null"); values[op.Key] != "" {
				op.Value = []byte(values[op.Key])
				found++
			}
			put(op)
		}
	}
	if found < n/3 {
		tb.Fatalf("only %d of %d operations read something: too easy to check", found, n)
	}
	if err := rec.Close(); err != nil {
		tb.Fatal(err)
	}
}

// BenchmarkLongHistories fails if checking, showing or drawing a history of a million calls takes
// more than a GiB of memory, or checking one of five million.
func BenchmarkLongHistories(b *testing.B) {
	dir := b.TempDir()
	program := filepath.Join(dir, "raftcheck")
	if out, err := exec.Command("go", "build", "-o", program, "..").CombinedOutput(); err != nil {
		b.Fatalf("%v: %s", err, out)
	}
	for _, c := range []struct {
		args  []string
		n     int
		limit float64 // MiB
	}{
		{[]string{"check"}, 1_000_000, 1024},
		{[]string{"show"}, 1_000_000, 1024},
		{[]string{"show", "--format", "html"}, 1_000_000, 1024},
		{[]string{"check"}, 5_000_000, 1024},
	} {
		b.Run(fmt.Sprintf("%v/%d", c.args, c.n), func(b *testing.B) {
			file := filepath.Join(dir, fmt.Sprint(c.n))
			if _, err := os.Stat(file); err != nil {
				writeLongHistory(b, file, c.n)
			}
			for b.Loop() {
				if mib := memoryOf(b, program, append(c.args, file)...); mib > c.limit {
					b.Errorf("%v of %d operations took %.0f MiB", c.args, c.n, mib)
				}
			}
		})
	}
}

// memoryOf runs a program and returns its maximum memory usage in MiB.
func memoryOf(b *testing.B, program string, args ...string) float64 {
	cmd := exec.Command(program, args...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if cmd.ProcessState == nil || cmd.ProcessState.ExitCode() > exit.Unknown {
		b.Fatalf("%v: %.2000s", err, out)
	}
	usage, ok := cmd.ProcessState.SysUsage().(*syscall.Rusage)
	if !ok {
		b.Skip("this system does not report the memory usage of a process")
	}
	mib := float64(usage.Maxrss) / 1024
	b.ReportMetric(mib, "MiB")
	return mib
}
