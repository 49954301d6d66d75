package infer

import (
	"cmp"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/systems/compose"
)

// vocabulary is a set of words, separated by spaces. The vocabularies hold generic terms of
// distributed systems; only the vocabularies for SQL servers name products.
type vocabulary string

const (
	// bootstrapWords mark the node that bootstraps a cluster, and joinWords the nodes that join it.
	bootstrapWords vocabulary = "seed bootstrap boot leader primary init initial main first"
	joinWords      vocabulary = "follower join joiner peer replica secondary slave member node new " +
		"existing candidate"
	// numberWords are numbers that are spelled out, as in "node-two".
	numberWords vocabulary = "one two three four five six seven second third"
	// voterWords mark the members of the Raft group in a cluster that also has other kinds of node,
	// such as the controllers of Kafka.
	voterWords vocabulary = "raft controller master meta metadata keeper coordinator quorum " +
		"consensus manager voter"
	// learnerWords mark members of the Raft group that have no vote. nonMemberWords mark nodes
	// outside the group.
	learnerWords   vocabulary = "observer learner nonvoter nonvoting readonly standby"
	nonMemberWords vocabulary = "client agent proxy gateway gw router worker frontend lb balancer leaf"
	// jobWords mark services that prepare a cluster, and toolWords services that look at it or use it.
	jobWords  vocabulary = "init initializer setup bootstrap job migrate migration join create wait"
	toolWords vocabulary = "ui webui gui dashboard console studio explorer viewer exporter monitor " +
		"monitoring metrics test tester bench benchmark cli ctl tool shell backup standalone single " +
		"admin browser insight visualizer"
)

var letters = regexp.MustCompile(`[A-Z]?[a-z]+|[A-Z]+`)

// wordsOf returns the words of a name or a key, in lower case and without numbers.
func wordsOf(text string) []string {
	joined := strings.ToLower(strings.Join(letters.FindAllString(text, -1), " "))
	return strings.Fields(strings.NewReplacer("non vot", "nonvot", "read only", "readonly").
		Replace(joined))
}

// find returns the first word of v that text has in the singular or plural, or "".
func (v vocabulary) find(text string) string {
	words := wordsOf(text)
	for word := range strings.FieldsSeq(string(v)) {
		if slices.Contains(words, word) || slices.Contains(words, word+"s") {
			return word
		}
	}
	return ""
}

func (v vocabulary) occursIn(text string) bool { return v.find(text) != "" }

// service is a service of a Compose file, with the settings from its command and its variables.
type service struct {
	compose.Outline
	settings []setting
	// stem is the part of the name that equal nodes share: "db" for "db-seed" and "db-2".
	stem string
	// role says what the program does, such as "consul agent server". It tells apart services that
	// run the same image; see [roleOf].
	role string
	// mentioned is the set of possible host names in the settings and configuration files. It shows
	// which other services this service connects to.
	mentioned map[string]bool
	sql       server
}

// setting is a flag, a variable, a line of a configuration file, or a positional argument. A
// positional argument has no key.
type setting struct{ key, value string }

var (
	hostName   = regexp.MustCompile(`\w[\w.-]*`)
	configLine = regexp.MustCompile(`(?m)^\s*["<]?([\w.-]+)"?[ \t]*[:=>][ \t]*["']?([^\s"'<]+)`)
	comment    = regexp.MustCompile(`(?m)(^|\s)(#|//).*`)
	bareWord   = regexp.MustCompile(`^[a-zA-Z./][\w./-]*$`)
	number     = regexp.MustCompile(`\d+`)
)

