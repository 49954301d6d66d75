package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"

	"github.com/raftcheck/raftcheck/node/sim/simulator"
)

// writeTraces runs the seeds and saves each node's trace in SEED/nodes/NODE.log, as a raftcheck run
// does.
func writeTraces(stdout, stderr io.Writer, dir string, from, count uint64) int {
	violated := 0
	for seed := from; seed < from+count; seed++ {
		res, err := writeTrace(filepath.Join(dir, strconv.FormatUint(seed, 10), "nodes"), seed)
		if err != nil {
			fmt.Fprintf(stderr, "sim: %v\n", err)
			return 254
		}
		if res.Violation != nil {
			violated++
			fmt.Fprintf(stdout, "VIOLATED seed %d: %s\n", seed, res.Violation)
		}
	}
	if violated > 0 {
		return 1
	}
	return 0
}

func writeTrace(dir string, seed uint64) (simulator.Result, error) {
	logs := map[string]*bytes.Buffer{}
	res := simulator.Tell(seed, func(node string) io.Writer {
		if logs[node] == nil {
			logs[node] = &bytes.Buffer{}
		}
		return logs[node]
	})
	err := os.MkdirAll(dir, 0o755)
	for node, log := range logs {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, node+".log"), log.Bytes(), 0o644))
	}
	return res, err
}
