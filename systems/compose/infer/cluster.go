// Package infer guesses what the services of a Compose file do. The guesses fill the drafts of
// raftcheck init, and choose the nodes for a system file that does not list them.
package infer

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/systems/compose"
)

// Guess is a value of a system file as YAML, with the reason for it. Without a reason, the value is
// only a placeholder.
type Guess struct{ Value, Reason string }

// Cluster is the guesses about the services of a Compose file.
type Cluster struct {
	// Kinds begins with the voters.
	Kinds []Kind
	// Needed are the services that are not nodes, but seem to prepare or support the cluster.
	Needed []string
	// Omitted are the other services that are not nodes, each with the reason.
	Omitted []Guess
	// Problems must be solved before the first run.
	Problems []string
	// SQL is nil unless the nodes serve SQL.
	SQL *SQL

	// nodes has the services of each kind. alternatives has the other services that could be nodes.
	nodes, alternatives []group
}

// Kind is the guesses about a kind of node.
type Kind struct {
	Name                                string
	Services, Votes, Serves, Data, Port Guess
}

// From guesses which services are nodes, and what they do.
func From(outlines []compose.Outline) (c Cluster, err error) {
	all := c.candidates(outlines)
	findServers(all)
	groups := groupsOf(all)
	if len(groups) == 0 {
		return c, errors.New("it has no service that Compose would start and that runs a server")
	}
	voters := slices.MaxFunc(groups, func(a, b group) int {
		x, _ := a.voteScore(groups)
		y, _ := b.voteScore(groups)
		return cmp.Or(cmp.Compare(x, y), cmp.Compare(a.size(), b.size()))
	})
	nodes := c.selectNodes(voters, groups)
	c.nodes = nodes
	for _, g := range nodes {
		c.Kinds = append(c.Kinds, Kind{Name: c.nameFor(g), Services: guessServices(g),
			Votes: guessVotes(g, nodes), Serves: guessServes(g, nodes),
			Data: forEachNode(g, guessData), Port: forEachNode(g, guessPort)})
		if i := slices.IndexFunc(g, func(s *service) bool { return s.Refused != nil }); i >= 0 {
			c.Problems = append(c.Problems, fmt.Sprintf("service %s: %v", g[i].Name, g[i].Refused))
		}
	}
	if servers := sqlNodes(nodes); servers != nil {
		c.SQL = guessLogin(servers)
		for i, g := range nodes {
			c.Kinds[i].useSQL(g)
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

// Nodes returns the services that are nodes, if they are all alike and no other choice is
// plausible. Otherwise the error lists the choices, and says what to write into the system file.
func (c *Cluster) Nodes() ([]string, error) {
	var choices []string
	for _, g := range slices.Concat(c.nodes, c.alternatives) {
		choices = append(choices, yamldoc.List(g.names()))
	}
	if len(choices) == 1 {
		return c.nodes[0].names(), nil
	}
	return nil, fmt.Errorf("cannot tell which services are the nodes: %s. Add a key such as "+
		"\"nodes: %s\". For several kinds of node, write \"kinds\" instead; `raftcheck init` drafts "+
		"them from the Compose file", strings.Join(choices, " or "), choices[len(c.nodes)-1])
}

// candidates returns the services that Compose starts, and adds the others to c.Omitted. Services
// with a profile count only if there is no cluster without them.
func (c *Cluster) candidates(outlines []compose.Outline) (all []*service) {
	var names []string
	for _, o := range outlines {
		names = append(names, o.Names...)
	}
	for _, o := range outlines {
		switch {
		case o.Replicas < 1:
			c.Omitted = append(c.Omitted, Guess{o.Name, "no replicas"})
		case onlyIdles(o.Args):
			c.Omitted = append(c.Omitted, Guess{o.Name, "its command only keeps the container running"})
		default:
			all = append(all, newService(o, names))
		}
	}
	withoutProfile := slices.DeleteFunc(slices.Clone(all), func(s *service) bool {
		return s.HasProfile
	})
	if !slices.ContainsFunc(groupsOf(withoutProfile), func(g group) bool { return g.size() > 1 }) {
		return all
	}
	for _, s := range all {
		if s.HasProfile {
			c.Omitted = append(c.Omitted, Guess{s.Name, "started only with a profile"})
		}
	}
	return withoutProfile
}

// selectNodes returns the groups that are nodes, beginning with voters, and adds the other groups
// to c.Needed or c.Omitted.
func (c *Cluster) selectNodes(voters group, groups []group) []group {
	nodes := []group{voters}
	rest := slices.DeleteFunc(slices.Clone(groups), func(g group) bool { return g[0] == voters[0] })
	for {
		i := slices.IndexFunc(rest, func(g group) bool { return whyNotNode(g, nodes) == "" })
		if i < 0 {
			break
		}
		nodes = append(nodes, rest[i])
		rest = slices.Delete(rest, i, i+1)
	}
	connected := slices.Clone(nodes)
	nodes = slices.DeleteFunc(nodes, func(g group) bool {
		if !g.isBystanderOf(connected) {
			return false
		}
		c.Omitted = append(c.Omitted, Guess{strings.Join(g.names(), ", "), "no part of the database"})
		return true
	})
	for _, g := range rest {
		reason := whyNotNode(g, nodes)
		isJobOrTool := reason == reasonJob || strings.HasPrefix(reason, reasonToolPrefix) || g[0].Awaited
		couldVote := g.size() > 1 || voters.size() == 1 || g[0].Program == voters[0].Program
		if !isJobOrTool && couldVote {
			c.alternatives = append(c.alternatives, g)
		}
		if g[0].Refused == nil && (reason == reasonJob || slices.Concat(nodes...).mentions(g)) {
			c.Needed = append(c.Needed, g.names()...)
		} else {
			c.Omitted = append(c.Omitted, Guess{strings.Join(g.names(), ", "), reason})
		}
	}
	return nodes
}

// The results of whyNotNode that selectNodes tests for.
const (
	reasonJob        = "seems to be a job"
	reasonToolPrefix = "the name, command or image has the word "
)

// whyNotNode returns why g does not belong to the cluster of nodes, or "" if it does.
func whyNotNode(g group, nodes []group) string {
	s, all := g[0], slices.Concat(nodes...)
	label := s.label() + " " + s.image()
	tool, related := toolWords.find(label), slices.ContainsFunc(nodes, g.sharesOrigin)
	sameProgram, isUsed := s.Program == all[0].Program, all.uses(g)
	resemblesNodes := related && (g.size() != 1 || sameProgram)
	isTool := tool != "" && !vocabulary(tool).occursIn(all[0].label()+" "+path.Base(all[0].Program))
	isBare := len(s.Ports)+len(s.Directories)+len(s.Config) == 0
	hasClientName := !sameProgram && vocabulary("client app web frontend").occursIn(s.Name)
	hasPurpose := isUsed || len(s.Directories) > 0 || g.speaksSQL() || s.isCompanion() ||
		nonMemberWords.occursIn(label)
	switch {
	case isTool:
		return reasonToolPrefix + tool
	case g.isJobOf(all):
		return reasonJob
	case !g.uses(all) && !isUsed && !resemblesNodes:
		return "does not seem to connect to the nodes"
	case s.Awaited: // another service waits for it to exit
		return reasonJob
	case g.size() > 1:
		return ""
	case !related:
		return "a single container that runs a different program than the nodes"
	case isBare && !isUsed && !g.mentions(all), hasClientName:
		return "seems to be a client"
	case !sameProgram && !hasPurpose && all.hasPorts():
		return "a single container of another program, without data, that no node uses"
	}
	return ""
}

// nameFor returns a name for the kind of g that no other kind has.
func (c *Cluster) nameFor(g group) string {
	stem := cmp.Or(g[len(g)-1].stem, "node")
	for _, name := range []string{stem, Name(stem + " " + g[0].role)} {
		if !slices.ContainsFunc(c.Kinds, func(k Kind) bool { return k.Name == name }) {
			return name
		}
	}
	return fmt.Sprint(stem, len(c.Kinds)+1)
}

func guessServices(g group) Guess {
	reason := "they run the same program in the same way"
	switch {
	case g.size() == 1:
		reason = "the service runs one of the store's programs; remove this kind if the service is " +
			"only a tool"
	case len(g) == 1:
		reason = fmt.Sprintf("it has %d replicas", g.size())
	}
	return Guess{yamldoc.List(g.names()), reason}
}

func guessVotes(g group, nodes []group) Guess {
	if g[0] == nodes[0][0] {
		_, reasons := g.voteScore(nodes)
		return Guess{"true", cmp.Or(strings.Join(reasons, "; "), "no other service is a better "+
			"candidate")}
	}
	if word := cmp.Or(learnerWords.find(g[0].label()), nonMemberWords.find(g[0].Name)); word != "" {
		return Guess{"false", "the name or command has the word " + word}
	}
	return Guess{"false", "the first kind of node seems to hold the elections"}
}

// guessServes guesses whether the nodes of g serve clients. They do unless another kind seems to be
// in front of them. At least one kind serves.
func guessServes(g group, nodes []group) Guess {
	isLearner := func(o group) bool { return learnerWords.occursIn(o[0].label()) }
	if g.lacksClientPortOf(nodes[0]) {
		return Guess{"false", "they have no port for clients, and the voters do"}
	}
	for _, o := range nodes[slices.IndexFunc(nodes, func(o group) bool { return o[0] == g[0] })+1:] {
		canServeInstead := (o.hasPorts() || !g.hasPorts()) && !o.lacksClientPortOf(g)
		if !isLearner(o) && o.isInFrontOf(g) && canServeInstead {
			return Guess{"false", o[0].Name + " seems to be a proxy in front of them"}
		}
	}
	for _, o := range nodes[1:] {
		isBackend := slices.ContainsFunc(nodes, func(p group) bool { return p.isInFrontOf(o) })
		if o.hasPorts() && !g.hasPorts() && !isLearner(o) && !isBackend {
			return Guess{"false", "they publish no port, and " + o[0].Name + " does"}
		}
	}
	return Guess{"true", "no other kind seems to be a proxy in front of them"}
}
