// Package catalog finds systems, workloads and faults by name. No other package does that:
// commands, the client driver and the checkers all use the catalog of their program.
package catalog

import (
	"errors"
	"fmt"
	"regexp"
	"slices"

	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/workloads"
)

// Catalog has the systems, workloads and faults of a program. The zero value has the built-in ones.
// A Catalog is immutable.
type Catalog struct {
	systems      []System
	workloads    []workloads.Workload
	faults       nemesis.Catalog
	customFaults []nemesis.Fault // the faults that are not built in
	namedSystems []namedSystem   // see [Catalog.WithNamed]
	deployment   *deploy.Cluster // see [Catalog.WithDeployment]
}

// New returns a catalog with more systems, workloads and faults. The error names each of them that
// cannot be used.
func New(systems []System, more []workloads.Workload, faults []nemesis.Fault) (Catalog, error) {
	withFaults, err := nemesis.NewCatalog(faults...)
	errs := []error{err}
	c := Catalog{faults: withFaults, customFaults: slices.Clone(faults)}
	for _, s := range systems {
		taken := slices.ContainsFunc(c.Systems(), func(o System) bool { return o.Name == s.Name })
		errs = append(errs, checkName("system", s.Name, taken))
		if s.Open == nil {
			errs = append(errs, fmt.Errorf("the system %q has no function Open", s.Name))
		}
		c.systems = append(c.systems, s)
	}
	for _, w := range more {
		if w == nil {
			errs = append(errs, errors.New("a workload is nil"))
			continue
		}
		_, lookupErr := c.Workload(w.Name())
		errs = append(errs, checkName("workload", w.Name(), lookupErr == nil))
		c.workloads = append(c.workloads, w)
	}
	return c, errors.Join(errs...)
}

// validName matches names that can be values of flags and parts of the names of directories.
var validName = regexp.MustCompile(`^[a-z][a-z0-9-]*$`)

func checkName(kind, name string, taken bool) error {
	switch {
	case !validName.MatchString(name):
		return fmt.Errorf("the name of the %s %q must begin with a lower-case letter and contain only "+
			"lower-case letters, digits and hyphens", kind, name)
	case taken:
		return fmt.Errorf("there is already a %s named %q", kind, name)
	}
	return nil
}

// Faults returns the built-in faults and those of the program.
func (c Catalog) Faults() nemesis.Catalog { return c.faults }

// Workloads returns the built-in workloads, followed by those of the program.
func (c Catalog) Workloads() []workloads.Workload {
	wholeAPI, _ := workloads.Named(api.Workload) // it is built in
	return slices.Concat(workloads.All(), []workloads.Workload{wholeAPI}, c.workloads)
}

// Workload returns a workload by its name. The error suggests a similar name.
func (c Catalog) Workload(name string) (workloads.Workload, error) {
	var names []string
	for _, w := range c.Workloads() {
		if w.Name() == name {
			return w, nil
		}
		names = append(names, w.Name())
	}
	slices.Sort(names)
	return nil, fmt.Errorf("unknown workload %q%s", name, phrase.Suggest(name, names))
}

// WorkloadsFor returns the workloads that a system supports.
func (c Catalog) WorkloadsFor(s sut.System) []workloads.Workload {
	return slices.DeleteFunc(c.Workloads(), func(w workloads.Workload) bool {
		return workloads.Fits(w, s) != nil
	})
}

// Names returns the names of workloads.
func Names(all []workloads.Workload) (names []string) {
	for _, w := range all {
		names = append(names, w.Name())
	}
	return names
}
