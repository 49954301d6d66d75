package infer

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/systems/compose"
)

// FromImage guesses the data directory and the client port of the nodes that run an image.
func FromImage(o compose.Outline) Kind {
	s := newService(o, nil)
	return Kind{Data: guessData(s), Port: guessPort(s)}
}

// forEachNode combines the guesses for the nodes of g: into one value if they agree, and otherwise
// into a YAML list. Nodes without a guess get the first available guess.
func forEachNode(g group, guessFor func(*service) Guess) Guess {
	var all []Guess
	for _, s := range g {
		all = append(all, guessFor(s))
	}
	first := cmp.Or(all...)
	if !slices.ContainsFunc(all, func(o Guess) bool { return cmp.Or(o, first).Value != first.Value }) {
		return first
	}
	var values []string
	for i, s := range g {
		values = append(values, slices.Repeat([]string{cmp.Or(all[i], first).Value}, s.Replicas)...)
	}
	return Guess{"[" + strings.Join(values, ", ") + "]", first.Reason}
}

// scoreboard adds up the evidence for and against candidate values.
type scoreboard struct {
	values []Guess // with the reason of the evidence in favour
	scores map[string]int
}

func (b *scoreboard) add(value string, weight int, reason string) {
	if b.scores == nil {
		b.scores = map[string]int{}
	}
	b.scores[value] += weight
	if weight > 0 {
		b.values = append(b.values, Guess{value, reason})
	}
}

// winner returns the first value with the highest score, if that score is positive.
func (b *scoreboard) winner() (best Guess) {
	for _, g := range b.values {
		if b.scores[g.Value] > b.scores[best.Value] {
			best = g
		}
	}
	return best
}

const (
	dataWords    vocabulary = "data datadir pgdata storage store db dbpath state wal raft persistence"
	nonDataWords vocabulary = "conf config configuration etc cert certificate tls ssl secret script " +
		"src plugin backup bin initdb"
)

// guessData guesses the directory in which a node keeps its data.
func guessData(s *service) Guess {
	var b scoreboard
	for _, set := range s.settings {
		dir := path.Clean(set.value)
		isDir := vocabulary("dir datadir directory path").occursIn(set.key)
		if !path.IsAbs(dir) && isDir && set.value != "" {
			dir = path.Join(s.WorkDir, dir)
		}
		isPlainPath := plainPath.MatchString(dir) && (isDir || path.Ext(dir) == "")
		namesData := dataWords.occursIn(set.key) || isDir && dataWords.occursIn(dir)
		if !isPlainPath || !namesData || nonDataWords.occursIn(set.key+" "+dir) {
			continue
		}
		for _, d := range s.Directories {
			if strings.HasPrefix(dir, d.Path+"/") && !d.HasSources {
				dir = d.Path
			}
		}
		b.add(yamldoc.Scalar(dir), 4, "the setting "+set.key+" points there")
	}
	for _, d := range s.Directories {
		const reason = "a volume is mounted there; doctor shows whether the store uses it"
		name := path.Base(d.Path)
		hasNonDataName := (nonDataWords + " log").occursIn(name) && !dataWords.occursIn(name)
		switch label := path.Base(d.Source) + " " + d.Path; {
		case d.HasSources, hasNonDataName: // not a candidate
		case dataWords.occursIn(label):
			b.add(yamldoc.Scalar(d.Path), 3, reason)
		case !nonDataWords.occursIn(label):
			b.add(yamldoc.Scalar(d.Path), 1, reason)
		}
	}
	if b.winner().Value == "" && s.Image != nil {
		return FromImage(*s.Image).Data
	}
	return b.winner()
}

const (
	addressWords   vocabulary = "port addr address listen listener bind url http join"
	clientWords    vocabulary = "client http api rest"
	nonClientWords vocabulary = "raft peer cluster gossip join metrics debug pprof monitor admin " +
		"internal controller quorum election jmx peering grpc p2p"
)

var portNumber = regexp.MustCompile(`(?:^|:)(\d{2,5})(?:$|[/,\s])`)

// guessPort guesses the port on which a node serves.
func guessPort(s *service) Guess {
	var b scoreboard
	for _, set := range s.settings {
		m := portNumber.FindStringSubmatch(set.value)
		if m == nil || !addressWords.occursIn(set.key) {
			continue
		}
		port, err := strconv.ParseUint(m[1], 10, 16)
		if err != nil || port == 0 {
			continue
		}
		value, reason := strconv.Itoa(int(port)), "the setting "+set.key+" has it"
		switch {
		case clientWords.occursIn(set.key):
			b.add(value, 2, reason)
		case nonClientWords.occursIn(set.key):
			b.add(value, -1, "")
		case vocabulary("port listen listener bind").occursIn(set.key):
			b.add(value, 1, reason)
		}
	}
	for _, port := range s.Ports {
		b.add(strconv.Itoa(port), 4, "the service publishes or exposes it")
	}
	if m := portNumber.FindStringSubmatch(s.HealthTest); m != nil && b.winner().Value == "" {
		return Guess{m[1], "the health check uses it"}
	}
	best := b.winner()
	if best.Value == "" && s.Image != nil {
		return FromImage(*s.Image).Port
	}
	var others []string
	for _, g := range b.values {
		if g.Value != best.Value {
			others = collect.AppendUnique(others, g.Value)
		}
	}
	if best.Value != "" && others != nil {
		best.Reason += "; if it is wrong, doctor tries " + phrase.List(others)
	}
	return best
}
