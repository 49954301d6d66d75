package network

import (
	"net/netip"
	"strings"

	psnet "github.com/shirou/gopsutil/v4/net"

	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
)

// NewConnection returns a function that reports whether there is a TCP connection with a peer that
// did not exist at the first call.
func NewConnection(peers []netip.Addr) func() (bool, error) {
	var known map[[2]uint32]bool
	var lastOpens string
	return func() (bool, error) {
		// Listing connections is slow, because the kernel searches the sockets of the whole machine. Skip
		// it if no connection has been opened since the last listing.
		opens := tcpOpens()
		if opens != "" && opens == lastOpens {
			return false, nil
		}
		lastOpens = opens
		conns, err := connections(peers)
		if err != nil {
			return false, err
		}
		if known == nil {
			known = map[[2]uint32]bool{}
			for _, c := range conns {
				known[c.cookie] = true
			}
		}
		for _, c := range conns {
			if !known[c.cookie] {
				return true, nil
			}
		}
		return false, nil
	}
}

// tcpOpens returns a text that changes whenever this network namespace opens or accepts a TCP
// connection. It is empty if that is unknown.
func tcpOpens() string {
	const activeOpens, passiveOpens = 4, 5 // in the order of RFC 1213
	text, _ := procfs.ReadFile("/proc/self/net/snmp")
	_, names, _ := strings.Cut(text, "\nTcp: ")
	_, values, _ := strings.Cut(names, "\nTcp: ")
	if f := strings.SplitN(values, " ", passiveOpens+2); len(f) > passiveOpens+1 {
		return f[activeOpens] + " " + f[passiveOpens]
	}
	return ""
}

// Bytes returns the bytes that went over the devices of this network namespace, which is the
// node's.
func Bytes() (received, sent uint64, err error) {
	devices, err := psnet.IOCountersByFile(true, "/proc/self/net/dev")
	for _, d := range devices {
		// Packets on the device for shaped links are counted again on the device they leave by.
		if d.Name != "lo" && d.Name != shapeDevice {
			received, sent = received+d.BytesRecv, sent+d.BytesSent
		}
	}
	return received, sent, err
}
