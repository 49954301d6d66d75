package docker

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/shirou/gopsutil/v4/mem"
)

// restrict removes all privileges that a container does not need.
func restrict(h *container.HostConfig) {
	h.CapDrop = []string{"ALL"}
	h.SecurityOpt = []string{"no-new-privileges"}
	h.ReadonlyRootfs = true
	h.RestartPolicy = container.RestartPolicy{Name: container.RestartPolicyDisabled}
}

// agentPrivileges gives an agent the privileges that faults need. Its streams are attached, so it
// needs no log.
func (e *Engine) agentPrivileges(h *container.HostConfig) {
	h.CapAdd = []string{"NET_ADMIN", "NET_RAW", "KILL", "SYS_PTRACE", "SYS_CHROOT",
		"DAC_OVERRIDE"} // to measure the files of a node that runs as another user
	h.LogConfig = container.LogConfig{Type: "none"}
	if _, err := os.Stat(tunPath); err == nil && e.isLocal() {
		h.Devices = []container.DeviceMapping{{PathOnHost: tunPath, PathInContainer: tunPath,
			CgroupPermissions: "rwm"}}
		return
	}
	// The engine's machine may lack the device, and a container that maps a missing device does not
	// start. So allow the agent to create the device itself; 10:200 is its number.
	h.CapAdd = append(h.CapAdd, "MKNOD")
	h.DeviceCgroupRules = []string{"c 10:200 rwm"}
}

// tunPath is the device file that slow links need.
const tunPath = "/dev/net/tun"

// isLocal reports whether the engine seems to run on this machine, and so has the same devices.
func (e *Engine) isLocal() bool {
	return strings.HasPrefix(e.Host, "unix://") && e.hasThisKernel()
}

func (e *Engine) hasThisKernel() bool {
	localKernel, err := os.ReadFile("/proc/sys/kernel/osrelease")
	return err == nil && strings.TrimSpace(string(localKernel)) == e.Kernel
}

// RemoteCPUs returns the number of CPUs of the engine if it runs on another machine, and otherwise
// 0. An engine in a container beside this program, as in GitLab, has a TCP address but the same
// CPUs. It is recognized by its kernel and the size of its memory.
func (e *Engine) RemoteCPUs(ctx context.Context) (int, error) {
	if e.isLocal() {
		return 0, nil
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	info, err := e.cli.Info(ctx)
	if err != nil {
		return 0, fmt.Errorf("ask the engine for its CPUs: %w", err)
	}
	local, err := mem.VirtualMemory()
	if err == nil && e.hasThisKernel() && int64(local.Total) == info.MemTotal {
		return 0, nil
	}
	return info.NCPU, nil
}

// sysctls returns the settings of the pod's network namespace.
func (e *Engine) sysctls() map[string]string {
	s := map[string]string{
		// With a slow link, requests leave through one device and replies arrive on another. So reverse
		// path filtering must be loose.
		"net.ipv4.conf.all.rp_filter": "2",
	}
	kernel := versionNumbers(e.Kernel)
	if kernel[0] > 4 || kernel[0] == 4 && kernel[1] >= 15 {
		// Do not save TCP metrics. The next run in the container would start with the timeouts of a
		// slow link of this run, and only the host's root could delete the metrics.
		s["net.ipv4.tcp_no_metrics_save"] = "1"
	}
	if kernel[0] > 6 || kernel[0] == 6 && kernel[1] >= 15 {
		// By default TCP may wait up to two minutes after a cut link is healed before it retries.
		s["net.ipv4.tcp_rto_max_ms"] = "1000"
		// Allow more retries to make up for that, or TCP would give up after seconds, not minutes.
		s["net.ipv4.tcp_retries2"] = "255"
	}
	return s
}

// readableLog returns the settings of a log that can be read back completely. With the engine's own
// settings for log rotation, lines could be deleted before they are read. The log keeps at least
// limit bytes, or everything if limit is 0.
func (e *Engine) readableLog(limit int64) container.LogConfig {
	sizes := map[string]string{"max-size": "1000g"}
	if limit > 0 && !e.podman { // Podman has a single log file and truncates it
		sizes = map[string]string{"max-size": strconv.FormatInt(limit, 10), "max-file": "2"}
	}
	return container.LogConfig{Type: "json-file", Config: sizes}
}
