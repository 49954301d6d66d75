//go:build linux && amd64

package tracer

import "golang.org/x/sys/unix"

const (
	// socketBuffer is the send buffer of each end of a pair. The kernel grants twice as much, and
	// calls an end writable while a quarter of that is used at most.
	socketBuffer = 104 << 10
	// maxTokens bounds [pair.tokens].
	maxTokens = 64
	// pairEvents are those of the tracer's end that are always watched.
	pairEvents = unix.EPOLLIN | unix.EPOLLRDHUP
)

// emulated is a descriptor that the tracer emulates with a [pair].
type emulated interface {
	// suppliesData reports whether reads and writes are emulated too, and do not pass through the
	// pair.
	suppliesData() bool
	// onEvents is called with the new events of the tracer's end.
	onEvents(events uint32)
}

// pair is a Unix connection between a program and the tracer. The program's end stands for another
// kind of descriptor. The kernel duplicates, inherits, polls and closes that end like any other.
type pair struct {
	tracer *tracer
	inode  uint64 // of the program's end
	end    int    // the tracer's; noFile once it is closed
	watch  *watch
	// tokens counts the bytes that only make the program's end readable; see [pair.announce].
	tokens int
}

// createPair makes the thread's call return the end of a new pair, with the flags SOCK_NONBLOCK and
// SOCK_CLOEXEC of flags. It returns nil if the call has failed.
func (t *thread) createPair(flags uint64, e emulated) *pair {
	fd := int(t.makeInstead(unix.SYS_SOCKET, unix.AF_UNIX,
		unix.SOCK_STREAM|flags&(unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC), 0))
	if fd < 0 {
		return nil
	}
	file := t.file(fd)
	check(unix.Connect(file, &unix.SockaddrUnix{Name: pairSocket}))
	end, _, err := unix.Accept4(t.home.pairListener, unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC)
	check(err)
	for _, s := range []int{file, end} {
		check(unix.SetsockoptInt(s, unix.SOL_SOCKET, unix.SO_SNDBUF, socketBuffer))
	}
	p := &pair{tracer: t.tracer, inode: statOf(file).Ino, end: end,
		watch: t.poller.add(end, pairEvents, e.onEvents)}
	t.pairs[p.inode] = e
	t.adoptDescriptor(fd)
	return p
}

// emulated returns what a descriptor of the program stands for, or nil.
func (t *thread) emulated(fd int) emulated {
	if file := t.file(fd); file != noFile {
		return t.emulatedBy(new(statOf(file)))
	}
	return nil
}

func (tr *tracer) emulatedBy(st *unix.Stat_t) emulated {
	if st.Mode&unix.S_IFMT != unix.S_IFSOCK {
		return nil
	}
	return tr.pairs[st.Ino]
}

// announce shows the program that n things wait for it, such as connections.
func (p *pair) announce(n int) {
	for ; p.tokens < min(n, maxTokens) && p.end != noFile; p.tokens++ {
		_, _ = send(p.end, []byte{0}) // it fails if the program has closed its end
	}
}

// withdraw shows the program that only n things are left. file is a copy of its end.
func (p *pair) withdraw(file, n int) {
	if n < p.tokens {
		_, _, _ = unix.Recvfrom(file, p.tracer.buffer[:p.tokens-n], unix.MSG_DONTWAIT) // they are there
		p.tokens = n
	}
}

// closeEnd closes the tracer's end.
func (p *pair) closeEnd() {
	if p.end != noFile {
		p.tracer.poller.remove(p.watch)
		check(unix.Close(p.end))
		p.end = noFile
	}
}

// release forgets a pair whose other end is closed.
func (p *pair) release() {
	p.closeEnd()
	delete(p.tracer.pairs, p.inode)
}
