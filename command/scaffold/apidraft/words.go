package apidraft

import (
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
)

// The rules of this file guess from names what a request does. A request that may be unsafe is
// drafted as a YAML comment, so that it is not sent. When in doubt, the rules choose the comment.

const reasonStream = "it streams"

// risks lists the words that make an operation a comment. Those with forReads also apply to reads.
var risks = []struct {
	words, reason string
	forReads      bool
}{
	{"watch stream subscribe websocket ws attach tail monitor", reasonStream, true},
	{"member peer join leave voter nonvoter learner raft cluster leader leadership promote demote " +
		"node downgrade", "it may change the members", false},
	{"shutdown restart reboot quit exit halt reload drain restore seal maintenance",
		"it may stop a node", false},
	{"auth authenticate login logout password token acl credential", "it may change the login", false},
	{"exec execute command script", reasonCommand, true},
}

const (
	reasonCommand = "it takes a URL or a command"
	// commandWords mark a field with which a node might call another host or start a program.
	commandWords = "url uri webhook callback endpoint addr address command cmd script entrypoint"
	// nodeWords mark a read whose response is about one node.
	nodeWords = "status health healthz ready readyz livez ping metric stat debug pprof version " +
		"info self raft leader member peer cluster hash"
	// waitWords mark an optional parameter that makes a request wait or stream.
	waitWords   = "wait watch follow stream timeout block poll"
	readWords   = "get list range read search query find describe count fetch lookup scan exist"
	createWords = "create add new register submit insert grant post"
	writeWords  = createWords + " put set update delete remove patch modify"
	// takeWords mark an operation that removes what it returns, even with the method GET.
	takeWords = "dequeue pop consume receive"
	// nameWords mark a field with a name that the client chooses.
	nameWords = "name key id uuid uid"
)

var word = regexp.MustCompile(`[A-Z]{2,}s\b|[A-Z]?[a-z]+\d*|[A-Z]+\d*|\d+`)

// acronymEnd matches the end of an acronym before another word, as in "ACLToken".
var acronymEnd = regexp.MustCompile(`([A-Z])([A-Z][a-z]{2})`)

// wordsOf returns the words of a name in lower case.
func wordsOf(name string) []string {
	words := word.FindAllString(acronymEnd.ReplaceAllString(name, "$1 $2"), -1)
	for i := range words {
		words[i] = strings.ToLower(words[i])
	}
	return words
}

// singular returns the singular of most English nouns.
func singular(noun string) string {
	for _, rule := range []struct{ suffix, replacement string }{
		{"ies", "y"}, {"sses", "ss"}, {"xes", "x"}, {"ches", "ch"}, {"ss", "ss"}, {"us", "us"}, {"s", ""},
	} {
		if stem, ok := strings.CutSuffix(noun, rule.suffix); ok && len(stem) > 1 {
			return stem + rule.replacement
		}
	}
	return noun
}

// hasWord reports whether a name has one of the words in a list, or its plural.
func hasWord(name, list string) bool {
	listed := strings.Fields(list)
	return slices.ContainsFunc(wordsOf(name), func(w string) bool {
		return slices.Contains(listed, w) || slices.Contains(listed, singular(w))
	})
}

// endsWithWord is [hasWord] for the last word of a name.
func endsWithWord(name, list string) bool {
	words := wordsOf(name)
	return len(words) > 0 && hasWord(words[len(words)-1], list)
}

var pathParam = regexp.MustCompile(`\{[^{}]*\}`)

// title returns the names that say what an operation does.
func (op *operation) title() string {
	service, _, _ := strings.Cut(op.grpc[strings.LastIndex(op.grpc, ".")+1:], "/")
	return op.name + " " + pathParam.ReplaceAllString(op.path, "") + " " + service
}

func (op *operation) isRead() bool {
	if hasWord(op.name, takeWords) {
		return false
	}
	isNamedAsRead := hasWord(op.name, readWords) && !hasWord(op.name, writeWords)
	return op.method == http.MethodGet || op.isRPC() && isNamedAsRead
}

// isRPC reports whether only the name of an operation, and not its method, says what it does.
func (op *operation) isRPC() bool { return op.grpc != "" || op.method == http.MethodPost }

// risk returns the reason why an operation should not be sent without a review, or "". harmless has
// the shapes that are known to take no command, and risk adds to it.
func (op *operation) risk(b *budget, harmless map[*shape]bool) string {
	for _, r := range risks {
		if hasWord(op.title(), r.words) && (r.forReads || !op.isRead()) {
			return r.reason
		}
	}
	all := &shape{fields: slices.Concat(op.pathParams, op.query), element: op.body}
	seen := map[*shape]bool{}
	isNew := func(s *shape) bool {
		wasSeen := seen[s] || harmless[s]
		seen[s] = true
		return !wasSeen
	}
	if all.takesCommand(b, isNew) {
		return reasonCommand
	}
	maps.Copy(harmless, seen)
	if op.isAboutNode() {
		return "its response is probably about one node"
	}
	return ""
}

func (op *operation) isAboutNode() bool {
	isNodeRead := op.isRead() && hasWord(op.title(), nodeWords)
	isNodeRPC := op.isRPC() && endsWithWord(op.name, nodeWords) && !hasWord(op.name, writeWords)
	return len(op.pathParams) == 0 && (isNodeRead || isNodeRPC)
}

// takesCommand reports whether a value of s may contain a URL or a command. It looks only at the
// shapes for which isNew is true.
func (s *shape) takesCommand(b *budget, isNew func(*shape) bool) bool {
	if s == nil || !isNew(s) {
		return false
	}
	return s.takesHost || s.element.takesCommand(b, isNew) ||
		slices.ContainsFunc(b.fieldsOf(s), func(f field) bool {
			isText := f.kind == text && f.enum == nil || f.kind == list
			isCommand := isText && endsWithWord(f.name, commandWords)
			return !f.readOnly && (isCommand || f.takesCommand(b, isNew))
		})
}

// nounOf returns the name of the pool for the IDs of a kind of object, or "".
func nounOf(words []string) string {
	if len(words) == 0 {
		return ""
	}
	return poolName(singular(strings.Join(words, "_")))
}

// poolName returns a valid name of a pool. It does not end with a digit, since $queue2 means a
// second value from the pool "queue". The name "unique" is reserved for $unique.
func poolName(name string) string {
	name = strings.Trim(strings.Join(wordsOf(name), "_"), "_0123456789")
	if name == "" || name == "unique" {
		return "value"
	}
	return name
}

// nounBefore returns the noun in the last segment of a path that is no parameter.
func nounBefore(path string) string {
	segments := strings.FieldsFunc(pathParam.ReplaceAllString(path, ""),
		func(r rune) bool { return r == '/' })
	for _, segment := range slices.Backward(segments) {
		if !hasWord(segment, writeWords+" "+readWords) {
			return nounOf(wordsOf(segment))
		}
	}
	return ""
}

// subject returns the kind of object that an operation is about, or "".
func (op *operation) subject() string {
	if op.grpc == "" {
		return nounBefore(op.path)
	}
	return nounOf(slices.DeleteFunc(wordsOf(op.name),
		func(w string) bool { return hasWord(w, writeWords+" "+readWords) }))
}
