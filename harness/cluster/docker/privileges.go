package docker

import (
	"os"
	"strconv"
	"strings"

	"github.com/moby/moby/api/types/container"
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
	h.CapAdd = []string{"NET_ADMIN", "NET_RAW", "KILL", "SYS_PTRACE", "SYS_CHROOT"}
	h.LogConfig = container.LogConfig{Type: "none"}
	if _, err := os.Stat(tunPath); err == nil && e.isLocal() {
		h.Devices = []container.DeviceMapping{{PathOnHost: tunPath, PathInContainer: tunPath,
			CgroupPermissions: "rwm"}}
		return
	}
	// If the device does not exist, the container would not start. So the agent may create the device
	// itself.
	h.CapAdd = append(h.CapAdd, "MKNOD")
	h.DeviceCgroupRules = []string{"c 10:200 rwm"}
}

// tunPath is the device file that slow links need.
const tunPath = "/dev/net/tun"

// isLocal reports whether the engine seems to run on this machine, and so has the same devices.
func (e *Engine) isLocal() bool {
	mine, err := os.ReadFile("/proc/sys/kernel/osrelease")
	return err == nil && strings.HasPrefix(e.Host, "unix://") &&
		strings.TrimSpace(string(mine)) == e.Kernel
}

// sysctls returns the settings of the pod's network namespace.
func (e *Engine) sysctls() map[string]string {
	s := map[string]string{
		// Replies may arrive on another device than the requests left by, because of slow links.
		"net.ipv4.conf.all.rp_filter": "2",
	}
	if k := versionNumbers(e.Kernel); k[0] > 6 || k[0] == 6 && k[1] >= 15 {
		// By default TCP may wait up to two minutes after a cut link is healed before it retries.
		s["net.ipv4.tcp_rto_max_ms"] = "1000"
		// With shorter retries alone, TCP would close a connection after some seconds, not after minutes.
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
