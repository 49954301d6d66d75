//go:build linux && amd64

package tracer

import (
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/simulation/internal/tracee"
)

const (
	// A sync takes fastSync plus a random time with the same mean. One in slowSyncOneIn takes
	// slowSyncFactor times as long.
	fastSync                      = 100 * time.Microsecond
	slowSyncOneIn, slowSyncFactor = 20, 20
	// lockInterval is how often a thread tries to get the lock of a file.
	lockInterval = 5 * time.Millisecond
)

func (t *thread) fileCall() (result, bool) {
	switch t.number {
	case unix.SYS_OPEN, unix.SYS_OPENAT, unix.SYS_CREAT:
		return t.open(), true
	case unix.SYS_DUP, unix.SYS_DUP2, unix.SYS_DUP3, unix.SYS_EVENTFD, unix.SYS_EVENTFD2,
		unix.SYS_INOTIFY_INIT, unix.SYS_INOTIFY_INIT1:
		return t.makeDescriptor(), true
	case unix.SYS_PIPE, unix.SYS_PIPE2:
		return t.makeDescriptors(t.args[0]), true
	case unix.SYS_STAT, unix.SYS_LSTAT, unix.SYS_FSTAT:
		t.stat(t.args[1])
		return made, true
	case unix.SYS_NEWFSTATAT:
		t.stat(t.args[2])
		return made, true
	case unix.SYS_FSYNC, unix.SYS_FDATASYNC:
		return t.sync(passed), true
	case unix.SYS_SYNC, unix.SYS_SYNCFS: // the kernel would sync the disks of the host
		return t.sync(0), true
	case unix.SYS_FLOCK:
		return t.lock(t.intArg(1)&unix.LOCK_NB == 0, t.args[1]|unix.LOCK_NB), true
	case unix.SYS_FCNTL:
		return t.fcntl(), true
	case unix.SYS_IOCTL:
		return t.ioctl(), true
	}
	return 0, false
}

func statOf(file int) (st unix.Stat_t) {
	check(unix.Fstat(file, &st))
	return st
}

func isBlocking(file int) bool {
	return must(unix.FcntlInt(uintptr(file), unix.F_GETFL, 0))&unix.O_NONBLOCK == 0
}

// mayBlock reports whether a transfer can wait: on a pipe, a socket, or a file such as an eventfd.
func mayBlock(st *unix.Stat_t) bool {
	kind := st.Mode & unix.S_IFMT
	return kind == unix.S_IFIFO || kind == unix.S_IFSOCK || kind == 0
}

func isRandomDevice(st *unix.Stat_t) bool {
	return st.Mode&unix.S_IFMT == unix.S_IFCHR &&
		(st.Rdev == unix.Mkdev(1, 8) || st.Rdev == unix.Mkdev(1, 9))
}

// adoptDescriptor looks at a descriptor that the thread's call has created or changed.
func (t *thread) adoptDescriptor(fd int) {
	file := t.file(fd)
	st := statOf(file)
	e := t.emulatedBy(&st)
	if isRandomDevice(&st) || mayBlock(&st) && isBlocking(file) || e != nil && e.suppliesData() {
		t.trapTransfers(fd)
	}
	if st.Mode&unix.S_IFMT == unix.S_IFREG {
		t.followIfLog(fd)
	}
}

// makeDescriptor makes a call that returns a descriptor.
func (t *thread) makeDescriptor() result {
	if fd := t.make(); fd >= 0 {
		t.adoptDescriptor(int(fd))
	}
	return made
}

// makeDescriptors makes a call that writes two descriptors to an address.
func (t *thread) makeDescriptors(addr uint64) result {
	if t.make() == 0 {
		for _, fd := range tracee.Load[[2]int32](&t.Thread, addr) {
			t.adoptDescriptor(int(fd))
		}
	}
	return made
}

// makeChange makes a call that may have made its descriptor block.
func (t *thread) makeChange() result {
	if t.make() == 0 {
		t.adoptDescriptor(t.intArg(0))
	}
	return made
}

// pathOf returns the path of a descriptor, as the program sees it.
func (t *thread) pathOf(fd int) string {
	return must(os.Readlink(fmt.Sprintf("/proc/%d/fd/%d", t.ID, fd)))
}

