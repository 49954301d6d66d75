package main

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"time"
)

var wantedFile = regexp.MustCompile(
	`^[^/]+/((config|schedule|timing)\.json|nodes/n\d+\.(log|crash-\d+\.txt))$`)

// linker makes hard links to the files of runs, because a search removes most runs when they end.
// It uses inotify, since timing.json exists only briefly.
type linker struct {
	srcDir, dstDir string
	inotify        int
	watched        map[int]string // directories relative to srcDir, by watch descriptor
}

// linkRuns hard-links the wanted files that appear in srcDir into dstDir, until stop is
// called.
func linkRuns(srcDir, dstDir string) (stop func() error, _ error) {
	fd, err := syscall.InotifyInit1(syscall.IN_CLOEXEC | syscall.IN_NONBLOCK)
	if err != nil {
		return nil, fmt.Errorf("watch %s: %w", srcDir, err)
	}
	events := os.NewFile(uintptr(fd), "inotify")
	l := &linker{srcDir, dstDir, fd, map[int]string{}}
	if err := l.add("."); err != nil {
		return nil, errors.Join(err, events.Close())
	}
	done := make(chan error, 1)
	go func() { done <- l.follow(events) }()
	return func() error {
		return errors.Join(events.SetReadDeadline(time.Now()), <-done, l.add("."), events.Close())
	}, nil
}

// follow adds each new file and directory, until the read deadline of events.
func (l *linker) follow(events *os.File) error {
	buf := make([]byte, 64<<10)
	for {
		n, err := events.Read(buf)
		for rest := buf[:n]; len(rest) > 0 && err == nil; {
			// An overflow has no watch and no name, so it adds the whole directory again.
			dir := l.watched[int(binary.NativeEndian.Uint32(rest))]
			end := syscall.SizeofInotifyEvent + binary.NativeEndian.Uint32(rest[12:]) // InotifyEvent.Len
			name := strings.TrimRight(string(rest[syscall.SizeofInotifyEvent:end]), "\x00")
			rest, err = rest[end:], l.add(filepath.Join(".", dir, name))
		}
		if errors.Is(err, os.ErrDeadlineExceeded) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("watch %s: %w", l.srcDir, err)
		}
	}
}

// add watches the directories and links the wanted files at and below a path.
func (l *linker) add(top string) error {
	return filepath.WalkDir(filepath.Join(l.srcDir, top), func(path string, e fs.DirEntry, err error,
	) error {
		name, _ := filepath.Rel(l.srcDir, path) // it is below l.srcDir
		switch {
		case err != nil:
		case e.IsDir():
			var watch int
			watch, err = syscall.InotifyAddWatch(l.inotify, path, syscall.IN_CREATE|syscall.IN_MOVED_TO)
			if err == nil {
				l.watched[watch] = name
			}
		case wantedFile.MatchString(name):
			err = replaceLink(path, filepath.Join(l.dstDir, name))
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil // the tables count the runs with missing files
		}
		return err
	})
}

// replaceLink makes dst a hard link to src. It keeps an existing dst if src is gone.
func replaceLink(src, dst string) error {
	if err := os.MkdirAll(filepath.Dir(dst), 0o755); err != nil {
		return err
	}
	if err := os.Link(src, dst+".new"); err != nil {
		return err
	}
	// Rename leaves both names if they are links to the same file.
	return errors.Join(os.Rename(dst+".new", dst), os.RemoveAll(dst+".new"))
}
