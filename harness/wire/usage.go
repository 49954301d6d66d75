package wire

import "time"

// UsageArgs says where the node keeps its files. The paths are as the node sees them.
type UsageArgs struct {
	// Data is its data directory. Without it, no files are measured.
	Data string `json:"data,omitempty"`
	// Volumes are its other directories. None contains Data or is below it.
	Volumes []string `json:"volumes,omitempty"`
}

// UsageResult is the total of the resources that the node's processes have used since the run
// began, including processes that have ended. The times and counts only grow.
type UsageResult struct {
	// CPU is the CPU time.
	CPU time.Duration `json:"cpu_ns"`
	// Waited estimates how long the node waited for a CPU. Each measurement adds the longest time that
	// any one thread has waited since the previous measurement. It is 0 if the kernel does not count
	// waits.
	Waited time.Duration `json:"waited_ns"`
	// Processors is the number of CPUs of the node's machine; 0 if it is not known.
	Processors int `json:"processors,omitempty"`
	// Memory is the current memory of the processes in bytes, without mapped files.
	Memory uint64 `json:"memory_bytes"`
	// Allocated is the private writable memory that the processes have mapped, in bytes, used or not.
	Allocated uint64 `json:"allocated_bytes,omitempty"`
	// Disk is the space that the node's files take now in bytes, without text logs. It is absent if
	// the node does not run, or has too many files to measure them on every call.
	Disk *uint64 `json:"disk_bytes,omitempty"`
	// Descriptors is the current number of open file descriptors; absent if it is not known.
	Descriptors *uint64 `json:"file_descriptors,omitempty"`
	// Written is the number of bytes written to the node's disk, and Syncs how often it was synced;
	// both are absent if the disk does not support faults.
	Written *uint64 `json:"written_bytes,omitempty"`
	Syncs   *uint64 `json:"syncs,omitempty"`
	// DiskBusy is how long the file system that injects disk faults was busy with the node's calls,
	// without the delays of faults. On a plain disk they would have taken less time.
	DiskBusy time.Duration `json:"disk_busy_ns,omitempty"`
	// Received and Sent are the bytes that went over the node's network device.
	Received uint64 `json:"received_bytes"`
	Sent     uint64 `json:"sent_bytes"`
}
