package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// disk keeps the log in memory, and each change as a line of a file that only grows.
type disk struct {
	*raft.MemoryStorage
	file *os.File
}

// record is a line of the file.
type record struct {
	Snapshot *raftpb.Snapshot  `json:",omitempty"`
	Entries  []*raftpb.Entry   `json:",omitempty"`
	State    *raftpb.HardState `json:",omitempty"`
}

// openDisk replays the file. Every log begins with the same snapshot, which has the members.
func openDisk(dir string, members *raftpb.ConfState) (*disk, error) {
	file, err := os.OpenFile(filepath.Join(dir, "log"), os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return nil, err
	}
	d, one := &disk{raft.NewMemoryStorage(), file}, new(uint64(1))
	err = d.load(record{
		Snapshot: &raftpb.Snapshot{Data: []byte("{}"),
			Metadata: &raftpb.SnapshotMetadata{Index: one, Term: one, ConfState: members}},
		State: &raftpb.HardState{Term: one, Commit: one},
	})
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(file)
	if err != nil {
		return nil, err
	}
	text = text[:bytes.LastIndexByte(text, '\n')+1] // a crash may have cut the last line short
	for line := range bytes.Lines(text) {
		var r record
		if err := json.Unmarshal(line, &r); err != nil {
			return nil, fmt.Errorf("read %s: %w", file.Name(), err)
		}
		if err := d.load(r); err != nil {
			return nil, err
		}
	}
	parent, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	return d, errors.Join(file.Truncate(int64(len(text))), file.Sync(), parent.Sync(), parent.Close())
}

// save returns when the snapshot, entries, term and vote of rd are on the disk.
func (d *disk) save(rd raft.Ready) error {
	r := record{rd.Snapshot, rd.Entries, rd.HardState}
	if rd.MustSync || !raft.IsEmptySnap(rd.Snapshot) {
		if err := json.NewEncoder(d.file).Encode(r); err != nil {
			return err
		}
		if err := d.file.Sync(); err != nil {
			return err
		}
	}
	return d.load(r)
}

func (d *disk) load(r record) error {
	if !raft.IsEmptySnap(r.Snapshot) {
		if err := d.ApplySnapshot(r.Snapshot); err != nil {
			return err
		}
	}
	if !raft.IsEmptyHardState(r.State) {
		if err := d.SetHardState(r.State); err != nil {
			return err
		}
	}
	return d.Append(r.Entries)
}