// newService analyzes an outline. serviceNames has the names of all services.
func newService(o compose.Outline, serviceNames []string) *service {
	s := &service{Outline: o, stem: stemOf(o.Name), mentioned: map[string]bool{}}
	args := strings.Fields(strings.NewReplacer(`"`, "", "'", "", `\`, "").
		Replace(strings.Join(o.Args, " ")))
	s.settings = flagsOf(args)
	for _, key := range slices.Sorted(maps.Keys(o.Env)) {
		s.settings = append(s.settings, setting{key, o.Env[key]})
	}
	s.role = roleOf(o.Args, s.settings, serviceNames)
	text := []string{comment.ReplaceAllString(o.Config, "")}
	for _, set := range s.settings {
		text = append(text, set.value)
	}
	for _, word := range hostName.FindAllString(strings.Join(text, " "), -1) {
		host, _, _ := strings.Cut(word, ".")
		s.mentioned[word], s.mentioned[host] = true, true
	}
	for _, m := range configLine.FindAllStringSubmatch(o.Config, -1) {
		s.settings = append(s.settings, setting{m[1], strings.TrimSuffix(m[2], ",")})
	}
	return s
}

func flagsOf(args []string) (all []setting) {
	for i := 0; i < len(args); i++ {
		key, value, hasValue := strings.Cut(args[i], "=")
		switch {
		case hasValue:
		case !strings.HasPrefix(key, "-"):
			key, value = "", key
		case i+1 < len(args) && !strings.HasPrefix(args[i+1], "-"):
			i++
			value = args[i]
		}
		all = append(all, setting{key, value})
	}
	return all
}

// stemOf returns a name without numbers, and without the words for forming and joining a cluster.
func stemOf(name string) string {
	return strings.Join(slices.DeleteFunc(wordsOf(name), func(w string) bool {
		return len(w) == 1 || bootstrapWords.occursIn(w) || joinWords.occursIn(w) ||
			numberWords.occursIn(w)
	}), "-")
}

var (
	shell     = regexp.MustCompile(`(?s)\b(?:ba|a|da)?sh -\w*c\w* (.*)`)
	separator = regexp.MustCompile(`&&|;|\n`)
)

// roleOf returns the program and the subcommand, and the values of the settings that select a role.
func roleOf(args []string, settings []setting, serviceNames []string) string {
	line := strings.Join(args, " ")
	if m := shell.FindStringSubmatch(line); m != nil { // a script starts its program last
		commands := separator.Split(strings.TrimSpace(strings.ReplaceAll(m[1], "\\\n", " ")), -1)
		line = strings.TrimPrefix(strings.TrimSpace(commands[len(commands)-1]), "exec ")
	}
	var words []string
	for arg := range strings.FieldsSeq(line) {
		if strings.HasPrefix(arg, "-") && strings.Contains(arg, "=") && words == nil {
			continue
		}
		if !bareWord.MatchString(arg) || slices.Contains(serviceNames, arg) || len(words) == 2 {
			break
		}
		words = append(words, stemOf(path.Base(arg)))
	}
	for _, s := range settings {
		key := wordsOf(s.key)
		switch {
		case len(key) == 0:
		case vocabulary("role mode type target component").occursIn(key[len(key)-1]):
			words = append(words, stemOf(s.value))
		case s.value == "" || s.value == "true":
			words = append(words, (learnerWords + " server").find(key[len(key)-1]))
		}
	}
	return strings.Join(strings.Fields(strings.Join(words, " ")), " ")
}

// mentions reports whether the settings of s name another service.
func (s *service) mentions(other *service) bool {
	return (s != other || s.Replicas > 1) &&
		slices.ContainsFunc(other.Names, func(name string) bool { return s.mentioned[name] })
}

// uses reports whether s names another service or depends on it.
func (s *service) uses(other *service) bool {
	return s.mentions(other) || slices.Contains(s.DependsOn, other.Name)
}

// id returns the value of the setting that numbers the node, or "".
func (s *service) id() string {
	for _, set := range s.settings {
		if vocabulary("id nodeid myid").occursIn(set.key) &&
			!vocabulary("cluster group").occursIn(set.key) &&
			number.MatchString(set.value) {
			return set.value
		}
	}
	return ""
}

// sortNodes puts services into the order of their IDs if all have an ID. Otherwise the node that
// forms the cluster comes first, and node2 comes before node10.
func sortNodes(all []*service) {
	haveIDs := !slices.ContainsFunc(all, func(s *service) bool { return s.id() == "" })
	key := func(s *service) string {
		// "false" sorts before "true", which puts the bootstrap node first.
		key := strconv.FormatBool(!bootstrapWords.occursIn(s.Name)) + s.Name
		if haveIDs {
			key = s.id() + " " + key
		}
		return number.ReplaceAllStringFunc(key, func(n string) string {
			return strings.Repeat("0", max(0, 20-len(n))) + n
		})
	}
	slices.SortStableFunc(all, func(a, b *service) int { return cmp.Compare(key(a), key(b)) })
}