func (t *thread) open() result {
	fd := int(t.make())
	if fd < 0 {
		return made
	}
	var fs unix.Statfs_t
	check(unix.Fstatfs(t.file(fd), &fs))
	if fs.Type == unix.PROC_SUPER_MAGIC {
		return t.openedProcFile(fd)
	}
	t.adoptDescriptor(fd)
	return made
}

// stat makes the call, and replaces what would differ between two simulations. Outside containers,
// all files belong to the caller. They are as old as the simulation, except for those of an image:
// Python would compile its libraries again.
func (t *thread) stat(addr uint64) {
	const blockSize, sectorSize = 4096, 512
	if t.make() != 0 {
		return
	}
	st := tracee.Load[unix.Stat_t](&t.Thread, addr)
	id := [2]uint64{st.Dev, st.Ino}
	if t.inodes[id] == 0 {
		t.inodes[id] = uint64(len(t.inodes) + 1)
	}
	if st.Mode&unix.S_IFMT == unix.S_IFDIR {
		st.Size = blockSize
	}
	st.Dev, st.Ino, st.Blksize = 1, t.inodes[id], blockSize
	st.Blocks = (st.Size + blockSize - 1) / blockSize * (blockSize / sectorSize)
	changed := unix.NsecToTimespec(t.cfg.Start.UnixNano())
	if t.container == nil {
		st.Uid, st.Gid = t.user, t.user
	} else if st.Mode&unix.S_IFMT == unix.S_IFREG && st.Ctim.Nano() < t.home.builtAt.UnixNano() {
		changed = st.Mtim
	}
	st.Atim, st.Mtim, st.Ctim = changed, changed, changed
	tracee.Store(&t.Thread, addr, st)
}

// sync returns res after the time that a sync takes.
func (t *thread) sync(res result) result {
	if !t.hasBlocked {
		d := time.Duration((1 + t.diskRandom.ExpFloat64()) * float64(fastSync))
		if t.diskRandom.IntN(slowSyncOneIn) == 0 {
			d *= slowSyncFactor
		}
		t.setTimeout(d)
	}
	if t.timeLeft() > 0 {
		return blocked
	}
	t.syncs++
	return res
}

// lock takes the lock of a file. If the call waits, it is tried with another second argument.
func (t *thread) lock(waits bool, withoutWaiting uint64) result {
	if !waits {
		return passed
	}
	if t.makeInstead(t.number, t.args[0], withoutWaiting) != failure(unix.EAGAIN) {
		return made
	}
	t.rewind()
	t.world.After(lockInterval, t.wake)
	return t.waitRestartably(0)
}

func (t *thread) fcntl() result {
	switch t.intArg(1) {
	case unix.F_DUPFD, unix.F_DUPFD_CLOEXEC:
		return t.makeDescriptor()
	case unix.F_SETFL:
		if t.intArg(2)&unix.O_ASYNC != 0 {
			return t.unsupported("signals for input and output")
		}
		if t.intArg(2)&unix.O_NONBLOCK == 0 {
			return t.makeChange()
		}
	case unix.F_SETLKW:
		return t.lock(true, unix.F_SETLK)
	case unix.F_OFD_SETLKW:
		return t.lock(true, unix.F_OFD_SETLK)
	}
	return passed
}

func (t *thread) ioctl() result {
	const setNonblocking, requestSize = 0x5421, 40 // FIONBIO, and the size of a struct ifreq
	request := uint32(t.args[1])
	s, isSocket := t.emulated(t.intArg(0)).(*socket)
	switch {
	case request == setNonblocking:
		return t.makeChange()
	case isSocket && s.IsUDP && request == unix.TIOCINQ:
		d, _ := s.PeekDatagram()
		tracee.Store(&t.Thread, t.args[2], int32(len(d.Data)))
		return 0
	case isSocket && (request == unix.SIOCGIFADDR || request == unix.SIOCGIFBRDADDR ||
		request == unix.SIOCGIFNETMASK || request == unix.SIOCGIFDSTADDR): // only IP sockets know these
		device := tracee.LoadAll[byte](&t.Thread, t.args[2], requestSize)
		err := ioctl(t.inet, request, device)
		t.Write(t.args[2], device)
		return resultOf(0, err)
	}
	return passed
}
