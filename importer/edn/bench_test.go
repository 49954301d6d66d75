package edn

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"runtime"
	"syscall"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/importer"
)

// BenchmarkRead reads operations as EDN and in raftcheck's format. "x" is the CPU time for EDN
// divided by that for raftcheck's format.
func BenchmarkRead(b *testing.B) {
	h := registers(200_000)
	var ours, theirs bytes.Buffer
	rec, err := history.NewRecorder(&ours, history.Header{})
	if err != nil {
		b.Fatal(err)
	}
	for op := range h.Ops.All() {
		if err := rec.Append(op); err != nil {
			b.Fatal(err)
		}
	}
	if err := rec.Close(); err != nil {
		b.Fatal(err)
	}
	if err := Write(&theirs, h); err != nil {
		b.Fatal(err)
	}
	var own, edn time.Duration
	for b.Loop() {
		begin := cpuTime(b)
		if _, err := history.Read(bytes.NewReader(ours.Bytes())); err != nil {
			b.Fatal(err)
		}
		middle := cpuTime(b)
		r, err := importer.Read(bytes.NewReader(theirs.Bytes()), importer.Options{})
		if err != nil || r.History.Ops.Len() != h.Ops.Len() {
			b.Fatal(err)
		}
		own, edn = own+middle-begin, edn+cpuTime(b)-middle
	}
	b.ReportMetric(float64(edn)/float64(own), "x")
	b.ReportMetric(own.Seconds()/float64(b.N), "s/own")
	b.ReportMetric(edn.Seconds()/float64(b.N), "s/edn")
}

// cpuTime runs the garbage collector and returns the CPU time that this process has used.
func cpuTime(b *testing.B) time.Duration {
	b.Helper()
	runtime.GC()
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		b.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// registers generates n operations on 20 registers by 10 clients.
func registers(n int) *history.History {
	rng := rand.New(rand.NewPCG(1, 1))
	h := &history.History{Complete: true}
	var open [10]*history.Op
	now := time.Duration(0)
	for begun, ended := 0, 0; ended < n; {
		p := rng.IntN(len(open))
		now += time.Duration(1000 + rng.IntN(100_000))
		if op := open[p]; op != nil {
			op.Type, op.Time = history.Ok, now
			if op.F == "read" {
				op.Value = json.RawMessage(fmt.Sprint(begun))
			}
			h.Ops.Append(*op)
			open[p] = nil
			ended++
			continue
		}
		if begun == n {
			continue
		}
		begun++
		op := &history.Op{Process: history.Process(p), Type: history.Invoke, F: "read", Time: now,
			Key: fmt.Sprintf("k%d", rng.IntN(20)), Node: fmt.Sprintf("n%d", p%5+1)}
		if rng.IntN(2) == 0 {
			op.F, op.Value = "write", json.RawMessage(fmt.Sprint(begun))
		}
		h.Ops.Append(*op)
		open[p] = op
	}
	return h
}
