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

	"github.com/raftcheck/raftcheck/harness/store/runsdir"
	"github.com/raftcheck/raftcheck/internal/files/compressed"
	"github.com/raftcheck/raftcheck/internal/files/scratch"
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

func addFile(z *zip.Writer, dir fs.FS, name, nameInArchive string) error {
	f, err := dir.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	method := zip.Deflate
	if strings.HasSuffix(name, ".zst") {
		method = zip.Store
	}
	out, err := z.CreateHeader(&zip.FileHeader{Name: nameInArchive, Method: method})
	if err != nil {
		return err
	}
	_, err = io.Copy(out, f)
	return err
}

// unpackLimit bounds the unpacked size of an archive in bytes, since it may come from anyone.
const unpackLimit = 8 << 30

// sourceArchive is the archive that a run was unpacked from.
type sourceArchive struct {
	file   string
	remove func() // removes the unpacked files
}

// openArchive unpacks an archive into a temporary directory, which is removed when the run is
// closed.
func openArchive(file string) (*Run, error) {
	z, err := zip.OpenReader(file)
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", file, err)
	}
	defer z.Close()
	tmp, remove, err := scratch.Dir("run")
	if err != nil {
		return nil, err
	}
	// An archive without any file of a run is treated as a zipped history of another tool.
	if len(z.File) > 0 && !slices.ContainsFunc(z.File, belongsToRun) {
		remove()
		return &Run{id: filepath.Base(file), historyPath: file}, nil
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
	r.archive = &sourceArchive{file, remove}
	return r, nil
}

// belongsToRun reports whether an entry marks its archive as a packed run, as opposed to a zipped
// history of another tool. A run's history or configuration does. So does an invalid path or a file
// name without an extension, since a zipped history has neither.
func belongsToRun(f *zip.File) bool {
	name := strings.TrimSuffix(f.Name, "/")
	base := path.Base(name)
	lacksExtension := !f.FileInfo().IsDir() && path.Ext(base) == ""
	return isHistory(base) || base == ConfigFile || !fs.ValidPath(name) || lacksExtension
}

// unpack writes the run in an archive to dir, and returns its name.
func unpack(z *zip.Reader, dir string) (id string, err error) {
	size := uint64(0)
	for _, f := range z.File {
		size += f.UncompressedSize64
		if size > unpackLimit || size < f.UncompressedSize64 { // too large, or an overflow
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
func (r *Run) Packed() bool { return r.archive != nil }

// nodeLogPattern matches the files that raftcheck writes for a node: its log, the log of its agent,
// and the times at which log lines were received. Other files in that directory may be the user's.
var nodeLogPattern = regexp.MustCompile(`/n\d+((\.agent)?\.log|\.times)$`)

// Thin compresses the history and the logs of a run to about a seventh of their size. The run can
// still be checked and shown. Thin is idempotent.
func (r *Run) Thin() error {
	if r.root == nil {
		return errSingleFile
	}
	logs, err := fs.Glob(r.root.FS(), NodesDir+"/*")
	if err != nil {
		return fmt.Errorf("thin run %s: %w", r.id, err)
	}
	logs = slices.DeleteFunc(logs, func(name string) bool { return !nodeLogPattern.MatchString(name) })
	for _, name := range append(logs, LogFile, HistoryFile) {
		if err := r.compress(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("thin run %s: %w", r.id, err)
		}
	}
	r.historyPath = historyIn(r.path)
	return nil
}

// compress replaces the file name by a compressed file. At any time, one of the two files exists
// and is complete. It leaves alone links, edited files, and files that already have a compressed
// copy: the user may have unpacked and edited such a file.
func (r *Run) compress(name string) error {
	if info, err := r.root.Lstat(name); err != nil || !info.Mode().IsRegular() {
		return err
	}
	if _, err := r.root.Lstat(name + compressed.Ext); err == nil || runsdir.IsEdited(r.path, name) {
		return nil
	}
	in, err := r.root.Open(name)
	if err != nil {
		return err
	}
	defer in.Close()
	err = r.Write(name+compressed.Ext, func(w io.Writer) error {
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
