// Package cpucost measures the CPU time of a whole Linux machine by kind of process, for benchmarks
// that run raftcheck on raftnode.
package cpucost

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"time"
)

// Cost is what the machine did during a command. CPU times are in seconds.
type Cost struct {
	Took time.Duration `json:"took_ns"`
	Busy float64       `json:"busy_seconds"`
	Idle float64       `json:"idle_seconds"`
	// By splits Busy. Time that no process accounts for belongs to [Other].
	By map[Kind]float64 `json:"seconds_by_kind"`
}

const (
	sampleInterval = time.Second
	ticksPerSecond = 100 // the unit of times in /proc
)

// Of measures the machine while do runs. The cost is valid even if do fails.
func Of(do func() error) (Cost, error) {
	idle, cpus, err := idleTime()
	if err != nil {
		return Cost{}, err
	}
	c, last, began := Cost{By: map[Kind]float64{}}, processes(nil), time.Now()
	done := make(chan error)
	go func() { done <- do() }()
	for c.Took == 0 {
		select {
		case err = <-done:
			c.Took = time.Since(began)
		case <-time.After(sampleInterval):
		}
		now := processes(last)
		account(c.By, last, now)
		last = now
	}
	idleAfter, _, readErr := idleTime()
	// The kernel measures idle time, but only samples busy time, and misses short bursts of work.
	c.Idle = idleAfter - idle
	c.Busy = float64(cpus)*c.Took.Seconds() - c.Idle
	delete(c.By, Other)
	rest := c.Busy
	for _, seconds := range c.By {
		rest -= seconds
	}
	c.By[Other] = max(0, rest)
	return c, errors.Join(err, readErr)
}

// idleTime returns the idle seconds of all CPUs since the machine started, and their number.
func idleTime() (seconds float64, cpus int, err error) {
	text, err := os.ReadFile("/proc/stat")
	if err != nil {
		return 0, 0, err
	}
	var busy, idle, disk float64
	_, err = fmt.Sscanf(string(text), "cpu %f %f %f %f %f", &busy, &busy, &busy, &idle, &disk)
	return (idle + disk) / ticksPerSecond, strings.Count(string(text), "\ncpu"), err
}
