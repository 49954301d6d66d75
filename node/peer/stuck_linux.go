package peer

import (
	"net"
	"time"

	"golang.org/x/sys/unix"
)

// setStuckTimeout makes the kernel close a connection whose data stays unacknowledged for d (RFC
// 5482). Without it a cut link is noticed after a quarter of an hour, and a healed one only when
// the retransmission timer, which doubles each time, fires again.
func setStuckTimeout(conn net.Conn, d time.Duration) {
	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return
	}
	// If the kernel refuses, the write deadline has the same effect, only later.
	_ = raw.Control(func(fd uintptr) {
		_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT,
			int(d.Milliseconds()))
	})
}
