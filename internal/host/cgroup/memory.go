package cgroup

import (
	"io/fs"
	"os"
	"path"
	"strconv"
	"strings"
)

// AvailableMemory returns how many more bytes processes can use, on this machine and within the
// limits of this process's groups. ok is false if that is not known.
func AvailableMemory() (bytes int64, ok bool) { return availableMemory(os.DirFS("/")) }

func availableMemory(system fs.FS) (bytes int64, ok bool) {
	kib, ok := numberAfter(read(system, "/proc/meminfo"), "MemAvailable:")
	bytes = kib << 10
	applyLimit := func(dir, limitFile, usageFile, cacheKey string) {
		limit, limitErr := strconv.ParseInt(read(system, dir, limitFile), 10, 64) // "max" is no limit
		used, usedErr := strconv.ParseInt(read(system, dir, usageFile), 10, 64)
		if limitErr == nil && usedErr == nil {
			cache, _ := numberAfter(read(system, dir, "memory.stat"), cacheKey) // it can be reclaimed
			bytes = min(bytes, max(limit-max(used-cache, 0), 0))
		}
	}
	groups := ownGroups(system)
	for _, group := range withAncestors(groups[""]) {
		applyLimit(path.Join(Root, group), "memory.max", "memory.current", "inactive_file")
	}
	for _, group := range withAncestors(groups["memory"]) {
		applyLimit(path.Join(Root, "memory", group), "memory.limit_in_bytes", "memory.usage_in_bytes",
			"total_inactive_file")
	}
	return bytes, ok
}

// numberAfter returns the number in the line of text that begins with the word key.
func numberAfter(text, key string) (n int64, ok bool) {
	for line := range strings.Lines(text) {
		if f := strings.Fields(line); len(f) > 1 && f[0] == key {
			n, err := strconv.ParseInt(f[1], 10, 64)
			return n, err == nil
		}
	}
	return 0, false
}
