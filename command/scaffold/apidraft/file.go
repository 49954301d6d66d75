package apidraft

import (
	"encoding/json"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// file is the system file that a [Section] is in.
type file struct {
	lines []string
	// drafted has, by their index, the requests' lines that are as init has drafted them.
	// isDraftedPool marks such lines of pools that no other lines use. wasRead says which requests
	// were reads.
	drafted       map[int]*Request
	isDraftedPool map[int]bool
	wasRead       map[*Request]bool
}

// Open returns the section of a system file, given its path, its text and its requests. A line is
// the user's unless it is what init drafts from the descriptions that the section names. If those
// cannot be read, all lines are the user's, and Open returns the section and the reason.
func Open(path, text string, d *api.Description) (*Section, error) {
	doc, _ := yamldoc.Parse(path, text) // d comes from it
	section := doc.At("api")
	var sources []string
	_ = section.At("drafted_from").Decode(&sources)
	for i, source := range sources {
		if !filepath.IsAbs(source) {
			sources[i] = filepath.Join(filepath.Dir(path), source)
		}
	}
	s, err := read(sources, &protoReader{}, &budget{})
	if err != nil {
		s, _ = newSection(nil, &budget{})
	}
	s.lines = strings.Split(text, "\n")
	s.findDraftedLines(section, d)
	s.keepPools(section, d)
	s.Requests = nil
	for i, t := range slices.Concat(d.Writes, d.Reads) {
		r := s.byName[t.Name]
		if _, isDrafted := s.wasRead[r]; !isDrafted {
			r = s.fixedRequest(t, d)
		}
		r.IsRead, r.WhyNot, s.byName[r.Name] = i >= len(d.Writes), "", r
		s.Requests = append(s.Requests, r)
	}
	maps.DeleteFunc(s.byName,
		func(_ string, r *Request) bool { return !slices.Contains(s.Requests, r) })
	return s, err
}

// findDraftedLines compares the file with the draft. Parts whose pool the user has edited keep that
// pool.
func (s *Section) findDraftedLines(section yamldoc.Value, d *api.Description) {
	s.drafted, s.wasRead = map[int]*Request{}, map[*Request]bool{}
	if !collect.ContainsAll(s.lines, []string{poolsLine, writesLine, readsLine}) {
		return
	}
	for _, r := range s.Requests {
		entry := indent + s.entry(r)
		i := max(slices.Index(s.lines, entry), slices.Index(s.lines, entry+" # "+oneLine(r.WhyNot)))
		if i < 0 || section.At("reads").Has(r.Name) != r.IsRead {
			continue
		}
		s.drafted[i], s.wasRead[r] = r, r.IsRead
		for name, p := range r.line.params {
			if pool := poolOf(name); d.Pools[pool] != nil && !slices.Contains(s.lines, s.pools.text(pool)) {
				p.fix(pool, d)
			}
		}
	}
}

var parameter = regexp.MustCompile(`\$([a-z][a-z0-9_]*)`)

// keepPools replaces the pools of the draft by those of the file that have to stay: the user's, and
// those that other than drafted lines use. Comments count, since the user may enable them.
func (s *Section) keepPools(section yamldoc.Value, d *api.Description) {
	isNeeded := map[string]bool{}
	for i, text := range s.lines {
		for _, m := range parameter.FindAllStringSubmatch(text, -1) {
			isNeeded[poolOf(m[1])] = isNeeded[poolOf(m[1])] || s.drafted[i] == nil
		}
	}
	s.isDraftedPool = map[int]bool{}
	kept := maps.Clone(d.Pools)
	for _, name := range s.pools.names {
		if i := slices.Index(s.lines, s.pools.text(name)); i >= 0 && !isNeeded[name] {
			s.isDraftedPool[i] = true
			delete(kept, name)
		}
	}
	s.pools = newPools()
	for _, key := range []string{"writes", "reads"} {
		entries, _ := section.At(key).Map() // the system was opened from the file
		for _, entry := range entries {
			var paths map[string]api.Path
			_ = entry.At("capture").Decode(&paths)
			_, isDrafted := s.wasRead[s.byName[entry.Key]]
			for pool, path := range paths {
				if isNeeded[pool] || !isDrafted {
					s.pools.captured[Source{entry.Key, path}], s.pools.values[pool] = pool, ""
				}
			}
		}
	}
	for _, name := range collect.SortedKeys(kept) {
		s.pools.values[name] = flow(kept[name])
		s.pools.byValues[s.pools.values[name]] = name
	}
}

// fix makes p a leaf with the values of a pool.
func (p *Part) fix(pool string, d *api.Description) {
	p.IsFixed, p.pool, p.guesses, p.parts = true, pool, choicesOf(d.Pools[pool]...), nil
	p.shape = &shape{}
	if slices.Equal(p.guesses, choicesOf(names...)) {
		p.guesses = []Choice{{Name: SharedName}}
	} else if pool == api.UniquePool {
		p.guesses = choicesOf(1, 2, 3, 4, 5, 6, 7, 8, 9)
	}
}

// fixedRequest returns a request for a line of the user's, with a leaf for each parameter.
func (s *Section) fixedRequest(t api.Template, d *api.Description) *Request {
	r := &Request{Name: t.Name, IsFixed: true, operation: &operation{}, budget: &budget{},
		line: line{params: map[string]*Part{}}}
	r.addInputs()
	for _, param := range t.Params {
		p := r.root.add(field{name: param.Name, shape: &shape{}, required: !param.Optional}, nil)
		p.fix(param.Pool, d)
		for source, pool := range s.pools.captured {
			if pool == param.Pool && (p.ID.Request == "" || source.Request < p.ID.Request) {
				p.ID = source
			}
		}
		r.line.params[param.Name], s.pools.isUsed[param.Pool] = p, true
	}
	return r
}

// TrialText returns the file with lines that can send any filling; see [Request.TrialArgs]. They
// capture the ID at [Location].
func (s *Section) TrialText() string {
	lines := slices.Clone(s.lines)
	for i, r := range s.drafted {
		keys := r.keys(func(p *Part) string {
			return "$" + r.trialParam(p) + map[bool]string{true: "?"}[p.in != inPath]
		})
		paths := s.Captures(r) // lines of the user's may need them
		if r.grpc == "" {
			paths[trialPool] = Location
		}
		lines[i] = indent + entryOf(r.Name, keys, paths)
	}
	if len(s.drafted) > 0 {
		lines[slices.Index(lines, poolsLine)] += "\n" + indent + trialPool + ": [0]"
	}
	return strings.Join(lines, "\n")
}

// IDs returns the IDs that the line of a request in [Section.TrialText] has captured, by their
// path.
func (s *Section) IDs(r *Request, result api.Result) map[api.Path]json.RawMessage {
	paths, ids := s.Captures(r), map[api.Path]json.RawMessage{}
	paths[trialPool] = Location
	for pool, values := range result.Captured {
		if paths[pool] != "" && len(values) > 0 {
			ids[paths[pool]] = values[0]
		}
	}
	return ids
}

// Text returns the file, in which the drafted lines say what is now known about their requests.
func (s *Section) Text() string {
	if len(s.drafted) == 0 {
		return strings.Join(s.lines, "\n")
	}
	s.isSupplier = map[string]bool{}
	for _, r := range s.Requests {
		for _, f := range r.Accepted {
			for _, c := range f {
				s.isSupplier[c.ID.Request] = s.isSupplier[c.ID.Request] || r.WhyNot == ""
			}
		}
	}
	for _, r := range s.Requests {
		if !r.IsFixed {
			r.line = s.lineOf(r)
		}
	}
	var lines []string
	moved := map[bool][]string{} // by whether they are reads now
	for i, text := range s.lines {
		switch r := s.drafted[i]; {
		case r != nil && r.IsRead != s.wasRead[r]:
			moved[r.IsRead] = append(moved[r.IsRead], s.text(r))
		case r != nil:
			lines = append(lines, s.text(r))
		case !s.isDraftedPool[i]:
			lines = append(lines, text)
		}
	}
	var added []string
	for _, name := range s.pools.names {
		added = append(added, s.pools.text(name))
	}
	lines = slices.Insert(lines, slices.Index(lines, poolsLine)+1, added...)
	lines = slices.Insert(lines, slices.Index(lines, writesLine)+1, moved[false]...)
	lines = slices.Insert(lines, slices.Index(lines, readsLine)+1, moved[true]...)
	return strings.Join(lines, "\n")
}

// response matches the response at the end of a reason.
var response = regexp.MustCompile(`(?s)(:| \().*`)

// ChangeOf says how [Section.Text] has changed the line of a request, or returns "".
func (s *Section) ChangeOf(r *Request) string {
	isSame := slices.Contains(s.lines, s.text(r)) && r.IsRead == s.wasRead[r]
	for name := range r.line.params {
		pool := poolOf(name)
		isSame = isSame && (s.pools.values[pool] == "" || slices.Contains(s.lines, s.pools.text(pool)))
	}
	switch {
	case r.IsFixed || isSame:
		return ""
	case r.WhyNot != "":
		return "now a comment: " + response.ReplaceAllString(r.WhyNot, "")
	case r.IsRead && !s.wasRead[r]:
		return "now a read, since it changes nothing"
	case r.IsRead != s.wasRead[r]:
		return "now a write, since it changes other reads"
	}
	return "now with the arguments and the IDs that the store accepts"
}
