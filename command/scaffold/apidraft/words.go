package apidraft

import (
	"cmp"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// The rules of this file guess from names what a request does. A request that may be unsafe is
// drafted as a YAML comment, so that it is not sent. The guesses need no further words: doctor
// finds out what the other requests do.

const reasonStream, reasonBroken = "it streams", "its description is broken: "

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
	removeWords = "delete remove"
	writeWords  = createWords + " put set update patch modify " + removeWords
	// takeWords mark an operation that removes what it returns, even with the method GET.
	takeWords     = "dequeue pop consume receive"
	lifetimeWords = "ttl lifetime expiry expire"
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

// risk returns the reason why an operation should not be sent without a review, or "".
func (op *operation) risk() string {
	for _, r := range risks {
		if hasWord(op.title(), r.words) && (r.forReads || !op.isRead()) {
			return r.reason
		}
	}
	if op.isAboutNode() {
		return "its response is probably about one node"
	}
	return ""
}

func (op *operation) isAboutNode() bool {
	isNodeRead := op.isRead() && hasWord(op.title(), nodeWords)
	isNodeRPC := op.isRPC() && endsWithWord(op.name, nodeWords) && !hasWord(op.name, writeWords)
	return !pathParam.MatchString(op.path) && (isNodeRead || isNodeRPC)
}

// takesCommand reports whether the name of a field says that it has a URL or a command.
func (f field) takesCommand() bool {
	isText := f.kind <= text && f.enum == nil || f.kind == list
	return isText && endsWithWord(f.name, commandWords)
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

// createdID returns the kind of object that an operation creates, and the path of its ID in the
// response. The path is "" if the operation seems to create nothing.
func (op *operation) createdID(b *budget) (noun string, path api.Path) {
	creates := hasWord(op.name, createWords) ||
		op.method == http.MethodPost && !strings.HasSuffix(op.path, "}")
	noun = op.subject()
	if op.isRead() || !creates || noun == "" {
		return "", ""
	}
	fields := b.fieldsOf(cmp.Or(op.response, &shape{}))
	if id := idField(fields, noun); id != "" {
		return noun, id
	}
	for _, f := range fields { // as in {"data": {"id": 7}}
		isWrapper := nounOf(wordsOf(f.name)) == noun || hasWord(f.name, "data result")
		if id := idField(b.fieldsOf(f.shape), noun); isWrapper && id != "" {
			return noun, api.Path(api.Escape(f.name)) + "." + id
		}
	}
	if op.hasLocation {
		return noun, Location
	}
	return "", ""
}

// idField returns the path of the field that has the ID of a kind of object, or "".
func idField(fields []field, noun string) api.Path {
	for _, f := range fields {
		if owner, isID := idOwner(f.name); isID && (owner == "" || owner == noun) {
			return api.Path(api.Escape(f.name))
		}
	}
	return ""
}

// idOwner returns "queue" for a name such as "queueId", and "" for "id".
func idOwner(name string) (noun string, isID bool) {
	words := wordsOf(name)
	if !endsWithWord(name, "id uuid uid") {
		return "", false
	}
	return nounOf(words[:len(words)-1]), true
}

// nounsOf returns the kinds of object that a field may refer to, the likeliest first. subject is
// the object that a plain "id" refers to.
func nounsOf(name, subject string) []string {
	switch owner, isID := idOwner(name); {
	case !isID:
		return []string{nounOf(wordsOf(name))}
	case owner != "":
		return []string{owner}
	}
	nouns := []string{subject}
	for _, noun := range wordsOf(subject) { // as in LeaseRevoke
		nouns = append(nouns, singular(noun))
	}
	return nouns
}

// Words returns the words of a text, in lower case and in the singular.
func Words(text string) map[string]bool {
	all := map[string]bool{}
	for _, w := range wordsOf(text) {
		all[singular(w)] = true
	}
	return all
}
