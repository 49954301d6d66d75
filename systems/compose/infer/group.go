package infer

import (
	"path"
	"slices"
	"strconv"
	"strings"
)

// group is a set of services that seem to do the same work. It is never empty.
type group []*service

// groupsOf divides services into groups. It first groups the services whose names differ only by a
// number, and then merges the groups that do the same work under different names.
func groupsOf(all []*service) (groups []group) {
	for _, s := range all {
		groups = append(groups, group{s})
	}
	for _, belong := range []func(a, b group) bool{differOnlyByNumber, arePeers, areReplicas} {
		for i := 0; i < len(groups); i++ {
			for j := i + 1; j < len(groups); j++ {
				if groups[i][0].Awaited == groups[j][0].Awaited && belong(groups[i], groups[j]) {
					groups[i] = slices.Concat(groups[i], groups[j])
					groups = slices.Delete(groups, j, j+1)
					j = i // compare the merged group with the others again
				}
			}
		}
	}
	for _, g := range groups {
		sortNodes(g)
	}
	return groups
}

func differOnlyByNumber(a, b group) bool {
	x, y := a[0], b[0]
	sameProgram := x.Program == y.Program || x.Builds && y.Builds
	return sameProgram && x.role == y.role && slices.Equal(wordsOf(x.Name), wordsOf(y.Name))
}

// arePeers reports whether two groups run the same program in the same way, as a node that forms a
// cluster and the nodes that join it do.
func arePeers(a, b group) bool {
	const distinct = learnerWords + " " + nonMemberWords + " " + toolWords
	x, y := a[0], b[0]
	areAlike := x.Program == y.Program && distinct.find(x.label()) == distinct.find(y.label())
	if !areAlike || a.isJobOf(b) || b.isJobOf(a) {
		return false
	}
	if x.role != y.role { // the first node may keep the command of the image
		keepsCommand := func(g group) bool { return len(g) == 1 && g[0].role == "" }
		return x.stem == y.stem && (keepsCommand(a) || keepsCommand(b))
	}
	return x.stem == y.stem || min(a.size(), b.size()) == 1 || a.mentions(b) && b.mentions(a)
}

// label returns the words that say what a service is.
func (s *service) label() string { return s.Name + " " + s.role }

// isJobOf reports whether g is a single service that seems to prepare other, and then to end.
func (g group) isJobOf(other group) bool {
	s := g[0]
	isServer := g.size() != 1 || len(s.Ports) > 0 || other.mentions(g) || number.MatchString(s.Name)
	isConnected := g.uses(other) || other.uses(g)
	if isServer || !isConnected {
		return false
	}
	isFlag := func(arg string) bool { return strings.HasPrefix(arg, "-") }
	command := strings.Join(slices.DeleteFunc(slices.Clone(s.Args), isFlag), " ")
	return jobWords.occursIn(s.Name) || s.role != other[0].role && jobWords.occursIn(command)
}

// size returns the number of containers.
func (g group) size() (n int) {
	for _, s := range g {
		n += s.Replicas
	}
	return n
}

func (g group) names() (names []string) {
	for _, s := range g {
		names = append(names, s.Name)
	}
	return names
}

func (g group) hasPorts() bool {
	return slices.ContainsFunc(g, func(s *service) bool { return len(s.Ports) > 0 })
}

func (g group) mentions(other group) bool { return g.relates(other, (*service).mentions) }

func (g group) uses(other group) bool { return g.relates(other, (*service).uses) }

// relates reports whether a service of g has a relation to a service of other.
func (g group) relates(other group, relation func(a, b *service) bool) bool {
	return slices.ContainsFunc(g, func(a *service) bool {
		return slices.ContainsFunc(other, func(b *service) bool { return relation(a, b) })
	})
}

// isInFrontOf reports whether g uses other, and other does not use g.
func (g group) isInFrontOf(other group) bool { return g.uses(other) && !other.uses(g) }

// lacksClientPortOf reports whether other publishes ports, and g has no port on which it could
// serve instead. Either g has no port at all, or its ports are among those of other and do not
// include the client port of other.
func (g group) lacksClientPortOf(other group) bool {
	if len(g[0].Ports) == 0 {
		return len(other[0].Ports) > 0 && guessPort(g[0]).Value == ""
	}
	clientPort := guessPort(other[0]).Value
	return !slices.ContainsFunc(g[0].Ports, func(port int) bool {
		return !slices.Contains(other[0].Ports, port) || strconv.Itoa(port) == clientPort
	})
}

// sharesOrigin reports whether two groups have the same program, or images of the same publisher.
func (g group) sharesOrigin(other group) bool {
	a, b := g[0], other[0]
	samePublisher := path.Dir(a.Program) == path.Dir(b.Program) && path.Dir(a.Program) != "."
	return a.Program == b.Program || a.Builds && b.Builds || samePublisher
}

// raftSetting returns the key of a setting that is about consensus, or "".
func (g group) raftSetting() string {
	for _, s := range g {
		for _, set := range s.settings {
			if vocabulary("raft quorum election peer").occursIn(set.key) {
				return set.key
			}
		}
	}
	return ""
}

// voteScore scores how likely g is to be the Raft group among all, and returns the reasons in
// favour. The weights are heuristic; an odd size scores higher than an even size.
func (g group) voteScore(all []group) (score int, reasons []string) {
	add := func(holds bool, weight int, reason string) {
		if holds {
			score += weight
		}
		if holds && reason != "" {
			reasons = append(reasons, reason)
		}
	}
	label := g[0].label()
	add(g.size() > 1, 5, "they run the same program in the same way")
	add(g.size() > 2, 1+g.size()%2, "")
	add(g.mentions(g), 2, "they name each other")
	add(voterWords.occursIn(label), 3, "the name or command has the word "+voterWords.find(label))
	add(g.raftSetting() != "", 2, "they have the setting "+g.raftSetting())
	add(slices.ContainsFunc(all, func(o group) bool { return o.size() > 1 && o.isInFrontOf(g) }), 3,
		"other nodes depend on them")
	add(len(g[0].Directories) > 0, 1, "")
	add(learnerWords.occursIn(label) || nonMemberWords.occursIn(g[0].Name) ||
		toolWords.occursIn(g[0].Name), -4, "")
	add(g.size() == 1 && slices.ContainsFunc(all, g.isDatabaseOf), -8, "")
	add(g.size() == 1 && g.speaksSQL(), 2, "it is a SQL server")
	add(g[0].Awaited, -20, "") // another service waits for it to exit, so it is a job
	return score, reasons
}
