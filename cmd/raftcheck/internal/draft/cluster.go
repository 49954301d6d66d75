package draft

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/internal/deploy/compose"
)

// guess is a value of the file as YAML, with the reason for it. Without a reason, the value only
// holds the place.
type guess struct{ Value, Reason string }

// cluster is the guesses about the services of a Compose file.
type cluster struct {
	// Kinds begins with the voters.
	Kinds []kind
	// Needed are the services that are no nodes, and that seem to prepare or support the cluster.
	Needed []string
	// Omitted are the other services that are no nodes.
	Omitted []guess
	// Problems must be solved before the first run.
	Problems []string
}

// kind is the guesses about a kind of node.
type kind struct {
	Name                                string
	Services, Votes, Serves, Data, Port guess
}

// guessCluster guesses which services are nodes, and what they do.
func guessCluster(outlines []compose.Outline) (c cluster, err error) {
	groups := groupsOf(c.candidates(outlines))
	if len(groups) == 0 {
		return c, errors.New("it has no service that Compose would start")
	}
	voters := slices.MaxFunc(groups, func(a, b group) int {
		x, _ := a.voteScore(groups)
		y, _ := b.voteScore(groups)
		return cmp.Or(cmp.Compare(x, y), cmp.Compare(a.size(), b.size()))
	})
	nodes := c.selectNodes(voters, groups)
	for _, g := range nodes {
		c.Kinds = append(c.Kinds, kind{Name: c.nameFor(g), Services: guessServices(g),
			Votes: guessVotes(g, nodes), Serves: guessServes(g, nodes),
			Data: forEachNode(g, guessData), Port: forEachNode(g, guessPort)})
		if i := slices.IndexFunc(g, func(s *service) bool { return s.Refused != nil }); i >= 0 {
			c.Problems = append(c.Problems, fmt.Sprintf("service %s: %v", g[i].Name, g[i].Refused))
		}
	}
	if slices.ContainsFunc(voters, func(s *service) bool { return s.Program != voters[0].Program }) {
		c.Problems = append(c.Problems, "the voters run different builds; use the same build for all "+
			"voters, or list them as different kinds of node")
	}
	if voters.size() < 3 {
		c.Problems = append(c.Problems, fmt.Sprintf("a cluster needs 3 voters to survive a fault, and "+
			"this draft has %d. Are services missing, or does a service need replicas?", voters.size()))
	}
	return c, nil
}

// candidates returns the services that Compose starts, and notes the other services.
// Services with a profile count only if there is no cluster without them.
func (c *cluster) candidates(outlines []compose.Outline) (all []*service) {
	var names []string
	for _, o := range outlines {
		names = append(names, o.Names...)
	}
	for _, o := range outlines {
		if o.Replicas < 1 {
			c.Omitted = append(c.Omitted, guess{o.Name, "no replicas"})
		} else {
			all = append(all, newService(o, names))
		}
	}
	usual := slices.DeleteFunc(slices.Clone(all), func(s *service) bool { return s.HasProfile })
	if !slices.ContainsFunc(groupsOf(usual), func(g group) bool { return g.size() > 1 }) {
		return all
	}
	for _, s := range all {
		if s.HasProfile {
			c.Omitted = append(c.Omitted, guess{s.Name, "started only with a profile"})
		}
	}
	return usual
}

// selectNodes returns the groups that are nodes, beginning with voters, and notes the other groups.
func (c *cluster) selectNodes(voters group, groups []group) []group {
	nodes := []group{voters}
	rest := slices.DeleteFunc(slices.Clone(groups), func(g group) bool { return g[0] == voters[0] })
	for {
		i := slices.IndexFunc(rest, func(g group) bool { return whyNoNode(g, nodes) == "" })
		if i < 0 {
			break
		}
		nodes = append(nodes, rest[i])
		rest = slices.Delete(rest, i, i+1)
	}
	for _, g := range rest {
		reason := whyNoNode(g, nodes)
		if g[0].Refused == nil && (reason == isJob || slices.Concat(nodes...).mentions(g)) {
			c.Needed = append(c.Needed, g.names()...)
		} else {
			c.Omitted = append(c.Omitted, guess{strings.Join(g.names(), ", "), reason})
		}
	}
	return nodes
}

