//go:build linux

package crashfs

import (
	"context"
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/faultinfo/failpoint"
)

// fuseNode is a file or a directory of a mount. Calls that it does not implement go to the backing
// directory.
type fuseNode struct {
	fs.LoopbackNode
	disk *Disk
	// lastPattern caches the result of patternOf, which each write needs.
	lastPattern atomic.Pointer[pathPattern]
}

// pathPattern is a path and its [failpoint.Pattern].
type pathPattern struct{ path, pattern string }

func (d *Disk) newRoot() (fs.InodeEmbedder, error) {
	var st syscall.Stat_t
	if err := syscall.Stat(d.dir, &st); err != nil {
		return nil, err
	}
	root := &fs.LoopbackRoot{Path: d.dir, Dev: st.Dev}
	//nolint:staticcheck // NodeWrapChilder wraps finished nodes, which have no disk
	root.NewNode = func(*fs.LoopbackRoot, *fs.Inode, string, *syscall.Stat_t) fs.InodeEmbedder {
		return &fuseNode{LoopbackNode: fs.LoopbackNode{RootData: root}, disk: d}
	}
	top := &fuseNode{LoopbackNode: fs.LoopbackNode{RootData: root}, disk: d}
	root.RootNode = top
	return top, nil
}

// path returns the path of the node in the backing directory.
func (n *fuseNode) path() string {
	return filepath.Join(n.RootData.Path, n.Path(n.Root()))
}

// isHidden reports whether name is our hidden directory.
func (n *fuseNode) isHidden(name string) bool { return name == Hidden && n.IsRoot() }

// patternOf returns the path of the entry name, or of n itself if name is empty, with its
// pattern.
func (n *fuseNode) patternOf(name string) *pathPattern {
	path := filepath.Join(n.Path(n.Root()), name)
	cached := n.lastPattern.Load()
	if cached == nil || cached.path != path {
		cached = &pathPattern{path, failpoint.Pattern(path)}
		n.lastPattern.Store(cached)
	}
	return cached
}

// checkFailpoint calls [Disk.checkFailpoint] for a call on the entry name, or on n itself if name
// is empty. The kernel's own requests do not come from the store, so they have no failpoints.
func (n *fuseNode) checkFailpoint(ctx context.Context, call, name string) syscall.Errno {
	if callerOf(ctx) == 0 {
		return 0
	}
	return n.disk.checkFailpoint(ctx, call, n.patternOf(name).pattern)
}

// intercept wraps do, a call that changes or syncs a file. It checks the call's failpoint first. If
// do succeeds, it lets the recorder capture the resulting crash states.
func (n *fuseNode) intercept(
	ctx context.Context, call, name string, do func() syscall.Errno,
) syscall.Errno {
	e := n.checkFailpoint(ctx, call, name)
	if e == 0 {
		e = do()
	}
	if r := n.disk.recorder; e == 0 && r != nil && callerOf(ctx) != 0 {
		r.afterCall(call, n.patternOf(name))
	}
	return e
}

// checkWritable returns an error if the disk is full or cannot be written.
func (n *fuseNode) checkWritable() syscall.Errno {
	switch faults := n.disk.Ills(); {
	case faults.Full:
		return n.disk.injectError(syscall.ENOSPC)
	case faults.Write:
		return n.disk.injectError(syscall.EIO)
	}
	return 0
}

func (n *fuseNode) Lookup(ctx context.Context, name string, out *fuse.EntryOut,
) (*fs.Inode, syscall.Errno) {
	if n.isHidden(name) {
		return nil, syscall.ENOENT
	}
	return n.LoopbackNode.Lookup(ctx, name, out)
}

// createEntry calls do, which creates the entry name, and records the new name.
func (n *fuseNode) createEntry(
	ctx context.Context, name string, do func() (*fs.Inode, syscall.Errno),
) (child *fs.Inode, _ syscall.Errno) {
	if n.isHidden(name) {
		return nil, syscall.EPERM
	}
	e := n.intercept(ctx, failpoint.Create, name, func() (e syscall.Errno) {
		if e := n.checkWritable(); e != 0 {
			return e
		}
		if e := n.disk.lockForChange(); e != 0 {
			return e
		}
		defer n.disk.mu.Unlock()
		if child, e = do(); e != 0 {
			return e
		}
		if cache := n.disk.undo.cache; len(cache) > 0 { // the inode may have been another file's
			delete(cache, inodeOf(filepath.Join(n.path(), name)))
		}
		defer n.disk.afterCall(nameChangeCall)
		return errno(n.disk.undo.recordCreate(n.path(), name))
	})
	return child, e
}

func (n *fuseNode) Mkdir(ctx context.Context, name string, mode uint32, out *fuse.EntryOut,
) (*fs.Inode, syscall.Errno) {
	return n.createEntry(ctx, name, func() (*fs.Inode, syscall.Errno) {
		return n.LoopbackNode.Mkdir(ctx, name, mode, out)
	})
}

