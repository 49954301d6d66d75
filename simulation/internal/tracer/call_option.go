//go:build linux && amd64

package tracer

import (
	"encoding/binary"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/simulation/internal/network"
	"github.com/raftcheck/raftcheck/simulation/internal/tracee"
)

// option names an option of a socket. Most options only tune the kernel, and are merely stored.
type option struct{ level, name int }

// maxOptionSize bounds the value of an option.
const maxOptionSize = 512

// intAt returns an int of C within a value, or 0 if the value is shorter.
func intAt(value []byte, offset int) uint32 {
	if len(value) < offset+4 {
		return 0
	}
	return binary.NativeEndian.Uint32(value[offset:])
}

func (s *socket) isSet(level, name int) bool {
	return intAt(s.options[option{level, name}], 0) != 0
}

// isOfPair reports whether the pair has the option too, with the same effect.
func (o option) isOfPair() bool {
	return o.level == unix.SOL_SOCKET && (o.name == unix.SO_RCVTIMEO || o.name == unix.SO_SNDTIMEO)
}

func (t *thread) setOption(s *socket) result {
	o := option{t.intArg(1), t.intArg(2)}
	switch {
	case o.isOfPair():
		return passed
	case o == option{unix.IPPROTO_IP, unix.IP_ADD_MEMBERSHIP}:
		return t.unsupported("multicast")
	}
	s.options[o] = tracee.LoadAll[byte](&t.Thread, t.args[3], min(max(t.intArg(4), 0), maxOptionSize))
	s.SharesPort = s.isSet(unix.SOL_SOCKET, unix.SO_REUSEPORT)
	s.ReusesAddr = s.isSet(unix.SOL_SOCKET, unix.SO_REUSEADDR)
	s.UserTimeout = time.Millisecond *
		time.Duration(intAt(s.options[option{unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT}], 0))
	return 0
}

func (t *thread) getOption(s *socket) result {
	o := option{t.intArg(1), t.intArg(2)}
	if o.isOfPair() {
		return passed
	}
	if to, ok := s.Dialed(); ok && o == (option{unix.SOL_IP, unix.SO_ORIGINAL_DST}) {
		t.storeAddr(s, to, t.args[3], t.args[4])
		return 0
	}
	value, isStored := s.options[o]
	switch {
	case isStored:
	case o == option{unix.SOL_SOCKET, unix.SO_LINGER}:
		value = make([]byte, unix.SizeofLinger)
	case o == option{unix.IPPROTO_TCP, unix.TCP_INFO}:
		value = tracee.Bytes([]unix.TCPInfo{{State: unix.BPF_TCP_CLOSE}})
		if s.carriesData() {
			value[0] = unix.BPF_TCP_ESTABLISHED
		}
	case o == option{unix.IPPROTO_IP, unix.IP_OPTIONS}:
	default:
		value = tracee.Bytes([]int32{t.intOption(s, o)})
	}
	value = value[:min(len(value), int(tracee.Load[uint32](&t.Thread, t.args[4])))]
	t.Write(t.args[3], value)
	tracee.Store(&t.Thread, t.args[4], uint32(len(value)))
	return 0
}

// intOption returns an option that the program has not set.
func (t *thread) intOption(s *socket, o option) int32 {
	choose := func(condition bool, then, otherwise int32) int32 {
		if condition {
			return then
		}
		return otherwise
	}
	if o.level != unix.SOL_SOCKET {
		return 0
	}
	switch o.name {
	case unix.SO_ERROR:
		return int32(s.takeErr(t))
	case unix.SO_TYPE:
		return choose(s.IsUDP, unix.SOCK_DGRAM, unix.SOCK_STREAM)
	case unix.SO_PROTOCOL:
		return choose(s.IsUDP, unix.IPPROTO_UDP, unix.IPPROTO_TCP)
	case unix.SO_DOMAIN:
		return choose(s.isIPv6, unix.AF_INET6, unix.AF_INET)
	case unix.SO_ACCEPTCONN:
		return choose(s.State == network.Listening, 1, 0)
	case unix.SO_SNDBUF, unix.SO_RCVBUF:
		return 2 * socketBuffer
	}
	return 0
}
