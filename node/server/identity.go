package server

import (
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/raftcheck/raftcheck/node/raft"
	"github.com/raftcheck/raftcheck/node/wal"
)

const (
	identityName   = "identity.json"
	identityFormat = 1
)

// ErrIdentity reports that a data directory belongs to another node or cluster, or to a newer
// program.
var ErrIdentity = errors.New("data directory is not this node's")

// Identity records which node a data directory belongs to. It is written once, at the first start.
// The incarnation is random: a node that lost its disk gets a new one, so peers can tell it from
// the original.
type Identity struct {
	Format      int       `json:"format"`
	Cluster     string    `json:"cluster"`
	ID          string    `json:"id"`
	Incarnation string    `json:"incarnation"`
	Voters      []string  `json:"voters"` // the first membership
	Created     time.Time `json:"created"`
}

// identify returns the identity of the data directory. A new node's identity is saved only after
// its log exists ([Identity.save]). So a directory with an identity but no log has lost the log,
// and with it the votes and acknowledgements that other nodes rely on.
func identify(fsys wal.FS, cfg Config) (id Identity, isNew bool, err error) {
	hasLog, err := wal.Exists(fsys)
	if err != nil {
		return id, false, err
	}
	id, err = loadIdentity(fsys, cfg)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		id, err = newIdentity(cfg)
		if hasLog && err == nil {
			err = id.adoptUnused(fsys, cfg)
		}
		return id, true, err
	case err == nil && !hasLog:
		err = fmt.Errorf("%w any more: its log is gone, including its votes and acknowledged entries; "+
			"restore the log, or empty the directory and add the node under a new id", ErrIdentity)
	}
	return id, false, err
}

// adoptUnused takes over the log that a first start left when it was interrupted before it could
// save the identity. Any other log without an identity is refused.
func (id *Identity) adoptUnused(fsys wal.FS, cfg Config) error {
	used := errors.New("in use")
	owner, torn, err := wal.Scan(fsys, func(wal.Position, wal.Record) error { return used })
	if err != nil || torn || owner.ID != cfg.ID {
		return fmt.Errorf("%w: the directory has a log, but no %s", ErrIdentity, identityName)
	}
	id.Incarnation = hex.EncodeToString(owner.Incarnation[:])
	return nil
}

// readDurable reads a file that an earlier process left, after making sure that it is on disk.
func readDurable(fsys wal.FS, name string) ([]byte, error) {
	if err := wal.Rewrite(fsys, name); err != nil {
		return nil, err
	}
	return wal.ReadFile(fsys, name)
}

// loadIdentity reads the identity. It returns fs.ErrNotExist if there is none.
func loadIdentity(fsys wal.FS, cfg Config) (Identity, error) {
	data, err := readDurable(fsys, identityName)
	if err != nil {
		return Identity{}, fmt.Errorf("read %s: %w", identityName, err)
	}
	var id Identity
	if err := json.Unmarshal(data, &id); err != nil {
		return Identity{}, fmt.Errorf("%w: %s: %w", ErrIdentity, identityName, err)
	}
	switch {
	case id.Format != identityFormat:
		return id, fmt.Errorf("%w: format %d, this program reads %d", ErrIdentity, id.Format,
			identityFormat)
	case id.Cluster != cfg.Cluster:
		return id, fmt.Errorf("%w: it belongs to cluster %q, not %q", ErrIdentity, id.Cluster,
			cfg.Cluster)
	case id.ID != cfg.ID.String():
		return id, fmt.Errorf("%w: it belongs to node %s, not %s", ErrIdentity, id.ID, cfg.ID)
	}
	return id, nil
}

// newIdentity makes the identity of a node that starts for the first time.
func newIdentity(cfg Config) (Identity, error) {
	var inc [16]byte
	if _, err := rand.Read(inc[:]); err != nil {
		return Identity{}, err
	}
	id := Identity{
		Format: identityFormat, Cluster: cfg.Cluster, ID: cfg.ID.String(),
		Incarnation: hex.EncodeToString(inc[:]), Created: time.Now().UTC(),
	}
	for _, v := range cfg.Voters {
		id.Voters = append(id.Voters, v.String())
	}
	return id, nil
}

func (id Identity) save(fsys wal.FS) error {
	data, err := json.MarshalIndent(id, "", "  ")
	if err != nil {
		return err
	}
	if err := wal.WriteFile(fsys, identityName, append(data, '\n')); err != nil {
		return fmt.Errorf("write %s: %w", identityName, err)
	}
	return nil
}

func (id Identity) incarnation() (inc [16]byte, err error) {
	b, err := hex.DecodeString(id.Incarnation)
	if err != nil || len(b) != len(inc) {
		return inc, fmt.Errorf("%w: incarnation %q", ErrIdentity, id.Incarnation)
	}
	copy(inc[:], b)
	return inc, nil
}

func (id Identity) voters() ([]raft.ID, error) {
	var ids []raft.ID
	for _, v := range id.Voters {
		n, err := ParseID(v)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrIdentity, err)
		}
		ids = append(ids, n)
	}
	return ids, nil
}