func (n *fuseNode) Mknod(ctx context.Context, name string, mode, dev uint32, out *fuse.EntryOut,
) (*fs.Inode, syscall.Errno) {
	return n.createEntry(ctx, name, func() (*fs.Inode, syscall.Errno) {
		return n.LoopbackNode.Mknod(ctx, name, mode, dev, out)
	})
}

func (n *fuseNode) Symlink(ctx context.Context, target, name string, out *fuse.EntryOut,
) (*fs.Inode, syscall.Errno) {
	return n.createEntry(ctx, name, func() (*fs.Inode, syscall.Errno) {
		return n.LoopbackNode.Symlink(ctx, target, name, out)
	})
}

func (n *fuseNode) Link(
	ctx context.Context, target fs.InodeEmbedder, name string, out *fuse.EntryOut,
) (*fs.Inode, syscall.Errno) {
	return n.createEntry(ctx, name, func() (*fs.Inode, syscall.Errno) {
		return n.LoopbackNode.Link(ctx, target, name, out)
	})
}

func (n *fuseNode) Create(ctx context.Context, name string, flags, mode uint32, out *fuse.EntryOut,
) (inode *fs.Inode, fh fs.FileHandle, fuseFlags uint32, e syscall.Errno) {
	var f *os.File
	inode, e = n.createEntry(ctx, name, func() (*fs.Inode, syscall.Errno) {
		child, h, _, e := n.LoopbackNode.Create(ctx, name, syscall.O_RDWR|syscall.O_EXCL, mode, out)
		if e != 0 {
			return nil, e
		}
		if e := h.(fs.FileReleaser).Release(ctx); e != 0 {
			return nil, e
		}
		var err error
		f, err = openFile(filepath.Join(n.path(), name), os.O_RDWR)
		return child, errno(err)
	})
	if e != 0 {
		return nil, nil, 0, e
	}
	return inode, n.disk.newFile(f, flags), 0, 0
}

func (n *fuseNode) Write(ctx context.Context, f fs.FileHandle, data []byte, offset int64,
) (uint32, syscall.Errno) {
	h, ok := f.(*file)
	if !ok {
		return 0, syscall.EBADF
	}
	var written uint32
	e := n.intercept(ctx, failpoint.Write, "", func() (e syscall.Errno) {
		switch r := n.disk.recorder; {
		case r == nil:
		case callerOf(ctx) == 0:
			r.hasMappedFiles.Store(true)
		default:
			r.beforeWrite(n.patternOf(""), h.ino, extent{offset, data})
		}
		written, e = h.Write(ctx, data, offset)
		return e
	})
	return written, e
}

func (n *fuseNode) Allocate(ctx context.Context, f fs.FileHandle, offset, size uint64, mode uint32,
) syscall.Errno {
	h, ok := f.(*file)
	if !ok {
		return syscall.EBADF
	}
	return n.intercept(ctx, failpoint.Allocate, "", func() syscall.Errno {
		return h.Allocate(ctx, offset, size, mode)
	})
}

// Fsync syncs the file. If a failed sync has reverted the file, it also drops the kernel's cache.
func (n *fuseNode) Fsync(ctx context.Context, f fs.FileHandle, flags uint32) syscall.Errno {
	h, ok := f.(fs.FileFsyncer)
	if !ok {
		return syscall.EBADF
	}
	return n.intercept(ctx, failpoint.Sync, "", func() syscall.Errno {
		e := h.Fsync(ctx, flags)
		if e != 0 && n.disk.Ills().Reverts {
			_ = n.NotifyContent(0, 0) // fails if nothing is cached
		}
		return e
	})
}

// Tmpfile returns an error: programs that use it have a fallback.
func (n *fuseNode) Tmpfile(context.Context, uint32, uint32, *fuse.EntryOut,
) (*fs.Inode, fs.FileHandle, uint32, syscall.Errno) {
	return nil, nil, 0, syscall.EOPNOTSUPP
}

// CopyFileRange returns an error, so that the kernel reads and writes instead.
func (n *fuseNode) CopyFileRange(context.Context, fs.FileHandle, uint64, *fs.Inode, fs.FileHandle,
	uint64, uint64, uint64) (uint32, syscall.Errno) {
	return 0, syscall.ENOSYS
}

// Statx returns an error, so that the kernel calls Getattr instead.
func (n *fuseNode) Statx(
	context.Context, fs.FileHandle, uint32, uint32, *fuse.StatxOut,
) syscall.Errno {
	return syscall.ENOSYS
}

func (n *fuseNode) Unlink(ctx context.Context, name string) syscall.Errno {
	return n.remove(ctx, name, n.disk.undo.unlink)
}

func (n *fuseNode) Rmdir(ctx context.Context, name string) syscall.Errno {
	return n.remove(ctx, name, n.disk.undo.rmdir)
}

