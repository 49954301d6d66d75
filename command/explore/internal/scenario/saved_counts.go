package scenario

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/run/cli/output"
)

// countsFile is the file in the runs directory that holds a [savedCounts].
const countsFile = "scenarios.json"

// countsSchema is the version of the format of countsFile.
const countsSchema = 2

// savedCounts holds the counts of all earlier searches, by the names of the system and of the cell.
type savedCounts struct {
	Schema  int                         `json:"schema"`
	Systems map[string]map[string]Count `json:"systems"`
}

func readCounts(store string) (savedCounts, error) {
	saved := savedCounts{Schema: countsSchema}
	err := output.ReadState(filepath.Join(store, countsFile), &saved)
	return saved, err
}

// CurrentSchema returns countsSchema.
func (*savedCounts) CurrentSchema() int { return countsSchema }

// Upgrade converts the counts of version 1. There the name of a cell may have a fourth part, which
// says what the cluster must do after the fault. Counts that differ only in that part are added up.
func (s *savedCounts) Upgrade() {
	s.Schema = countsSchema
	for _, counts := range s.Systems {
		for _, name := range slices.Sorted(maps.Keys(counts)) {
			if parts := strings.Split(name, "/"); len(parts) == 4 {
				cell := strings.Join(parts[:3], "/")
				counts[cell] = counts[cell].plus(counts[name])
				delete(counts, name)
			}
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
