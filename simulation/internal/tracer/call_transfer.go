//go:build linux && amd64

package tracer

import (
	"hash/crc32"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/simulation/internal/tracee"
)

// transfer describes a read or a write, in whichever form the program has made it.
type transfer struct {
	isWrite bool
	buffers []buffer
	flags   int
	// name is where the address of the other side is. A write gives its size, and a read the place of
	// that size.
	name, nameSize uint64
	// message is the address of the struct msghdr, or 0. hasControl says that it has ancillary data.
	message    uint64
	hasControl bool
}

// buffer is a struct iovec.
type buffer struct{ addr, size uint64 }

// messageHeader is a struct msghdr.
type messageHeader struct {
	name                 uint64
	nameSize             uint32
	buffers, bufferCount uint64
	_, controlSize       uint64
	flags                int32
}

func (tr transfer) size() (n int) {
	for _, b := range tr.buffers {
		n += int(b.size)
	}
	return n
}

// decodeTransfer describes the thread's call, if it is a transfer. Of several messages it takes the
// first, which is all that the kernel promises.
func (t *thread) decodeTransfer() (tr transfer, ok bool) {
	const maxBuffers = 1024
	vector := func(addr, count uint64) []buffer {
		return tracee.LoadAll[buffer](&t.Thread, addr, int(min(count, maxBuffers)))
	}
	switch t.number {
	case unix.SYS_READ, unix.SYS_WRITE:
		tr.buffers = []buffer{{t.args[1], t.args[2]}}
	case unix.SYS_READV, unix.SYS_WRITEV:
		tr.buffers = vector(t.args[1], t.args[2])
	case unix.SYS_RECVFROM, unix.SYS_SENDTO:
		tr = transfer{buffers: []buffer{{t.args[1], t.args[2]}}, flags: t.intArg(3), name: t.args[4],
			nameSize: t.args[5]}
	case unix.SYS_RECVMSG, unix.SYS_SENDMSG, unix.SYS_RECVMMSG, unix.SYS_SENDMMSG:
		h := tracee.Load[messageHeader](&t.Thread, t.args[1])
		tr = transfer{buffers: vector(h.buffers, h.bufferCount), flags: t.intArg(2), name: h.name,
			nameSize: uint64(h.nameSize), message: t.args[1], hasControl: h.controlSize > 0}
		if t.isMultiple() {
			tr.flags = t.intArg(3)
		}
		if t.number == unix.SYS_RECVMSG || t.number == unix.SYS_RECVMMSG {
			tr.nameSize = tr.message + uint64(unsafe.Offsetof(h.nameSize))
		}
	default:
		return tr, false
	}
	switch t.number {
	case unix.SYS_WRITE, unix.SYS_WRITEV, unix.SYS_SENDTO, unix.SYS_SENDMSG, unix.SYS_SENDMMSG:
		tr.isWrite = true
	}
	return tr, true
}

func (t *thread) isMultiple() bool {
	return t.number == unix.SYS_RECVMMSG || t.number == unix.SYS_SENDMMSG
}

// gather returns the data of a write from an offset on, as far as it fits into the tracer's buffer.
func (t *thread) gather(tr transfer, offset int) []byte {
	data := t.buffer[:0]
	for _, b := range tr.buffers {
		skipped := min(offset, int(b.size))
		offset -= skipped
		part := data[len(data):min(cap(data), len(data)+int(b.size)-skipped)]
		t.Read(b.addr+uint64(skipped), part)
		data = data[:len(data)+len(part)]
	}
	return data
}

// scatter fills the buffers of a read, and returns how much of data they took.
func (t *thread) scatter(tr transfer, data []byte) (n int) {
	for _, b := range tr.buffers {
		part := data[n:min(len(data), n+int(b.size))]
		t.Write(b.addr, part)
		n += len(part)
	}
	return n
}

