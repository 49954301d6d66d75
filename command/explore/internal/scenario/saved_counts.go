package scenario

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/output"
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
	path, saved := filepath.Join(store, countsFile), savedCounts{Schema: countsSchema}
	if err := output.ReadState(path, &saved); err != nil {
		return saved, err
	}
	if saved.Schema != countsSchema {
		return saved, exit.WithHint(fmt.Errorf(
			"%s has schema version %d, but this raftcheck reads version %d",
			path, saved.Schema, countsSchema), "remove the file to start over")
	}
	for _, counts := range saved.Systems {
		migrateCellNames(counts)
	}
	return saved, nil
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
	saved, err := readCounts(store)
	p.earlier = saved.Systems[system]
	return err
}

// Save adds the counts of this search to the runs directory. It reads the file again, since
// another search may have ended meanwhile.
func (p *Progress) Save(store, system string) error {
	if len(p.current) == 0 {
		return nil
	}
	saved, err := readCounts(store)
	if err != nil {
		return err
	}
	if saved.Systems == nil {
		saved.Systems = map[string]map[string]Count{}
	}
	if saved.Systems[system] == nil {
		saved.Systems[system] = map[string]Count{}
	}
	for name, count := range p.current {
		saved.Systems[system][name] = saved.Systems[system][name].plus(count)
	}
	return output.SaveState(filepath.Join(store, countsFile), saved)
}
