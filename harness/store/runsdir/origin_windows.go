package runsdir

import (
	"os"
	"syscall"
)

// fileNumber returns the index of a file in its volume, or 0 if it is unknown.
func fileNumber(path string) uint64 {
	f, err := os.Open(path)
	if err != nil {
		return 0
	}
	defer f.Close()
	var info syscall.ByHandleFileInformation
	_ = syscall.GetFileInformationByHandle(syscall.Handle(f.Fd()), &info) // an error leaves 0
	return uint64(info.FileIndexHigh)<<32 | uint64(info.FileIndexLow)
}
