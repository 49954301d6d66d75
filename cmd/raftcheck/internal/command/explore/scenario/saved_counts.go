package scenario

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/cli/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/cli/output"
)

// countsFile is the file in the runs directory that holds a [savedCounts].
const countsFile = "scenarios.json"

// countsSchema is the version of the format of countsFile.
const countsSchema = 1

// savedCounts holds the counts of all earlier searches, by the names of the system and of the cell.
type savedCounts struct {
	Schema  int                         `json:"schema"`
	Systems map[string]map[string]Count `json:"systems"`
}

func readCounts(store string) (savedCounts, error) {
	path, m := filepath.Join(store, countsFile), savedCounts{Schema: countsSchema}
	if err := output.ReadState(path, &m); err != nil {
		return m, err
	}
	if m.Schema != countsSchema {
		return m, exit.WithHint(fmt.Errorf(
			"%s has schema version %d, but this raftcheck reads version %d",
			path, m.Schema, countsSchema), "remove the file to start over")
	}
	for _, counts := range m.Systems {
		migrateCellNames(counts)
	}
	return m, nil
}

// migrateCellNames converts the counts of earlier releases. There the name of a cell has a fourth
// part, which says what the cluster must do after the fault. Counts that differ only in that part
// are added up.
func migrateCellNames(counts map[string]Count) {
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		if parts := strings.Split(name, "/"); len(parts) == 4 {
			cell := strings.Join(parts[:3], "/")
			counts[cell] = counts[cell].plus(counts[name])
			delete(counts, name)
		}
	}
}

// Load reads what earlier searches of a system have tried from the runs directory.
func (p *Progress) Load(store, system string) error {
	m, err := readCounts(store)
	p.earlier = m.Systems[system]
	return err
}

// Save adds the counts of this search to the runs directory. It reads the file again, since
// another search may have ended meanwhile.
func (p *Progress) Save(store, system string) error {
	if len(p.current) == 0 {
		return nil
	}
	m, err := readCounts(store)
	if err != nil {
		return err
	}
	if m.Systems == nil {
		m.Systems = map[string]map[string]Count{}
	}
	if m.Systems[system] == nil {
		m.Systems[system] = map[string]Count{}
	}
	for name, count := range p.current {
		m.Systems[system][name] = m.Systems[system][name].plus(count)
	}
	return output.SaveState(filepath.Join(store, countsFile), m)
}
