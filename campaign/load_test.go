package campaign

import (
	"runtime"
	"testing"

	"github.com/shirou/gopsutil/v4/cpu"
)

func TestLoadIsThatOfTheAllowedCPUs(t *testing.T) {
	machine := []cpu.TimesStat{{CPU: "cpu0", Idle: 10}, {CPU: "cpu1", Idle: 10},
		{CPU: "cpu4", User: 10}, {CPU: "cpu5", System: 10}}
	for _, c := range []struct {
		why     string
		allowed []int
		want    float64
	}{
		{"our CPUs are full", []int{4, 5}, 1},
		{"only other CPUs are full", []int{1}, 0},
		{"the mask is not known", nil, 0.5},
		{"a container sees only its CPUs, with other numbers", []int{4, 5, 6, 7}, 0.5},
	} {
		if got := sumCPUTimes(machine, c.allowed).load(); got != c.want {
			t.Errorf("%s: got the load %v, want %v", c.why, got, c.want)
		}
	}
	if got := allowedCPUs(); runtime.GOOS == "linux" && len(got) != runtime.NumCPU() {
		t.Errorf("got the CPUs %v, want %d", got, runtime.NumCPU())
	}
}
