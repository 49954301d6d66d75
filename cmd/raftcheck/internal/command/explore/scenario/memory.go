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

// memoryFile is the file in the runs directory that holds a [memory].
const memoryFile = "scenarios.json"

// memorySchema is the version of the format of memoryFile.
const memorySchema = 1

// memory holds the counts of all earlier searches, by the names of the system and of the cell.
type memory struct {
	Schema  int                         `json:"schema"`
	Systems map[string]map[string]Count `json:"systems"`
}

func readMemory(store string) (memory, error) {
	path, m := filepath.Join(store, memoryFile), memory{Schema: memorySchema}
	if err := output.ReadState(path, &m); err != nil {
		return m, err
	}
	if m.Schema != memorySchema {
		return m, exit.WithHint(fmt.Errorf("%s has schema version %d, but this raftcheck reads version %d",
			path, m.Schema, memorySchema), "remove the file to start over")
	}
	for _, counts := range m.Systems {
		mergeDemands(counts)
	}
	return m, nil
}

// mergeDemands converts the counts of earlier releases, in which the name of a cell has one of four
// demands as its fourth part.
func mergeDemands(counts map[string]Count) {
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
	m, err := readMemory(store)
	p.earlier = m.Systems[system]
	return err
}

// Save adds the counts of this search to the runs directory. It reads the file again, since
// another search may have ended meanwhile.
func (p *Progress) Save(store, system string) error {
	if len(p.current) == 0 {
		return nil
	}
	m, err := readMemory(store)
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
	return output.SaveState(filepath.Join(store, memoryFile), m)
}
