package deploy

import (
	"fmt"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
)

// Unclear lists the settings that [Cluster.Spare] cannot derive, since the nodes differ in more
// than their names, addresses and numbers.
type Unclear struct {
	Entrypoint, Command bool
	// Env has names of variables, and Files has paths.
	Env, Files []string
}

// Spare derives the service of a spare: a node that joins the cluster later, and is not in the
// Compose file. number is the number in its ID.
//
// The spare is a copy of the last node of the first kind, which must have at least two nodes.
// Wherever the last two nodes differ by their names, addresses or numbers, the spare gets its own.
func (c *Cluster) Spare(number int, addr netip.Addr) (s Service, unclear Unclear) {
	count := c.Counts[0]
	r := series{secondLast: c.Nodes[count-2], last: c.Nodes[count-1], steps: number - count,
		name: SpareName(c.NodeNames()[:count], number), addr: addr}
	s = r.last
	s.Name, s.Origin, s.Hostname, s.Aliases = r.name, r.name, r.name, []string{r.name}
	s.Addrs, s.Needs, s.Health, s.DataVolume = nil, nil, nil, ""
	s.Entrypoint, unclear.Entrypoint = r.deriveList(r.secondLast.Entrypoint, s.Entrypoint)
	s.Command, unclear.Command = r.deriveList(r.secondLast.Command, s.Command)
	// A path that cannot be derived stays: each container has its own files.
	s.Data, _ = r.deriveText(r.secondLast.Data, s.Data)
	s.WorkDir, _ = r.deriveText(r.secondLast.WorkDir, s.WorkDir)
	s.Env, unclear.Env = r.deriveEnv()
	s.Files, unclear.Files = r.deriveFiles(r.secondLast.Files, s.Files)
	volumes, inVolumes := r.deriveVolumes()
	s.Volumes, unclear.Files = volumes, append(unclear.Files, inVolumes...)
	return s, unclear
}

// SpareName returns the host name of the spare with a number, given the names of the nodes of the
// first kind: store4 follows store2 and store3. Without such a series, the name is the node's ID.
func SpareName(names []string, number int) string {
	if n := len(names); n >= 2 {
		if name, ok := continueNumbers(names[n-2], names[n-1], number-n); ok {
			return name
		}
	}
	return "n" + strconv.Itoa(number)
}

// series derives the settings of a new node by extrapolating from the last two nodes.
type series struct {
	secondLast, last Service
	steps            int // from the number of last to the number of the new node
	name             string
	addr             netip.Addr
}

var (
	words   = regexp.MustCompile(`[\w.-]+`)
	numbers = regexp.MustCompile(`\d+`)
)

// deriveText returns the new node's version of a text, given the versions of the last two nodes. If
// it cannot be derived, deriveText returns last and false.
func (r series) deriveText(before, last string) (string, bool) {
	has := func(s Service, addr string) bool {
		return slices.ContainsFunc(s.Addrs, func(a netip.Addr) bool { return a.String() == addr })
	}
	return replaceDiffering(words, before, last, func(before, last string) (string, bool) {
		switch {
		case slices.Contains(r.secondLast.Aliases, before) && slices.Contains(r.last.Aliases, last):
			return r.name, true
		case addresses.MatchString(last):
			return r.addr.String(), has(r.secondLast, before) && has(r.last, last)
		case slices.Contains(r.secondLast.Aliases, last): // each node names its predecessor
			return "", false
		}
		return continueNumbers(before, last, r.steps)
	})
}

// continueNumbers adds steps to each number in last that is one greater than the same number in
// before.
func continueNumbers(before, last string, steps int) (string, bool) {
	return replaceDiffering(numbers, before, last, func(before, last string) (string, bool) {
		a, errA := strconv.Atoi(before)
		b, errB := strconv.Atoi(last)
		return fmt.Sprintf("%0*d", len(last), b+steps), errA == nil && errB == nil && b == a+1
	})
}

// replaceDiffering replaces the parts of last that differ from the same parts of before. It returns
// last and false if the texts also differ between the parts, or if replace returns false.
func replaceDiffering(
	part *regexp.Regexp, before, last string, replace func(before, last string) (string, bool),
) (string, bool) {
	if before == last || part.ReplaceAllString(before, "0") != part.ReplaceAllString(last, "0") {
		return last, before == last
	}
	earlier, derived := part.FindAllString(before, -1), true
	next := part.ReplaceAllStringFunc(last, func(found string) string {
		other := earlier[0]
		earlier = earlier[1:]
		if other == found {
			return found
		}
		replaced, ok := replace(other, found)
		derived = derived && ok
		return replaced
	})
	if !derived {
		return last, false
	}
	return next, true
}

func (r series) deriveList(before, last []string) (next []string, unclear bool) {
	if len(before) != len(last) {
		return last, true
	}
	next = slices.Clone(last)
	for i := range next {
		var ok bool
		if next[i], ok = r.deriveText(before[i], last[i]); !ok {
			return last, true
		}
	}
	return next, false
}

func (r series) deriveEnv() (env map[string]string, unclear []string) {
	env = map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(r.last.Env)) {
		var ok bool
		if env[name], ok = r.deriveText(r.secondLast.Env[name], r.last.Env[name]); !ok {
			unclear = append(unclear, name)
		}
	}
	return env, unclear
}

func (r series) deriveFiles(before, last []File) (files []File, unclear []string) {
	contents := map[string]string{}
	for _, f := range before {
		contents[f.Path] = f.Content
	}
	for i, f := range last {
		content, ok := contents[f.Path]
		if !ok && i < len(before) { // the path may have the name of the node
			f.Path, _ = r.deriveText(before[i].Path, f.Path)
			content = before[i].Content
		}
		if f.Content, ok = r.deriveText(content, f.Content); !ok && f.Mode.IsRegular() {
			unclear = append(unclear, f.Path)
		}
		files = append(files, f)
	}
	return files, unclear
}

// deriveVolumes keeps the volumes that the nodes share, and gives the new node its own copy of the
// other volumes. unclear has the paths of the files in its own volumes that cannot be derived.
func (r series) deriveVolumes() (volumes []Volume, unclear []string) {
	for i, v := range r.last.Volumes {
		var before Volume
		if i < len(r.secondLast.Volumes) {
			before = r.secondLast.Volumes[i]
			v.Path, _ = r.deriveText(before.Path, v.Path)
		}
		if !slices.ContainsFunc(r.secondLast.Volumes, func(o Volume) bool { return o.Name == v.Name }) {
			files, paths := r.deriveFiles(before.Files, v.Files)
			v.Name, v.Files = r.name+":"+v.Path, files
			for _, path := range paths {
				unclear = append(unclear, v.Path+path)
			}
		}
		volumes = append(volumes, v)
	}
	return volumes, unclear
}
