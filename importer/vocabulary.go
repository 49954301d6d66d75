package importer

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/history"
)

// The tables below list every word that the importer recognises in another tool's file. Words are
// compared in lower case, using only letters and digits: "Compare-And-Set" is "compareandset". The
// importer never guesses at other words; such a word becomes a [Doubt] or a [Question].

// byWord inverts a table, so that it maps each word to its meaning.
func byWord[T comparable](table map[T]string) map[string]T {
	meanings := map[string]T{}
	for meaning, words := range table {
		for word := range strings.FieldsSeq(words) {
			meanings[word] = meaning
		}
	}
	return meanings
}

// functions maps the common names of functions to the names that models use.
var functions = byWord(map[string]string{
	"read":      "read r load fetch select lookup",
	"get":       "get",
	"write":     "write w set store upsert",
	"put":       "put",
	"delete":    "delete del remove",
	"cas":       "cas compareandset compareandswap",
	"append":    "append",
	"add":       "add broadcast", // Maelstrom's broadcast messages form a set
	"increment": "increment incr inc",
	"decrement": "decrement decr dec",
	"enqueue":   "enqueue push offer publish",
	"dequeue":   "dequeue pop take consume",
	"drain":     "drain",
	"acquire":   "acquire tryacquire",
	"release":   "release",
	"lock":      "lock trylock", // never the lock of a semaphore
	"unlock":    "unlock",
	"txn":       "txn transaction",
	"transfer":  "transfer",
	"generate":  "generate", // a unique id
	"etcd":      "etcd",     // a whole request
})

// functionOf returns the models' name for a function, or "" if it is not recognised. It uses the
// last element of a path such as /kv.v1.KV/Get. A function named after an answer, such as
// "balances", is a read.
func functionOf(value []byte) string {
	name := nameOf(value)
	word := plainWord(name[strings.LastIndexAny(name, "/.:")+1:])
	if f := functions[word]; f != "" || fieldParts[word] != partAnswer {
		return f
	}
	return "read"
}

// role classifies a function by its argument.
type role uint8

const (
	// roleOther: the argument is passed on unchanged.
	roleOther role = iota
	// roleNoArg: there is no argument, or a key alone.
	roleNoArg
	// roleWrite: the argument is what is written or added.
	roleWrite
	// roleSwap: the argument is the expected value and its replacement.
	roleSwap
)

var roles = byWord(map[role]string{
	roleNoArg: "read get dequeue drain acquire release lock unlock delete generate",
	roleWrite: "write put add enqueue append increment decrement",
	roleSwap:  "cas",
})

func roleOf(f string) role { return roles[f] }

// isRead reports whether a function has no argument and returns more than its outcome.
func isRead(f string) bool { return roleOf(f) == roleNoArg && !isLock(f) && f != "delete" }

// returnsValue reports whether a function returns more than its outcome.
func returnsValue(f string) bool {
	return isRead(f) || roleOf(f) == roleOther && f != "transfer" || roleOf(f) == roleSwap ||
		isCounterStep(f)
}

// isLock reports whether f is a lock function, for which the caller's identity matters.
func isLock(f string) bool {
	return f == "acquire" || f == "release" || f == "lock" || f == "unlock"
}

// isAcquire reports whether a function acquires a lock.
func isAcquire(f string) bool { return f == "acquire" || f == "lock" }

// isCounterStep reports whether f changes a counter, by one if the operation has no argument.
func isCounterStep(f string) bool { return f == "increment" || f == "decrement" }

// IsRegister reports whether f is a register function.
func IsRegister(f string) bool {
	switch f {
	case "read", "get", "write", "put", "delete", "cas":
		return true
	}
	return false
}

// outcome is how an operation ended.
type outcome uint8

const (
	notUnderstood outcome = iota
	invoked               // the operation has not ended
	happened
	failed        // the operation certainly did not happen
	indeterminate // the operation may or may not have happened
	refused       // the store compared, and did nothing
	absent        // there was nothing to read, to delete or to compare with
)

