package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// group is a kind of process.
type group int

const (
	other group = iota
	nodes
	harness
)

func groupOf(name string) group {
	switch name {
	case "raftnode", "node": // on Docker, and without it
		return nodes
	case "raftcheck", "gate", "exe": // without Docker, raftcheck starts itself as /proc/self/exe
		return harness
	}
	return other
}

// cost is what the machine did during a command. Processor times are in seconds.
type cost struct {
	took       time.Duration
	busy, idle float64
	// by lacks what a process used between its last sample and its exit.
	by map[group]float64
}

const (
	sampleInterval = 500 * time.Millisecond
	ticksPerSecond = 100 // the unit of times in /proc
)

// costOf measures the machine while do runs.
func costOf(do func() error) (cost, error) {
	idle, processors, err := idleTime()
	if err != nil {
		return cost{}, err
	}
	c, last, began := cost{by: map[group]float64{}}, processes(), time.Now()
	done := make(chan error)
	go func() { done <- do() }()
	for c.took == 0 {
		select {
		case err = <-done:
			c.took = time.Since(began)
		case <-time.After(sampleInterval):
		}
		now := processes()
		for id, p := range now {
			c.by[p.group] += max(0, p.seconds-last[id].seconds)
		}
		last = now
	}
	idleAfter, _, readErr := idleTime()
	// The kernel measures idle time, but only samples busy time, and misses short bursts of work.
	c.idle = idleAfter - idle
	c.busy = float64(processors)*c.took.Seconds() - c.idle
	return c, errors.Join(err, readErr)
}

// idleTime returns the idle seconds of all CPUs since the machine started, and their number.
func idleTime() (seconds float64, processors int, err error) {
	text, err := os.ReadFile("/proc/stat")
	if err != nil {
		return 0, 0, err
	}
	var busy, idle, disk float64
	_, err = fmt.Sscanf(string(text), "cpu %f %f %f %f %f", &busy, &busy, &busy, &idle, &disk)
	return (idle + disk) / ticksPerSecond, strings.Count(string(text), "\ncpu"), err
}

type process struct {
	group   group
	seconds float64
}

// processes returns all processes, by their IDs.
func processes() map[string]process {
	all := map[string]process{}
	entries, _ := os.ReadDir("/proc") // idleTime reports that it is missing
	for _, e := range entries {
		if e.Name()[0] > '9' {
			continue
		}
		text, _ := os.ReadFile(filepath.Join("/proc", e.Name(), "stat")) // it may have exited
		_, rest, _ := strings.Cut(string(text), "(")
		name, rest, _ := strings.Cut(rest, ") ")
		var user, system float64
		if fields := strings.Fields(rest); len(fields) > 12 {
			if _, err := fmt.Sscan(fields[11]+" "+fields[12], &user, &system); err == nil {
				all[e.Name()] = process{groupOf(name), (user + system) / ticksPerSecond}
			}
		}
	}
	return all
}