const isJob = "seems to be a job"

// whyNoNode returns why g does not belong to the cluster of nodes, or "" if it does.
func whyNoNode(g group, nodes []group) string {
	s, all := g[0], slices.Concat(nodes...)
	label := s.label()
	if !s.Builds {
		label += " " + path.Base(s.Program)
	}
	tool, related := toolWords.find(label), slices.ContainsFunc(nodes, g.sharesOrigin)
	switch {
	case tool != "" && !vocabulary(tool).in(all[0].label()+" "+path.Base(all[0].Program)):
		return "the name, command or image has the word " + tool
	case g.isJobOf(all):
		return isJob
	case !g.uses(all) && !all.uses(g) && (!related || g.size() == 1 && s.Program != all[0].Program):
		return "does not seem to connect to the nodes"
	case s.Awaited:
		return isJob
	case g.size() > 1:
		return ""
	case !related:
		return "a single container that runs a different program than the nodes"
	case len(s.Ports)+len(s.Directories)+len(s.Config) == 0 && !all.uses(g) && !g.mentions(all),
		s.Program != all[0].Program && vocabulary("client app web frontend").in(s.Name):
		return "seems to be a client"
	}
	return ""
}

// nameFor returns a name for the kind of g that no other kind has.
func (c *cluster) nameFor(g group) string {
	stem := cmp.Or(g[len(g)-1].stem, "node")
	for _, name := range []string{stem, nameFrom(stem + " " + g[0].role)} {
		if !slices.ContainsFunc(c.Kinds, func(k kind) bool { return k.Name == name }) {
			return name
		}
	}
	return fmt.Sprint(stem, len(c.Kinds)+1)
}

func guessServices(g group) guess {
	reason := "they run the same program in the same way"
	switch {
	case g.size() == 1:
		reason = "the service runs one of the store's programs; remove this kind if the service is " +
			"only a tool"
	case len(g) == 1:
		reason = fmt.Sprintf("it has %d replicas", g.size())
	}
	return guess{list(g.names()), reason}
}

func guessVotes(g group, nodes []group) guess {
	if g[0] == nodes[0][0] {
		_, reasons := g.voteScore(nodes)
		return guess{"true", cmp.Or(strings.Join(reasons, "; "), "no other service is a better "+
			"candidate")}
	}
	if word := cmp.Or(learnerWords.find(g[0].label()), outerWords.find(g[0].Name)); word != "" {
		return guess{"false", "the name or command has the word " + word}
	}
	return guess{"false", "the first kind of node looks more like a Raft group"}
}

// guessServes takes the outermost kinds for the kinds that serve. At least one kind serves.
func guessServes(g group, nodes []group) guess {
	hasPorts := func(o group) bool {
		return slices.ContainsFunc(o, func(s *service) bool { return len(s.Ports) > 0 })
	}
	isLearner := func(o group) bool { return learnerWords.in(o[0].label()) }
	for _, o := range nodes[slices.IndexFunc(nodes, func(o group) bool { return o[0] == g[0] })+1:] {
		if !isLearner(o) && o.standsOn(g) && (hasPorts(o) || !hasPorts(g)) {
			return guess{"false", o[0].Name + " seems to be a proxy in front of them"}
		}
	}
	for _, o := range nodes[1:] {
		if hasPorts(o) && !hasPorts(g) && !isLearner(o) &&
			!slices.ContainsFunc(nodes, func(p group) bool { return p.standsOn(o) }) {
			return guess{"false", "they publish no port, and " + o[0].Name + " does"}
		}
	}
	return guess{"true", "no other kind seems to be a proxy in front of them"}
}
