package main

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestLogsOutliveTheirRun(t *testing.T) {
	from, to := t.TempDir(), t.TempDir()
	stop, err := linkRuns(from, to)
	if err != nil {
		t.Fatal(err)
	}
	const log = "run/nodes/n1.log"
	writeFile(t, filepath.Join(from, log), "first")
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); {
		if _, err := os.Stat(filepath.Join(to, log)); err == nil {
			break
		}
		time.Sleep(time.Millisecond)
	}
	writeFile(t, filepath.Join(from, log), "last")
	if err := errors.Join(os.RemoveAll(filepath.Join(from, "run")), stop()); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(filepath.Join(to, log)); string(got) != "last" {
		t.Errorf("got %q, %v; want the last contents", got, err)
	}
}
