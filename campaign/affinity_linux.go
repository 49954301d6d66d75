package campaign

import (
	"os"

	"golang.org/x/sys/unix"
)

// allowedCPUs returns the numbers of the CPUs on which this process may run, or nil if they are not
// known. Both taskset and a cpuset restrict them.
func allowedCPUs() (numbers []int) {
	var mask unix.CPUSet
	if unix.SchedGetaffinity(os.Getpid(), &mask) != nil {
		return nil
	}
	for n := 0; len(numbers) < mask.Count(); n++ {
		if mask.IsSet(n) {
			numbers = append(numbers, n)
		}
	}
	return numbers
}