// remove calls do, which removes the entry name.
func (n *fuseNode) remove(ctx context.Context, name string, do func(dir, name string) error,
) syscall.Errno {
	if n.isHidden(name) {
		return syscall.EPERM
	}
	return n.intercept(ctx, failpoint.Remove, name, func() syscall.Errno {
		if e := n.disk.lockForChange(); e != 0 {
			return e
		}
		defer n.disk.mu.Unlock()
		defer n.disk.afterCall(nameChangeCall)
		return errno(do(n.path(), name))
	})
}

func (n *fuseNode) Rename(ctx context.Context, name string, parent fs.InodeEmbedder, newName string,
	flags uint32) syscall.Errno {
	to, ok := parent.(*fuseNode)
	if !ok || n.isHidden(name) || to.isHidden(newName) {
		return syscall.EPERM
	}
	if flags&^unix.RENAME_NOREPLACE != 0 {
		return syscall.EINVAL
	}
	return n.intercept(ctx, failpoint.Rename, name, func() syscall.Errno {
		if e := n.checkWritable(); e != 0 {
			return e
		}
		if e := n.disk.lockForChange(); e != 0 {
			return e
		}
		defer n.disk.mu.Unlock()
		if flags != 0 && inodeOf(filepath.Join(to.path(), newName)) != 0 {
			return syscall.EEXIST
		}
		defer n.disk.afterCall(nameChangeCall)
		return errno(n.disk.undo.rename(n.path(), name, to.path(), newName))
	})
}

func (n *fuseNode) Open(ctx context.Context, flags uint32) (fs.FileHandle, uint32, syscall.Errno) {
	if e := n.checkFailpoint(ctx, failpoint.Open, ""); e != 0 {
		return nil, 0, e
	}
	mode := os.O_RDWR
	if flags&(syscall.O_ACCMODE|syscall.O_TRUNC) == syscall.O_RDONLY {
		mode = os.O_RDONLY
	}
	f, err := openFile(n.path(), mode)
	if err != nil {
		return nil, 0, errno(err)
	}
	h := n.disk.newFile(f, flags)
	if flags&syscall.O_TRUNC != 0 {
		if e := h.truncate(0); e != 0 {
			_ = f.Close()
			return nil, 0, e
		}
		if r := n.disk.recorder; r != nil {
			r.afterCall(failpoint.Truncate, n.patternOf(""))
		}
	}
	return h, 0, 0
}

// Setattr sets the size itself, and leaves the other attributes to the loopback node.
func (n *fuseNode) Setattr(
	ctx context.Context, f fs.FileHandle, in *fuse.SetAttrIn, out *fuse.AttrOut,
) syscall.Errno {
	if size, ok := in.GetSize(); ok {
		e := n.intercept(ctx, failpoint.Truncate, "", func() syscall.Errno {
			return n.truncate(f, int64(size))
		})
		if e != 0 {
			return e
		}
		in.Valid &^= fuse.FATTR_SIZE
	}
	if h, ok := f.(*file); ok && in.Valid&^(fuse.FATTR_FH|fuse.FATTR_LOCKOWNER) == 0 {
		return h.Getattr(ctx, out)
	}
	if e := n.disk.lockForChange(); e != 0 {
		return e
	}
	defer n.disk.mu.Unlock()
	n.disk.undo.changed[inodeOf(n.path())] = true
	return n.LoopbackNode.Setattr(ctx, f, in, out)
}

// truncate sets the size of the file. f is the open file for ftruncate, and nil for truncate.
func (n *fuseNode) truncate(f fs.FileHandle, size int64) syscall.Errno {
	if h, isOpen := f.(*file); isOpen {
		return h.truncate(size)
	}
	opened, err := openFile(n.path(), os.O_RDWR)
	if err != nil {
		return errno(err)
	}
	defer opened.Close()
	return n.disk.newFile(opened, 0).truncate(size)
}

func (n *fuseNode) OpendirHandle(context.Context, uint32) (fs.FileHandle, uint32, syscall.Errno) {
	stream, e := fs.NewLoopbackDirStream(n.path())
	if e != 0 {
		return nil, 0, e
	}
	return &directory{dirStream: stream.(dirStream), node: n}, 0, 0
}

// dirStream holds the methods of the loopback's directories.
type dirStream interface {
	fs.FileReaddirenter
	fs.FileSeekdirer
	fs.FileReleasedirer
}

// directory is an open directory.
type directory struct {
	dirStream
	node *fuseNode
}

func (d *directory) Readdirent(ctx context.Context) (*fuse.DirEntry, syscall.Errno) {
	for {
		entry, e := d.dirStream.Readdirent(ctx)
		if e != 0 || entry == nil || !d.node.isHidden(entry.Name) {
			return entry, e
		}
	}
}

func (d *directory) Fsyncdir(ctx context.Context, _ uint32) syscall.Errno {
	return d.node.intercept(ctx, failpoint.Sync, "", func() syscall.Errno {
		return d.node.disk.sync(ctx, inodeOf(d.node.path()), true, false)
	})
}
