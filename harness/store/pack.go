package store

import (
	"archive/zip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/klauspost/compress/zstd"

	"github.com/raftcheck/raftcheck/harness/scratch"
	"github.com/raftcheck/raftcheck/internal/files/runsdir"
)

// Pack writes the run as an archive, which [Open] accepts. The same run always gives the same
// bytes: times and owners of files are left out.
func (r *Run) Pack(w io.Writer) error {
	dir := r.FS()
	if dir == nil {
		return &Error{fmt.Errorf("%s is a single history file", r.id), "name the directory of a run"}
	}
	z := zip.NewWriter(w)
	err := fs.WalkDir(dir, ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() || strings.HasPrefix(e.Name(), ".") ||
			name == runningFile {
			return err
		}
		return addFile(z, dir, name, path.Join(r.id, name))
	})
	if err != nil {
		return fmt.Errorf("pack run %s: %w", r.id, err)
	}
	return z.Close()
}

func addFile(z *zip.Writer, dir fs.FS, name, as string) error {
	f, err := dir.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	method := zip.Deflate
	if strings.HasSuffix(name, ".zst") {
		method = zip.Store
	}
	out, err := z.CreateHeader(&zip.FileHeader{Name: as, Method: method})
	if err != nil {
		return err
	}
	_, err = io.Copy(out, f)
	return err
}

// unpackLimit bounds the unpacked size of an archive in bytes, since it may come from anyone.
const unpackLimit = 8 << 30

// bundle is the archive that a run was unpacked from.
type bundle struct {
	file   string
	remove func() // removes the unpacked files
}

// openPacked unpacks an archive into a temporary directory, which is removed when the run is
// closed.
func openPacked(file string) (*Run, error) {
	z, err := zip.OpenReader(file)
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", file, err)
	}
	defer z.Close()
	tmp, remove, err := scratch.Dir("run")
	if err != nil {
		return nil, err
	}
	if len(z.File) > 0 && !slices.ContainsFunc(z.File, belongsToRun) {
		remove()
		return &Run{id: filepath.Base(file), history: file}, nil
	}
	id, err := unpack(&z.Reader, tmp)
	if err != nil {
		remove()
		return nil, fmt.Errorf("open %s: %w", file, err)
	}
	r, err := openDir(filepath.Join(tmp, id))
	if err != nil {
		remove()
		return nil, &Error{fmt.Errorf("open %s: there is no run in it", file),
			"create the archive with raftcheck bundle"}
	}
	r.bundle = &bundle{file, remove}
	return r, nil
}

// belongsToRun reports whether a file in an archive belongs to a run, and is not the history of
// another tool. Such histories have names with an extension.
func belongsToRun(f *zip.File) bool {
	name := strings.TrimSuffix(f.Name, "/")
	base := path.Base(name)
	return isHistory(base) || base == ConfigFile || !fs.ValidPath(name) ||
		!f.FileInfo().IsDir() && path.Ext(base) == ""
}

// unpack writes the run in an archive to dir, and returns its name.
func unpack(z *zip.Reader, dir string) (id string, err error) {
	size := uint64(0)
	for _, f := range z.File {
		if size += f.UncompressedSize64; size > unpackLimit || size < f.UncompressedSize64 {
			return "", fmt.Errorf("it holds more than %d bytes", unpackLimit)
		}
	}
	entries, err := fs.ReadDir(z, ".")
	if err != nil {
		return "", err
	}
	if len(entries) != 1 || !entries[0].IsDir() {
		return "", &Error{errors.New("it does not contain exactly one run directory"),
			"create the archive with raftcheck bundle"}
	}
	return entries[0].Name(), os.CopyFS(dir, z)
}

// Packed reports whether the run was opened from an archive. Files written to such a run are lost
// when it is closed.
func (r *Run) Packed() bool { return r.bundle != nil }

// packed is the extension of compressed files.
const packed = ".zst"

// ownLog matches the logs of nodes and of their agents, and the times of their lines. Users may
// keep other files beside them.
var ownLog = regexp.MustCompile(`/n\d+((\.agent)?\.log|\.times)$`)

// Thin compresses the history and the logs of a run, to about a seventh. The run is checked and
// shown as before. A second call changes nothing.
func (r *Run) Thin() error {
	if r.root == nil {
		return errSingleFile
	}
	logs, err := fs.Glob(r.root.FS(), NodesDir+"/*")
	if err != nil {
		return fmt.Errorf("thin run %s: %w", r.id, err)
	}
	logs = slices.DeleteFunc(logs, func(name string) bool { return !ownLog.MatchString(name) })
	for _, name := range append(logs, LogFile, HistoryFile) {
		if err := r.compress(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("thin run %s: %w", r.id, err)
		}
	}
	r.history = historyIn(r.path)
	return nil
}

// compress replaces the file name by a compressed file. At any time, one of the two files exists
// and is complete. It leaves alone links, edited files, and files that already have a compressed
// copy: the user may have unpacked and edited such a file.
func (r *Run) compress(name string) error {
	if info, err := r.root.Lstat(name); err != nil || !info.Mode().IsRegular() {
		return err
	}
	if _, err := r.root.Lstat(name + packed); err == nil || runsdir.IsEdited(r.path, name) {
		return nil
	}
	in, err := r.root.Open(name)
	if err != nil {
		return err
	}
	defer in.Close()
	err = r.Write(name+packed, func(w io.Writer) error {
		zst, err := zstd.NewWriter(w, zstd.WithWindowSize(1<<20))
		if err != nil {
			return err
		}
		_, err = io.Copy(zst, in)
		return errors.Join(err, zst.Close())
	})
	if err != nil {
		return err
	}
	return r.root.Remove(name)
}

// unpacked presents the files of a run as if none were compressed.
type unpacked struct{ fs.FS }

// Open implements [fs.FS].
func (u unpacked) Open(name string) (fs.File, error) {
	f, err := u.FS.Open(name)
	if !errors.Is(err, fs.ErrNotExist) {
		return f, err
	}
	in, missing := u.FS.Open(name + packed)
	if missing != nil {
		return nil, err // with the name that was asked for
	}
	zst, err := zstd.NewReader(in, zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true))
	if err != nil {
		return nil, errors.Join(err, in.Close())
	}
	return &unpackedFile{File: in, zst: zst}, nil
}

// unpackedFile reads a compressed file. Its size is not known.
type unpackedFile struct {
	fs.File
	zst *zstd.Decoder
}

// Read implements [fs.File].
func (f *unpackedFile) Read(b []byte) (int, error) { return f.zst.Read(b) }

// Close implements [fs.File].
func (f *unpackedFile) Close() error {
	f.zst.Close()
	return f.File.Close()
}
