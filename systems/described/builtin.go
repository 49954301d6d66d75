package described

import (
	"embed"
	"path"
	"sync"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
)

//go:embed systems/*.yaml
var systems embed.FS

// Builtin returns a system whose file is part of this package: "raftexample" or "hashicorp".
func Builtin(name string, options map[string]string) (*System, error) {
	raw, err := systems.ReadFile(path.Join("systems", name+".yaml"))
	if err != nil {
		return nil, err
	}
	return New(sut.Ref{Name: name, Options: options, Spec: string(raw)})
}

// Embedded returns a function that is like [New] for one file, but parses the file only once. The
// file must not name a Compose file, since [System.ReadCompose] changes what has been parsed.
func Embedded(name, text string) func(options map[string]string) (*System, error) {
	parse := sync.OnceValues(func() (*sysfile.Spec, error) { return sysfile.Parse(name, text) })
	return func(options map[string]string) (*System, error) {
		spec, err := parse()
		if err != nil {
			return nil, err
		}
		return newSystem(spec, sut.Ref{Name: name, Options: options, Spec: text})
	}
}
