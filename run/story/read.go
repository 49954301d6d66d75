package story

import (
	"errors"
	"maps"
	"slices"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/nemesis"
)

// compareWord is the entry that makes a checkpoint.
const compareWord = "compare"

// maxTimes bounds [api.Step.Times].
const maxTimes = 10_000

// Read parses a story from a YAML list. d describes the store's requests, and readFault reads an
// entry with the key "fault". Every error has the position of its entry.
func Read(
	list yamldoc.Value, d *api.Description, readFault func(yamldoc.Value) (nemesis.Step, error),
) (none nemesis.Schedule, _ error) {
	if d == nil {
		return none, list.Errorf("a story needs a system file with the section \"api\"")
	}
	r := reader{description: d, readFault: readFault, isHealed: map[*nemesis.Step]bool{}}
	var errs []error
	for _, v := range list.List() {
		errs = append(errs, r.add(v))
	}
	if err := errors.Join(errs...); err != nil {
		return none, err
	}
	var s []action
	active := 0
	for i, e := range r.entries {
		s = append(s, e)
		switch {
		case !e.IsFault() && e.Client.Compare && active > 0:
			return none, list.List()[i].Errorf("heal all faults before you compare the nodes")
		case e.heals:
			active--
		case r.isHealed[e.Step]: // an injection that a later entry heals
			active++
		case e.IsFault(): // an injection without such an entry is healed at once
			s = append(s, action{e.Step, true})
		}
	}
	return scheduleOf(s).Number(), nil
}

// reader reads the entries of a story, one for each element of the list.
type reader struct {
	description *api.Description
	readFault   func(yamldoc.Value) (nemesis.Step, error)
	entries     []action
	names       []string               // the names that "as" has given to IDs so far
	isHealed    map[*nemesis.Step]bool // the faults that have an entry "heal"
}

func (r *reader) add(v yamldoc.Value) (err error) {
	e := action{Step: &nemesis.Step{}}
	switch word, _ := v.Text(); {
	case v.Has("send"):
		e.Client = &api.Step{}
		*e.Client, err = r.readWrite(v)
		r.names = append(r.names, e.Client.As...)
	case v.Has("fault"):
		*e.Step, err = r.readFault(v)
		err = errors.Join(err, refuseKeys(v, "at", "on", "during", "scenario", "checkpoint"))
	case v.Has("heal"):
		e.heals = true
		e.Step, err = r.readHeal(v)
	case !v.IsMap() && word == compareWord:
		e.Client = &api.Step{Compare: true}
	default:
		err = v.Errorf("want compare, or an entry with one of the keys send, fault and heal")
	}
	r.entries = append(r.entries, e)
	return err
}

func refuseKeys(v yamldoc.Value, keys ...string) error {
	if i := slices.IndexFunc(keys, v.Has); i >= 0 {
		return v.At(keys[i]).Errorf("the order of a story decides when things happen; remove this key")
	}
	return nil
}

// readHeal returns the latest fault with the name in v that no other entry heals.
func (r *reader) readHeal(v yamldoc.Value) (*nemesis.Step, error) {
	var entry struct {
		Heal string `json:"heal"`
	}
	if err := v.Decode(&entry); err != nil {
		return nil, err
	}
	for _, e := range slices.Backward(r.entries) {
		if e.Step != nil && e.IsFault() && e.Fault == entry.Heal && !r.isHealed[e.Step] {
			r.isHealed[e.Step] = true
			return e.Step, nil
		}
	}
	return nil, v.At("heal").Errorf("no earlier entry injects %q, or it is healed already", entry.Heal)
}

func (r *reader) readWrite(v yamldoc.Value) (step api.Step, _ error) {
	if err := refuseKeys(v, "at", compareWord); err != nil {
		return step, err
	}
	if err := v.Decode(&step); err != nil {
		return step, err
	}
	t, found := r.description.Write(step.Send)
	switch {
	case !found:
		return step, v.At("send").Unknown("the system file has no such write", step.Send,
			r.description.WriteNames())
	case step.To != "" && step.To != api.Follower:
		return step, v.At("to").Errorf("%q: want %s, or remove the key to use the leader", step.To,
			api.Follower)
	case step.Times < 0 || step.Times > maxTimes:
		return step, v.At("times").Errorf("want 1 to %d", maxTimes)
	case step.TimesAccepted() < 0 || step.TimesAccepted() > max(step.Times, 1):
		return step, v.At("accepted").Errorf("want 0 to %d, which is how often the write is sent",
			max(step.Times, 1))
	}
	for _, name := range step.As {
		if api.PoolOf(name, t.Captures) == "" {
			return step, v.At("as").Errorf("%q: want a name that begins with a pool into which %s "+
				"captures: %q", name, t.Name, t.Captures)
		}
	}
	return step, r.checkArguments(v, step, t)
}

func (r *reader) checkArguments(v yamldoc.Value, step api.Step, t api.Template) error {
	var params []string
	var errs []error
	for _, p := range t.Params {
		if _, isGiven := step.With[p.Name]; !isGiven && !p.Optional {
			errs = append(errs, v.Errorf("%s needs the argument %q under \"with\"", t.Name, p.Name))
		}
		params = append(params, p.Name)
	}
	for _, param := range slices.Sorted(maps.Keys(step.With)) {
		at := v.At("with").At(param)
		if !slices.Contains(params, param) {
			errs = append(errs, at.Unknown(t.Name+" has no such parameter", param, params))
		}
		if name := api.Reference(step.With[param]); name != "" && !slices.Contains(r.names, name) {
			errs = append(errs, at.Errorf("no earlier entry has \"as: %s\"; write $$ for a dollar sign",
				name))
		}
	}
	return errors.Join(errs...)
}
