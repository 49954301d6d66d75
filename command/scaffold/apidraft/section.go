package apidraft

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

const (
	heading = `# A draft: raftcheck doctor --system FILE --write tries these requests, and corrects
# the lines that you have not edited. See
# https://github.com/raftcheck/raftcheck/blob/HEAD/docs/reference/WHOLE_API.md
api:
`
	// The lines of a draft below which its entries are, and the indentation of an entry.
	poolsLine, writesLine, readsLine, indent = "  pools:", "  writes:", "  reads:", "    "
)

// Section is the section "api" of a system file.
type Section struct {
	Requests []*Request
	byName   map[string]*Request
	pools    *pools
	// isSupplier marks the requests from whose responses the store has accepted IDs.
	isSupplier map[string]bool
	file       // only if the section comes from [Open]
}

// newSection returns the section for some operations, with a guess for each line.
func newSection(operations []*operation, b *budget) (*Section, error) {
	s := &Section{byName: map[string]*Request{}, pools: newPools()}
	created := map[string]Source{}
	for _, op := range operations {
		r := &Request{Name: s.uniqueName(op), IsRead: op.isRead(), WhyNot: cmp.Or(op.whyNot, op.risk()),
			operation: op, budget: b, created: created}
		s.Requests, s.byName[r.Name] = append(s.Requests, r), r
		noun, path := op.createdID(b)
		if _, has := created[noun]; !has && path != "" && r.WhyNot == "" {
			created[noun] = Source{r.Name, path}
			s.pools.captured[created[noun]] = s.pools.free(noun, "")
		}
	}
	for _, r := range s.Requests {
		r.addInputs()
		r.WhyNot = cmp.Or(r.WhyNot, r.Start().whyNot())
		if err := b.check(r.place()); err != nil {
			return nil, err
		}
	}
	for _, r := range s.Requests {
		r.line = s.lineOf(r)
		if err := b.check(r.place()); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// uniqueName returns a valid name for an operation that no request has yet.
func (s *Section) uniqueName(op *operation) string {
	const maxLength = 54 // leaves room for a number
	base := strings.Join(wordsOf(op.name), "-")
	if base == "" || base[0] < 'a' {
		base = strings.Join(wordsOf(cmp.Or(op.method, "call")+" "+op.path+" "+op.name), "-")
	}
	base = base[:min(len(base), maxLength)]
	name := base
	for n := 2; s.byName[name] != nil; n++ {
		name = base + "-" + strconv.Itoa(n)
	}
	return name
}

// captures reports whether the section can capture the IDs from a source.
func (s *Section) captures(source Source) bool {
	r := s.byName[source.Request]
	return r != nil && r.WhyNot == "" && (!r.IsFixed || s.pools.captured[source] != "")
}

// Captures returns, by pool, the paths at which the line of a request captures IDs.
func (s *Section) Captures(r *Request) map[string]api.Path {
	paths := map[string]api.Path{}
	for source, pool := range s.pools.captured {
		if source.Request == r.Name && s.pools.isUsed[pool] {
			paths[pool] = source.Path
		}
	}
	return paths
}

// entry returns the text of a request's line, as it would be if the request were no comment.
func (s *Section) entry(r *Request) string {
	keys, captures := r.line.keys, s.Captures(r)
	if r.FreeName != nil && len(captures) > 0 {
		// It can succeed only as often as its objects are removed.
		keys = append(slices.Clip(keys), "weight: 2")
	}
	return entryOf(r.Name, keys, captures)
}

func entryOf(name string, keys []string, captures map[string]api.Path) string {
	if len(captures) > 0 {
		keys = append(slices.Clip(keys), "capture: "+flow(captures))
	}
	return yamldoc.Scalar(name) + ": {" + strings.Join(keys, ", ") + "}"
}

// text returns the line of a request in the file.
func (s *Section) text(r *Request) string {
	if r.WhyNot != "" {
		return indent + "# " + s.entry(r) + " # " + oneLine(r.WhyNot)
	}
	return indent + s.entry(r)
}

// oneLine returns a text, which may come from a description or a store, as a part of a comment.
func oneLine(text string) string {
	const maxLength = 200
	return phrase.Truncate(strings.Join(strings.FieldsFunc(text,
		func(r rune) bool { return r == ' ' || !strconv.IsPrint(r) }), " "), maxLength)
}

func (p *pools) text(name string) string {
	return indent + yamldoc.Scalar(name) + ": " + p.values[name]
}

// draft returns the text of the section. sources are the paths of its descriptions.
func (s *Section) draft(sources []string) (d Draft, _ error) {
	lines, counts := map[bool]string{}, map[bool]int{} // by whether they are reads
	var broken []string
	canBegin := false // some write needs no ID
	for _, r := range s.Requests {
		lines[r.IsRead] += s.text(r) + "\n"
		if r.WhyNot == "" {
			counts[r.IsRead]++
			canBegin = canBegin || !r.IsRead && !r.line.needsID
			d.login = cmp.Or(d.login, r.login)
		} else if why, isBroken := strings.CutPrefix(r.WhyNot, reasonBroken); isBroken {
			broken = append(broken, oneLine("skipped "+r.place()+": "+why))
		}
	}
	const maxNamed = 5
	skipped := strings.Join(append([]string{""}, broken[:min(len(broken), maxNamed)]...), "\n")
	if !canBegin || counts[true] == 0 {
		return Draft{}, errors.New("want at least one read, and one write that is safe to send and " +
			"needs no ID; name further descriptions, or write the section \"api\" by hand" + skipped)
	}
	section := []string{heading + "  drafted_from: " + flow(sources), poolsLine}
	for _, name := range s.pools.names {
		section = append(section, s.pools.text(name))
	}
	d.Section = strings.Join(append(section, writesLine, lines[false]+readsLine, lines[true]), "\n")
	d.Status = s.status()
	d.Summary = fmt.Sprintf("drafted %s and %s, and %d more as comments%s",
		phrase.Count(counts[false], "write"), phrase.Count(counts[true], "read"),
		len(s.Requests)-counts[false]-counts[true], skipped)
	return d, nil
}

// status returns the key "status" with the request that probably reports the state of a node.
func (s *Section) status() string {
	found := &operation{method: http.MethodGet, path: "/status"}
	for _, words := range []string{"status", "health healthz ready readyz ping"} {
		reportsState := func(r *Request) bool {
			return r.isAboutNode() && hasWord(r.title(), words) && !hasWord(r.title(), "auth")
		}
		if i := slices.IndexFunc(s.Requests, reportsState); i >= 0 {
			found = s.Requests[i].operation
			break
		}
	}
	answer := "{status: [200], is: ok}"
	if found.grpc != "" {
		answer = "{is: ok}"
	}
	return "status: # TODO: a guess: which request shows that a node is up?\n  " +
		strings.Join(found.address(true, nil), "\n  ") + "\n  answers: [" + answer + "]\n" +
		"  # role: \"{{.JSON.role}}\" # TODO: lets faults target the leader\n" +
		"  # applied: \"{{.JSON.applied}}\" # TODO: shows when a node has caught up\n"
}