func (t *thread) transferCall() (result, bool) {
	tr, ok := t.decodeTransfer()
	if !ok {
		return 0, false
	}
	file := t.file(t.intArg(0))
	if file == noFile {
		return passed, true
	}
	if tr.isWrite && t.intArg(0) < firstOwnFD && !t.hasBlocked { // the hashes cover the logs
		t.mix(uint64(crc32.ChecksumIEEE(t.gather(tr, 0))))
	}
	st := statOf(file)
	if isRandomDevice(&st) && !tr.isWrite {
		data := randomBytes(t.random, t.buffer[:min(tr.size(), len(t.buffer))])
		return result(t.scatter(tr, data)), true
	}
	switch f := t.emulatedBy(&st).(type) {
	case interface {
		transfer(*thread, transfer) result
	}: // a timerfd or a signalfd
		return f.transfer(t, tr), true
	case *socket:
		if res, isDone := f.transfer(t, tr); isDone {
			return res, true
		}
	}
	if !mayBlock(&st) {
		return passed, true
	}
	return t.transferWithoutBlocking(file, tr), true
}

// transferWithoutBlocking makes a transfer on a file of the kernel, once that cannot block.
func (t *thread) transferWithoutBlocking(file int, tr transfer) result {
	const atomicWrite = 4096 // what a writable pipe or socket takes for certain
	events := int16(unix.POLLIN)
	if tr.isWrite {
		events = unix.POLLOUT
	}
	blocks := isBlocking(file) && tr.flags&unix.MSG_DONTWAIT == 0
	fds := []unix.PollFd{{Fd: int32(file), Events: events}}
	pollAll(fds)
	isBroken := fds[0].Revents&(unix.POLLERR|unix.POLLHUP) != 0
	switch {
	case !blocks || tr.size() == 0 && !tr.hasControl:
	case t.isMultiple():
		return t.unsupported("several messages on a blocking socket")
	case tr.isWrite && tr.size() > atomicWrite && !isBroken:
		return t.writeInParts(file, tr)
	case t.written > 0:
		return result(t.written)
	case fds[0].Revents == 0:
		return t.awaitFile(events, tr.flags)
	case !tr.isWrite && tr.flags&unix.MSG_WAITALL != 0 && !isBroken && !t.hasAll(file, tr.size()):
		return t.awaitFile(events, tr.flags)
	}
	if tr.hasControl && !tr.isWrite { // it may get descriptors of any kind
		t.make()
		t.trapTransfers(anyFD)
		return made
	}
	return passed
}

// hasAll reports whether a read of n bytes with MSG_WAITALL would return at once.
func (t *thread) hasAll(file, n int) bool {
	if n > socketBuffer/2 {
		t.unsupported("MSG_WAITALL for %d bytes", n)
	}
	fds := []unix.PollFd{{Fd: int32(file), Events: unix.POLLRDHUP}}
	pollAll(fds)
	return fds[0].Revents != 0 || must(unix.IoctlGetInt(file, unix.TIOCINQ)) >= n
}

// writeInParts makes a large write for the thread, as the file takes it.
func (t *thread) writeInParts(file int, tr transfer) result {
	if tr.hasControl || tr.name != 0 {
		return t.unsupported("a large message on a blocking socket")
	}
	check(unix.SetNonblock(file, true))
	var err error
	for err == nil && t.written < tr.size() {
		var n int
		n, err = unix.Write(file, t.gather(tr, t.written))
		t.written += max(n, 0)
	}
	check(unix.SetNonblock(file, false))
	switch {
	case t.written > 0 && (err != unix.EAGAIN || t.timeLeft() == 0 || t.hasSignal(nil)):
		return result(t.written)
	case err == unix.EAGAIN:
		return t.awaitFile(unix.POLLOUT, tr.flags)
	}
	return resultOf(0, err)
}

// awaitFile waits for an event on the call's descriptor, if the descriptor and the flags let it.
func (t *thread) awaitFile(events int16, flags int) result {
	file := t.file(t.intArg(0))
	if flags&unix.MSG_DONTWAIT != 0 || !isBlocking(file) {
		return failure(unix.EAGAIN)
	}
	option := unix.SO_RCVTIMEO
	if events == unix.POLLOUT {
		option = unix.SO_SNDTIMEO
	}
	// Files that are no sockets have no timeout.
	if limit, err := unix.GetsockoptTimeval(file, unix.SOL_SOCKET, option); !t.hasBlocked &&
		err == nil && limit.Nano() > 0 {
		t.setTimeout(time.Duration(limit.Nano()))
	}
	t.wakeOn(file, uint32(events))
	return t.waitRestartably(failure(unix.EAGAIN))
}
