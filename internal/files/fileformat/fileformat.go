// Package fileformat checks the versions of stored files, and upgrades files of earlier versions.
// docs/reference/REPORT_JSON.md lists the formats.
package fileformat

import (
	"encoding/json"
	"errors"
	"fmt"
)

// ErrNewer is the error for a file that a later release wrote. Such a file is not damaged, and must
// not be replaced.
var ErrNewer = errors.New("update raftcheck")

// Check returns an [ErrNewer] if version is later than current. The caller adds the file's name.
func Check(version, current int) error {
	if version > current {
		return fmt.Errorf("the file has version %d, but this raftcheck reads only up to version %d; %w",
			version, current, ErrNewer)
	}
	return nil
}

// Upgrader is the content of a file whose format has several versions.
type Upgrader interface {
	// CurrentSchema returns the version that this release writes.
	CurrentSchema() int
	// Upgrade converts the content of an earlier version to that version.
	Upgrade()
}

// Decode is [json.Unmarshal] for a stored file, whose key "schema" has its version. It refuses a
// later version, and upgrades an earlier one. The current version is 1 unless v is an [Upgrader].
func Decode(data []byte, v any) error {
	current := 1
	upgrader, hasChanged := v.(Upgrader)
	if hasChanged {
		current = upgrader.CurrentSchema()
	}
	var file struct{ Schema int }
	_ = json.Unmarshal(data, &file) // decoding v reports the error
	if err := Check(file.Schema, current); err != nil {
		return err
	}
	if err := json.Unmarshal(data, v); err != nil {
		return err
	}
	if 0 < file.Schema && file.Schema < current {
		upgrader.Upgrade()
	}
	return nil
}
