//go:build linux

package crashfs

import (
	"context"
	"errors"
	"os"
	"syscall"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// file is an open file. It does not embed go-fuse's loopback file, because the inherited methods
// would bypass [Disk]; in particular, passthrough would hand the backing descriptor to the kernel.
type file struct {
	disk  *Disk
	f     *os.File
	ino   uint64
	flags uint32
}

var _ interface {
	fs.FileReader
	fs.FileWriter
	fs.FileFsyncer
	fs.FileFlusher
	fs.FileReleaser
	fs.FileGetattrer
	fs.FileAllocater
	fs.FileLseeker
} = (*file)(nil)

// fsyncData is the flag that the kernel sets for fdatasync.
const fsyncData = 1

// openFile opens a regular file. [os.OpenFile] would make four more system calls, to find out that
// the file cannot be polled.
func openFile(path string, mode int) (*os.File, error) {
	for {
		fd, err := unix.Open(path, mode|unix.O_CLOEXEC, 0)
		if err == nil {
			return os.NewFile(uintptr(fd), path), nil
		}
		if !errors.Is(err, unix.EINTR) {
			return nil, &os.PathError{Op: "open", Path: path, Err: err}
		}
	}
}

// newFile returns a file for f, which the node opened with flags. f must be open for reading and
// writing if the flags allow writing.
func (d *Disk) newFile(f *os.File, flags uint32) *file {
	h := &file{disk: d, f: f, flags: flags}
	var st syscall.Stat_t
	if syscall.Fstat(int(f.Fd()), &st) == nil {
		h.ino = st.Ino
	}
	return h
}

func (h *file) Read(_ context.Context, buf []byte, offset int64) (fuse.ReadResult, syscall.Errno) {
	if h.disk.Ills().Read {
		return nil, h.disk.injectError(syscall.EIO)
	}
	return fuse.ReadResultFd(h.f.Fd(), offset, len(buf)), 0
}

func (h *file) Write(ctx context.Context, data []byte, offset int64) (uint32, syscall.Errno) {
	if callerOf(ctx) == 0 { // the kernel writes pages of a mapped file
		if done, err := h.disk.writeForSyncfs(h.ino, h.f, data, offset); done {
			return uint32(len(data)), errno(err)
		}
	}
	n, e := h.disk.write(h.ino, h.f, data, offset)
	if e == 0 && h.flags&syscall.O_DSYNC != 0 { // O_SYNC includes the O_DSYNC bit
		e = h.disk.sync(ctx, h.ino, false, h.flags&syscall.O_SYNC != syscall.O_SYNC)
	}
	return uint32(n), e
}

func (h *file) Fsync(ctx context.Context, flags uint32) syscall.Errno {
	return h.disk.sync(ctx, h.ino, false, flags&fsyncData != 0)
}

// Flush is called when a program closes the file. It does not sync the file, but may start its
// writeback. While the power is off it does nothing, because the close comes from killing the node.
func (h *file) Flush(context.Context) syscall.Errno {
	h.disk.mu.Lock()
	defer h.disk.mu.Unlock()
	if h.disk.powerOff == nil {
		h.disk.undo.close(h.ino)
	}
	return 0
}

func (h *file) Release(context.Context) syscall.Errno {
	h.disk.mu.Lock()
	h.disk.undo.dropIfDeleted(h.ino)
	h.disk.mu.Unlock()
	return errno(h.f.Close())
}

func (h *file) Getattr(_ context.Context, out *fuse.AttrOut) syscall.Errno {
	var st syscall.Stat_t
	if err := syscall.Fstat(int(h.f.Fd()), &st); err != nil {
		return errno(err)
	}
	out.FromStat(&st)
	return 0
}

func (h *file) Lseek(_ context.Context, offset uint64, whence uint32) (uint64, syscall.Errno) {
	n, err := unix.Seek(int(h.f.Fd()), int64(offset), int(whence))
	return uint64(n), errno(err)
}

func (h *file) truncate(size int64) syscall.Errno {
	return h.disk.resize(h.ino, h.f, size, -1, func() error {
		h.disk.undo.files[h.ino].emptied = size == 0
		return h.f.Truncate(size)
	})
}

func (h *file) Allocate(_ context.Context, offset, size uint64, mode uint32) syscall.Errno {
	if h.disk.Ills().Full {
		return h.disk.injectError(syscall.ENOSPC)
	}
	// n is the number of bytes whose contents change. It is 0 for plain preallocation.
	var n int64
	switch {
	case mode&(unix.FALLOC_FL_COLLAPSE_RANGE|unix.FALLOC_FL_INSERT_RANGE) != 0:
		n = -1 // everything after offset moves
	case mode&^unix.FALLOC_FL_KEEP_SIZE != 0:
		n = int64(size)
	}
	return h.disk.resize(h.ino, h.f, int64(offset), n, func() error {
		h.disk.undo.preallocated[h.ino] = true
		return unix.Fallocate(int(h.f.Fd()), mode, int64(offset), int64(size))
	})
}