// outcomes maps the words that programs use for outcomes. Only "fail", in Jepsen's sense,
// guarantees that nothing happened: programs often write "failed" or "error" after a timeout.
var outcomes = byWord(map[outcome]string{
	invoked: "invoke invoked invocation call begin",
	happened: "ok success succeeded successful done completed committed applied granted acquired " +
		"released swapped found exists true none nil null 200 201 204",
	failed: "fail",
	indeterminate: "info unknown timeout timedout maybe indeterminate failed failure error aborted " +
		"cancelled canceled deadlineexceeded unavailable etimedout 408 500 502 503 504",
	refused: "refused denied rejected busy conflict mismatch version notswapped versionmismatch " +
		"casfailed preconditionfailed 409 412",
	absent: "notfound nokey nosuchkey keynotfound missing absent empty doesnotexist 404",
})

// outcomeOf returns the outcome that a JSON value names. An empty value means success. The prefix
// "Err" of Go error names is ignored.
func outcomeOf(value []byte) outcome {
	word := plainWord(nameOf(value))
	if word == "" {
		return happened
	}
	if o := outcomes[word]; o != notUnderstood {
		return o
	}
	return outcomes[strings.TrimPrefix(word, "err")]
}

// historyTypes maps outcomes to the operation types of a history.
var historyTypes = map[outcome]history.Type{
	happened: history.Ok, refused: history.Ok, absent: history.Ok, failed: history.Fail,
	indeterminate: history.Info, notUnderstood: history.Info,
}

// part is the meaning of a field in a record: the part of an operation that the field supplies. The
// order matters, since ranges of parts are tested, as in [isTime].
type part uint8

const (
	partUnknown part = iota // not recognised
	partIrrelevant
	partFunction
	partKey
	partValue
	partArgument // a value that was given, and never an answer
	partContent  // the value, if there is no value field
	partOld      // the expected value of a compare-and-set
	partNew      // the new value of a compare-and-set
	partAnswer   // the value that the operation returned
	partProcess
	partWorker // the client, if there is no process field
	partIndex  // the number of a record
	partStart
	partEnd
	partDuration  // how long the operation took, instead of its start or end
	partTimestamp // when the record was written
	partOutcome   // the outcome, as a map or the file states it
	partState     // a word that may be an outcome
	partError     // empty if all went well, else the reason
	partFound     // whether the key existed
	partSuccess   // whether the operation succeeded
	partVersion   // the store's number of a change
	partLevel     // the log level of a line
	partID        // the ID that matches a reply to its request
	partFinal     // whether a read is a final read
	partNode      // which node was asked
	partRequest   // the request, as an object with fields of its own
	partReply     // the reply, as an object with fields of its own
	numParts
)

// fieldParts maps field names to parts.
var fieldParts = byWord(map[part]string{
	partFunction: "f op operation function method kind command cmd action type fn description verb",
	partKey:      "key k lock mutex semaphore queue register counter",
	partValue:    "value v val",
	partArgument: "arg argument in",
	partContent:  "data body payload element item by delta amount",
	partOld:      "from old expected expect",
	partNew:      "to new update desired",
	partAnswer:   "answer result returned returnvalue ret retval out members elements balances",
	partProcess:  "process proc client who",
	partWorker: "thread worker conn connection tid producer consumer session " +
		"pid",
	partIndex:      "index",
	partStart:      "t0",
	partEnd:        "t1",
	partDuration:   "ms duration elapsed took latency",
	partTimestamp:  "time timestamp ts datetime at t",
	partOutcome:    "outcome",
	partState:      "status state code statuscode",
	partError:      "error err unknown timeout",
	partFound:      "found exists present",
	partSuccess:    "ok success succeeded swapped",
	partVersion:    "version revision rev modrevision",
	partLevel:      "level severity loglevel",
	partID:         "id requestid opid traceid spanid",
	partFinal:      "final",
	partNode:       "node",
	partRequest:    "input request req",
	partReply:      "output response reply resp",
	partIrrelevant: "server host endpoint leader term opindex seq seqnum caller",
})

// phaseWords maps the words for the start and end of an operation. They appear in names such as
// startedAt and responseTime, and as values in logs with a record for each.
var phaseWords = byWord(map[part]string{
	partStart: "start started begin began call called invoke invoked request requested sent",
	partEnd: "end ended finish finished complete completed ret return returned response responded " +
		"received commit committed",
})

func isTime(p part) bool { return p >= partStart && p <= partTimestamp }

