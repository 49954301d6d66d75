// Package footprint describes what a node can be seen to use: its ports, and the directories to
// which it has written. An agent takes a footprint, and `raftcheck doctor` compares it with the
// system file.
package footprint

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"net/netip"
	"path"
	"slices"
	"strings"
	"time"
)

// Op is the operation of an agent that takes [Args] and returns a [Footprint].
const Op = "footprint"

// Args say where to look for written files.
type Args struct {
	// Data is the node's data directory; it may be empty.
	Data string `json:"data,omitempty"`
	// Elsewhere also asks for all other directories.
	Elsewhere bool `json:"elsewhere,omitempty"`
}

// Footprint is what a node uses.
type Footprint struct {
	// Listens has the addresses of the TCP listeners, and Remotes the other ends of the connections.
	Listens []netip.AddrPort `json:"listens"`
	Remotes []netip.AddrPort `json:"remotes"`
	// Written has the directories with written files.
	Written []Directory `json:"written"`
	// Unseen says why Written may be incomplete; it is empty otherwise.
	Unseen string `json:"unseen,omitempty"`
}

// Directory is a directory with files that a node has written.
type Directory struct {
	Path  string `json:"path"`
	Files int    `json:"files"`
	Bytes int64  `json:"size_bytes"`
	// Example is the name of a written file.
	Example string `json:"example"`
	// Shared says that the directory has other uses, so that an empty volume cannot replace it.
	Shared bool `json:"shared,omitempty"`
}

// maxDirectories bounds the length of [Footprint.Written].
const maxDirectories = 100

// Scan sets Written and Unseen from the files in root that were modified after since. The data
// directory becomes one entry. Other files are grouped under the topmost directory that contains
// nothing but modified files.
func (f *Footprint) Scan(ctx context.Context, root fs.FS, since time.Time, args Args) {
	ScanExcept(ctx, f, root, since, args, nil)
}

// ScanExcept is like [Footprint.Scan], but skips some paths, such as read-only mounts.
func ScanExcept(
	ctx context.Context, f *Footprint, root fs.FS, since time.Time, args Args, skipped []string,
) {
	s := scanner{root: root, since: since, dataDir: path.Clean(args.Data),
		ignored: slices.Concat(ignoredPaths, skipped)}
	if args.Data != "" {
		found, _ := s.scan(ctx, s.dataDir)
		f.Written = merge(s.dataDir, found)
	}
	if args.Elsewhere {
		found, _ := s.scan(ctx, "/")
		f.Written = append(f.Written, found[:min(len(found), maxDirectories)]...)
	}
	if s.err != nil {
		f.Unseen = s.err.Error()
	}
}

// scanner walks a node's file system for [Footprint.Scan].
type scanner struct {
	root    fs.FS
	since   time.Time
	dataDir string
	ignored []string
	err     error // the first reason for which a directory was not read
}

var (
	// ignoredPaths are the directories of the kernel, and the files that a container engine writes.
	ignoredPaths = []string{"/proc", "/sys", "/dev", "/etc/hosts", "/etc/hostname", "/etc/resolv.conf",
		"/.dockerenv", "/run/.containerenv"}
	// standardDirs are the directories that belong to no single program.
	standardDirs = []string{"/", "/etc", "/home", "/mnt", "/opt", "/root", "/run", "/srv", "/tmp",
		"/usr", "/usr/local", "/var", "/var/lib", "/var/log", "/var/run", "/var/tmp"}
)

// scan returns the written directories in dir, and whether dir has other uses.
func (s *scanner) scan(ctx context.Context, dir string) (found []Directory, shared bool) {
	entries, err := fs.ReadDir(s.root, path.Join(".", dir))
	if err = cmp.Or(ctx.Err(), err); err != nil {
		if !errors.Is(err, fs.ErrNotExist) {
			s.err = cmp.Or(s.err, err)
		}
		return nil, true
	}
	shared = slices.Contains(standardDirs, dir)
	thisDir := Directory{Path: dir, Shared: true}
	for _, e := range entries {
		name := path.Join(dir, e.Name())
		switch {
		case name == s.dataDir, slices.Contains(s.ignored, name),
			strings.HasPrefix(e.Name(), ".raftcheck"):
		case e.IsDir():
			subdirs, isShared := s.scan(ctx, name)
			found, shared = append(found, subdirs...), shared || isShared
		default:
			switch info, err := e.Info(); {
			case err != nil: // the node has removed it
			case info.ModTime().Before(s.since), info.ModTime().Nanosecond() == 0:
				shared = true // files that were copied into a container have times in whole seconds
			case info.Mode().IsRegular():
				thisDir.Files++
				thisDir.Bytes += info.Size()
				thisDir.Example = e.Name()
			}
		}
	}
	if thisDir.Files > 0 {
		found = append(found, thisDir)
	}
	if !shared {
		found = merge(dir, found)
	}
	return found, shared
}

// merge returns the sum of the directories in dir, or nil if there are none.
func merge(dir string, parts []Directory) []Directory {
	if len(parts) == 0 {
		return nil
	}
	sum := Directory{Path: dir, Example: parts[0].Example}
	for _, p := range parts {
		sum.Files, sum.Bytes = sum.Files+p.Files, sum.Bytes+p.Bytes
	}
	return []Directory{sum}
}
