package server

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"sync"

	"github.com/raftcheck/raftcheck/node/raft"
	"github.com/raftcheck/raftcheck/node/wal"
)

const peerbookName = "peers.json"

// peerbook records the incarnation that each peer had at first contact. A node whose disk was wiped
// returns with a new one. It has forgotten its votes and acknowledgements, so a majority that
// includes it would be unsafe. It is rejected and has to be added under a new id.
type peerbook struct {
	fs wal.FS

	mu    sync.Mutex // guards known
	known map[string]string
}

func loadPeerbook(fsys wal.FS) (*peerbook, error) {
	b := &peerbook{fs: fsys, known: map[string]string{}}
	data, err := readDurable(fsys, peerbookName)
	if errors.Is(err, fs.ErrNotExist) {
		return b, nil
	}
	if err == nil {
		err = json.Unmarshal(data, &b.known)
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", peerbookName, err)
	}
	return b, nil
}

// check rejects a peer that had a different incarnation before.
func (b *peerbook) check(id raft.ID, incarnation [16]byte) error {
	inc := hex.EncodeToString(incarnation[:])
	b.mu.Lock()
	defer b.mu.Unlock()
	switch was := b.known[id.String()]; was {
	case inc:
		return nil
	case "":
	default:
		return fmt.Errorf("%s was %s and is %s now: it lost its disk, and must not come back under "+
			"its old id", id, was, inc)
	}
	known := maps.Clone(b.known)
	known[id.String()] = inc
	data, err := json.MarshalIndent(known, "", "  ")
	if err != nil {
		return err
	}
	if err := wal.WriteFile(b.fs, peerbookName, append(data, '\n')); err != nil {
		return fmt.Errorf("write %s: %w", peerbookName, err)
	}
	b.known = known // only after it is on disk
	return nil
}