// timeName matches the name of a time or a duration, with optional time words and a unit: t_start,
// finishedAt, responseTime, elapsed_ms.
var timeName = func() *regexp.Regexp {
	names := slices.Collect(maps.Keys(phaseWords))
	for name, p := range fieldParts {
		if isTime(p) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return regexp.MustCompile(`^(?:time|ts|t)?(` + strings.Join(names, "|") +
		`)(?:time|date|stamp|at|ts|unix|(` + strings.Join(slices.Sorted(maps.Keys(units)), "|") + `))*$`)
}()

// secondsSuffix matches the unit in start_s and "End (s)", but not the last letter of starts.
var secondsSuffix = regexp.MustCompile(`(?i)[^a-z]s\W*$`)

// splitTimeName matches the name of a time against [timeName]. The first submatch is its word, and
// the second is its unit. The result is nil for other names.
func splitTimeName(name string) []string {
	word := plainWord(name[strings.LastIndexByte(name, '.')+1:])
	if secondsSuffix.MatchString(name) {
		word = strings.TrimSuffix(word, "s") + "seconds"
	}
	return timeName.FindStringSubmatch(word)
}

// nameWords matches the words of names such as elapsed_ms, elapsedMs and db.operation.name.
var nameWords = regexp.MustCompile(`[A-Z]?[a-z]+[0-9]*|[A-Z]+[0-9]*`)

// partOf returns the part that a field name implies. If the whole name is not in a table, its last
// recognised word decides: http_status is a status. A word such as "id" defers to the word before
// it: thread_name identifies a thread, and old_value is the old value.
func partOf(name string) part {
	if p := fieldParts[plainWord(name)]; p != partUnknown {
		return p
	}
	if m := splitTimeName(name); m != nil {
		if p := fieldParts[m[1]]; isTime(p) {
			return p
		}
		return phaseWords[m[1]]
	}
	words := nameWords.FindAllString(name, -1)
	if len(words) < 2 {
		return partUnknown
	}
	last, before := strings.ToLower(words[len(words)-1]), partOf(words[len(words)-2])
	switch p := fieldParts[last]; {
	case last == "value" && (before == partOld || before == partNew || before == partAnswer ||
		before == partArgument):
		return before
	case last == "value":
		return partContent
	case last == "id" || last == "name" || last == "type":
		if before == partFunction || before == partKey || before == partProcess || before == partWorker ||
			before == partIrrelevant {
			return before
		}
	case p == partKey || p == partState || p == partProcess || p == partWorker || p == partFunction:
		return p
	}
	return partUnknown
}

// isOutcome reports whether value is a word for an outcome. It excludes numbers and words for null,
// which can also be answers.
func isOutcome(value []byte) bool {
	switch word := plainWord(nameOf(value)); word {
	case "", "none", "nil", "null", "true", "false":
		return false
	default:
		return value[0] == '"' && (word[0] < '0' || word[0] > '9') && functions[word] == "" &&
			outcomeOf(value) != notUnderstood
	}
}

// Patterns for fields that weaken the guarantees of an operation: stale=true, consistency=eventual,
// linearizable=false, ttl_s=5. They match the result of plainWord for names and values.
var (
	staleWord  = regexp.MustCompile(`^(?:allow|read)?(?:stale|eventual|weak|relaxed|boundedstale)`)
	recentWord = regexp.MustCompile(`^(?:linearizable|consistent|strong|quorum)`)
	expiryName = regexp.MustCompile(`^(?:ttl|timetolive|expir|lease(?:ttl|time|duration|m?s)?$)`)
)

// mayBeStale reports whether a field indicates that an answer may be stale.
func mayBeStale(name string, value []byte) bool {
	switch word := lastWord(name); string(value) {
	case "true":
		return staleWord.MatchString(word) || word == "serializable" // as etcd calls it
	case "false":
		return recentWord.MatchString(word)
	}
	return staleWord.MatchString(plainWord(nameOf(value)))
}

// mayExpire reports whether a field indicates that a value or a lock expires.
func mayExpire(name string, value []byte) bool {
	none := isNull(value) || string(value) == "0" || string(value) == "false"
	return !none && expiryName.MatchString(lastWord(name))
}

// lastWord returns the last element of a dotted name, as a plain word.
func lastWord(name string) string { return plainWord(name[strings.LastIndexByte(name, '.')+1:]) }

// plainWord converts word to lower case and removes everything except letters and digits.
func plainWord(word string) string {
	return strings.Map(func(c rune) rune {
		switch {
		case c >= 'a' && c <= 'z', c >= '0' && c <= '9', c > '~':
			return c
		case c >= 'A' && c <= 'Z':
			return c - 'A' + 'a'
		}
		return -1
	}, word)
}
