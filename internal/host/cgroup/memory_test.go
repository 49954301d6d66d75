package cgroup

import (
	"testing"
	"testing/fstest"
)

func TestAvailableMemory(t *testing.T) {
	for name, c := range map[string]struct {
		own   string
		files map[string]string // below Root
		want  int64
	}{
		"no control groups": {want: 8192},
		"version 2 without a limit": {"0::/\n",
			map[string]string{"memory.max": "max\n", "memory.current": "900\n"}, 8192},
		"version 2 with a limit on the pod": {"0::/pod/job\n", map[string]string{
			"pod/memory.max": "1000\n", "pod/memory.current": "900\n",
			"pod/memory.stat": "active_file 5\ninactive_file 300\n"}, 400},
		"version 1 in a container": {"4:memory:/docker/abc\n", map[string]string{
			"memory/memory.limit_in_bytes": "1000\n", "memory/memory.usage_in_bytes": "900\n",
			"memory/memory.stat": "inactive_file 1\ntotal_inactive_file 50\n"}, 150},
	} {
		system := fstest.MapFS{"proc/self/cgroup": {Data: []byte(c.own)},
			"proc/meminfo": {Data: []byte("MemFree:  1 kB\nMemAvailable:  8 kB\n")}}
		for file, text := range c.files {
			system["sys/fs/cgroup/"+file] = &fstest.MapFile{Data: []byte(text)}
		}
		if got, ok := availableMemory(system); got != c.want || !ok {
			t.Errorf("%s: got %d, %v, want %d", name, got, ok, c.want)
		}
	}
	if got, ok := availableMemory(fstest.MapFS{}); ok {
		t.Errorf("without /proc: got %d, want no result", got)
	}
}
