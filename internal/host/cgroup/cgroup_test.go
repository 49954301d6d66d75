package cgroup

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"
)

func TestQuotas(t *testing.T) {
	for name, c := range map[string]struct {
		own   string
		files map[string]string // below Root
		want  string            // each quota with the time used
	}{
		"no control groups": {},
		"version 2 without a limit": {"0::/user.slice\n",
			map[string]string{"user.slice/cpu.max": "max 100000\n"}, ""},
		"version 2 in a container": {"0::/\n", map[string]string{"cpu.max": "150000 100000\n",
			"cpu.stat": "usage_usec 2500000\nuser_usec 7\n"}, "1.5 2.5s"},
		"version 2 with a limit on the pod": {"0::/pod/job\n", map[string]string{
			"pod/job/cpu.max": "400000 100000\n", "pod/cpu.max": "30000 100000\n",
			"pod/cpu.stat": "usage_usec 1000\n"}, "4 0s, 0.3 1ms"},
		"version 1 without a limit": {"3:cpu,cpuacct:/\n",
			map[string]string{"cpu/cpu.cfs_quota_us": "-1\n", "cpu/cpu.cfs_period_us": "100000\n"}, ""},
		"version 1 in a container, with the host's name": {"3:cpu,cpuacct:/docker/abc\n0::/x\n",
			map[string]string{"cpu/cpu.cfs_quota_us": "200000\n", "cpu/cpu.cfs_period_us": "100000\n",
				"cpuacct/cpuacct.usage": "3000000000\n"}, "2 3s"},
	} {
		system := fstest.MapFS{"proc/self/cgroup": {Data: []byte(c.own)}}
		for file, text := range c.files {
			system["sys/fs/cgroup/"+file] = &fstest.MapFile{Data: []byte(text)}
		}
		var got []string
		for _, q := range quotas(system) {
			got = append(got, fmt.Sprint(q.CPUs, q.Used()))
		}
		if got := strings.Join(got, ", "); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
