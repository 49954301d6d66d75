package nemesis

import (
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// Catalog finds faults by name. The zero value has the built-in faults. A Catalog is immutable.
type Catalog struct {
	custom []Fault // as they were passed to NewCatalog
}

// NewCatalog returns a catalog of the built-in faults and the custom faults in more; [Fault] says
// how to write a custom fault. It returns an error for each fault that cannot be used, such as a
// fault whose name is taken or that declares no harms.
func NewCatalog(more ...Fault) (Catalog, error) {
	var c Catalog
	var errs []error
	for _, f := range more {
		err := checkCustom(f)
		if err == nil {
			err = c.checkConflicts(f)
		}
		if err != nil {
			errs = append(errs, err)
			continue
		}
		c.custom = append(c.custom, f)
	}
	if len(errs) > 0 {
		return Catalog{}, errors.Join(errs...)
	}
	return c, nil
}

// checkConflicts returns an error if the name or the family of f would be ambiguous in --faults,
// because c already uses it for another fault or family.
func (c Catalog) checkConflicts(f Fault) error {
	for _, other := range c.Faults() {
		switch {
		case f.Name() == other.Name():
			return fmt.Errorf("fault %q: another fault has this name", f.Name())
		case f.Name() == other.Family():
			return fmt.Errorf("fault %q: a family of faults has this name", f.Name())
		case f.Family() == other.Name() && f.Family() != other.Family():
			return fmt.Errorf("fault %q: its family %q is the name of a fault", f.Name(), f.Family())
		}
	}
	return nil
}

// builtIn returns the built-in faults. Callers must not change the slice.
var builtIn = sync.OnceValue(func() (all []Fault) {
	for _, f := range slices.Concat(
		partitionFaults(), processFaults(), networkFaults(), messageFaults(), clockFaults(),
		diskFaults(), diskFailpoints(),
		resourceFaults(), membershipFaults(), maintenanceFaults(), reactiveFaults(), operatorFaults(),
	) {
		all = append(all, f)
	}
	return all
})

// Faults returns all faults, grouped by family. A custom fault comes last in its family. The plan
// that a seed generates depends on the order.
func (c Catalog) Faults() []Fault {
	all := slices.Clone(builtIn())
	for _, f := range c.custom {
		at := len(all)
		for i, other := range all {
			if other.Family() == f.Family() {
				at = i + 1
			}
		}
		all = slices.Insert(all, at, Fault(definitionOf(f)))
	}
	return all
}

// lookup returns the fault with the given name, or nil if there is none.
func (c Catalog) lookup(name string) Fault {
	for _, f := range c.Faults() {
		if f.Name() == name {
			return f
		}
	}
	return nil
}

// unknownFaultError returns the error for a name that is neither the name of a fault nor of a
// group.
func (c Catalog) unknownFaultError(name string) error {
	groups := groupNames()
	var faults []string
	for _, f := range c.Faults() {
		faults = append(faults, f.Name())
		if !slices.Contains(groups, f.Family()) {
			groups = append(groups, f.Family())
		}
	}
	return fmt.Errorf("unknown fault %q%s", name, phrase.Suggest(name, slices.Concat(faults, groups)))
}

// Bind returns s with the definitions of the custom faults of c, which JSON does not hold. Call it
// for a schedule that was decoded or built by hand, and for the empty schedule of [Nemesis.Drive].
// It returns an error if c lacks the fault of a step.
func (c Catalog) Bind(s Schedule) (Schedule, error) {
	s.Steps, s.Custom = slices.Clone(s.Steps), slices.Clone(c.custom)
	for i, step := range s.Steps {
		if !step.IsFault() {
			continue
		}
		f := c.lookup(step.Fault)
		if f == nil {
			return Schedule{}, fmt.Errorf("step %d: this program has no fault %q; use the program that "+
				"made the plan", step.ID, step.Fault)
		}
		s.Steps[i].Custom = definitionOf(f).custom
	}
	return s, nil
}

// catalog returns a catalog of the built-in faults and the step's custom fault, if it has one.
func (s Step) catalog() Catalog {
	if s.Custom == nil {
		return Catalog{}
	}
	return Catalog{custom: []Fault{s.Custom}}
}

// configuredFault returns the fault of the step with its parameters.
func (s Step) configuredFault() (Fault, error) { return s.catalog().Configure(s.Fault, s.Params) }

// catalog returns a catalog of the built-in faults and all custom faults that s carries.
func (s Schedule) catalog() Catalog {
	c := Catalog{custom: slices.Clone(s.Custom)}
	for _, step := range s.Steps {
		known := func(f Fault) bool { return f.Name() == step.Custom.Name() }
		if step.Custom != nil && !slices.ContainsFunc(c.custom, known) {
			c.custom = append(c.custom, step.Custom)
		}
	}
	return c
}
