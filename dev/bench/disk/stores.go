//go:build linux

package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"github.com/cockroachdb/pebble/v2"
	"github.com/dgraph-io/badger/v4"
	"go.etcd.io/bbolt"
)

// store is an open storage engine. It is never closed, since its process is killed.
type store interface {
	commit(pairs []pair, sync bool) error
	count() (keys int, err error)
}

type pair struct{ key, value []byte }

// stores opens each engine in a directory, with its default settings.
var stores = map[string]func(dir string) (store, error){
	"badger": func(dir string) (store, error) {
		db, err := badger.Open(badger.DefaultOptions(dir).WithLoggingLevel(badger.ERROR))
		return badgerStore{db}, err
	},
	"pebble": func(dir string) (store, error) {
		db, err := pebble.Open(dir, &pebble.Options{Logger: quiet{pebble.DefaultLogger}})
		return pebbleStore{db}, err
	},
	"bbolt": func(dir string) (store, error) {
		db, err := bbolt.Open(filepath.Join(dir, "db"), 0o600, nil)
		return boltStore{db}, err
	},
	"sqlite":     func(dir string) (store, error) { return openSQLite(dir, "delete") },
	"sqlite-wal": func(dir string) (store, error) { return openSQLite(dir, "wal") },
}

type badgerStore struct{ db *badger.DB }

func (s badgerStore) commit(pairs []pair, sync bool) error {
	err := s.db.Update(func(txn *badger.Txn) (err error) {
		for _, p := range pairs {
			err = errors.Join(err, txn.Set(p.key, p.value))
		}
		return err
	})
	if err != nil || !sync {
		return err
	}
	return s.db.Sync()
}

func (s badgerStore) count() (keys int, err error) {
	err = s.db.View(func(txn *badger.Txn) error {
		it := txn.NewIterator(badger.IteratorOptions{})
		defer it.Close()
		for it.Rewind(); it.Valid(); it.Next() {
			keys++
		}
		return nil
	})
	return keys, err
}

type pebbleStore struct{ db *pebble.DB }

// quiet logs only errors.
type quiet struct{ pebble.Logger }

func (quiet) Infof(string, ...any) {}

func (s pebbleStore) commit(pairs []pair, sync bool) (err error) {
	b := s.db.NewBatch()
	for _, p := range pairs {
		err = errors.Join(err, b.Set(p.key, p.value, nil))
	}
	return errors.Join(err, b.Commit(&pebble.WriteOptions{Sync: sync}), b.Close())
}

func (s pebbleStore) count() (keys int, err error) {
	it, err := s.db.NewIter(nil)
	if err != nil {
		return 0, err
	}
	for it.First(); it.Valid(); it.Next() {
		keys++
	}
	return keys, it.Close()
}

type boltStore struct{ db *bbolt.DB }

const bucket = "keys"

func (s boltStore) commit(pairs []pair, sync bool) error {
	s.db.NoSync = !sync
	return s.db.Update(func(tx *bbolt.Tx) error {
		b, err := tx.CreateBucketIfNotExists([]byte(bucket))
		for _, p := range pairs {
			if err == nil {
				err = b.Put(p.key, p.value)
			}
		}
		return err
	})
}

func (s boltStore) count() (keys int, err error) {
	err = s.db.View(func(tx *bbolt.Tx) error {
		keys = tx.Bucket([]byte(bucket)).Stats().KeyN
		return nil
	})
	return keys, err
}

// sqliteStore drives the sqlite3 command, so that SQLite need not be compiled in.
type sqliteStore struct {
	in  io.Writer
	out *bufio.Reader
}

func openSQLite(dir, journal string) (store, error) {
	cmd := exec.Command("sqlite3", "-batch", "-bail", filepath.Join(dir, "db"))
	cmd.Stderr, cmd.SysProcAttr = os.Stderr, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr, cmd.Start()); err != nil {
		return nil, err
	}
	s := sqliteStore{in, bufio.NewReader(out)}
	// The process that was killed may hold its locks for another moment.
	_, err := s.ask(".timeout 10000\npragma journal_mode=" + journal +
		"; create table if not exists kv(k blob primary key, v blob);")
	return s, err
}

// ask runs statements that print one line, and returns that line.
func (s sqliteStore) ask(statements string) (string, error) {
	if _, err := fmt.Fprintln(s.in, statements); err != nil {
		return "", err
	}
	line, err := s.out.ReadString('\n')
	return strings.TrimSpace(line), err
}

// commit lets SQLite make up values of the same sizes: parsing them would take most of the time.
func (s sqliteStore) commit(pairs []pair, sync bool) error {
	var rows []string
	for _, p := range pairs {
		rows = append(rows, fmt.Sprintf("(x'%x', randomblob(%d))", p.key, len(p.value)))
	}
	level := "off"
	if sync {
		level = "full"
	}
	_, err := s.ask(fmt.Sprintf("pragma synchronous=%s; insert into kv values %s; select 1;", level,
		strings.Join(rows, ",")))
	return err
}

func (s sqliteStore) count() (int, error) {
	line, err := s.ask("select count(*) from kv;")
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(line)
}
