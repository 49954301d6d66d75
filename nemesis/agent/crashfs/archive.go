//go:build linux

package crashfs

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"

	"github.com/raftcheck/raftcheck/harness/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/harness/wire"
)

const (
	// maxArchivedSize limits the total size of the files in an archive, including holes.
	maxArchivedSize = 4 << 30
	// maxArchivedFiles limits the number of entries that unpack accepts.
	maxArchivedFiles = 100_000
)

// pack returns files as a tar archive with gzip, which users can unpack to debug their store.
func pack(files []entry) ([]byte, error) {
	tooLarge := wire.Errorf(wire.Unable, "its files are too large")
	if sizeOf(files) > maxArchivedSize {
		return nil, tooLarge
	}
	var packed bytes.Buffer
	zip, _ := gzip.NewWriterLevel(&packed, gzip.BestSpeed) // the level is valid
	out := tar.NewWriter(zip)
	for _, e := range files {
		if err := e.writeTo(out); err != nil {
			return nil, fmt.Errorf("pack %s: %w", e.Name, err)
		}
	}
	if err := errors.Join(out.Close(), zip.Close()); err != nil {
		return nil, err
	}
	if packed.Len() > crashstate.MaxArchive {
		return nil, tooLarge
	}
	return packed.Bytes(), nil
}

// writeTo adds e to an archive.
func (e entry) writeTo(out *tar.Writer) error {
	h := &tar.Header{Name: e.Name, Mode: int64(e.Mode.Perm()), Uid: e.UID, Gid: e.GID,
		ModTime: e.Modified, Format: tar.FormatPAX}
	switch {
	case e.SameAs != "":
		h.Typeflag, h.Linkname = tar.TypeLink, e.SameAs
	case e.Mode.IsDir():
		h.Typeflag = tar.TypeDir
	case e.Mode.IsRegular():
		h.Typeflag, h.Size = tar.TypeReg, e.Size
	default:
		h.Typeflag, h.Linkname = tar.TypeSymlink, e.Target
	}
	if err := out.WriteHeader(h); err != nil || h.Size == 0 {
		return err
	}
	parts := slices.SortedFunc(slices.Values(e.Parts),
		func(a, b extent) int { return cmp.Compare(a.Offset, b.Offset) })
	var end int64
	for _, p := range append(parts, extent{Offset: e.Size}) {
		data := io.MultiReader(io.LimitReader(zeros{}, p.Offset-end), bytes.NewReader(p.Data))
		if _, err := io.Copy(out, data); err != nil {
			return err
		}
		end = p.Offset + int64(len(p.Data))
	}
	return nil
}

// zeros is an endless stream of zeros.
type zeros struct{}

func (zeros) Read(p []byte) (int, error) {
	clear(p)
	return len(p), nil
}

// unpack returns the files in an archive written by [pack]. The archive is untrusted, so the parent
// of each entry must be a directory that appeared earlier in the archive. That keeps names and
// symbolic links from leading outside the disk.
func unpack(packed []byte) (files []entry, err error) {
	zip, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return nil, err
	}
	in, types := tar.NewReader(zip), map[string]byte{".": tar.TypeDir}
	var size, kept int64
	for {
		h, err := in.Next()
		if errors.Is(err, io.EOF) {
			return files, nil
		} else if err != nil {
			return nil, err
		}
		e := entry{Name: path.Clean(h.Name), Mode: fs.FileMode(h.Mode).Perm(), UID: h.Uid, GID: h.Gid,
			Modified: h.ModTime}
		size += min(h.Size, maxArchivedSize+1) // min prevents an overflow
		switch {
		case size > maxArchivedSize || len(files) > maxArchivedFiles:
			return nil, errTooLarge
		case !fs.ValidPath(e.Name) || e.Name == Hidden || types[e.Name] != 0 ||
			types[path.Dir(e.Name)] != tar.TypeDir:
			return nil, fmt.Errorf(
				"the archive entry %q has an invalid or duplicate name, or no parent directory", h.Name)
		case h.Typeflag == tar.TypeDir:
			e.Mode |= fs.ModeDir
		case h.Typeflag == tar.TypeSymlink:
			e.Mode, e.Target = fs.ModeSymlink, h.Linkname
		case h.Typeflag == tar.TypeLink && types[h.Linkname] == tar.TypeReg:
			e.SameAs = h.Linkname
		case h.Typeflag == tar.TypeReg:
			if err := e.readFrom(in, h.Size, &kept); err != nil {
				return nil, err
			}
		default:
			return nil, fmt.Errorf("%q is not a file, a directory or a link", h.Name)
		}
		files, types[e.Name] = append(files, e), h.Typeflag
	}
}

// readFrom reads the contents of a file, and adds the bytes that it keeps in memory to kept.
func (e *entry) readFrom(in io.Reader, size int64, kept *int64) error {
	buf := make([]byte, min(size, chunkSize))
	for e.Size < size {
		n, err := io.ReadFull(in, buf[:min(size-e.Size, chunkSize)])
		if err != nil {
			return err
		}
		if data := trimZeros(buf[:n]); len(data) > 0 {
			e.Parts, *kept = append(e.Parts, extent{e.Size, bytes.Clone(data)}), *kept+int64(len(data))
		}
		e.Size += int64(n)
		if *kept > maxCopied {
			return errTooLarge
		}
	}
	return nil
}
