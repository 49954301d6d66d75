package yamldoc

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/goccy/go-yaml/token"
)

// The limits of all YAML that raftcheck reads. The parser stores the whole path of keys with every
// value, and takes quadratic time in the number of keys, documents and omitted values. So a small
// text could take gigabytes or minutes.
const (
	// maxFileBytes is larger than any file written by hand. Parsing that much takes about a second.
	maxFileBytes = 1 << 20
	// maxDepth bounds the nesting of lists and maps.
	maxDepth = 100
	// maxPathBytes bounds the total length of the keys that lead to a value.
	maxPathBytes = 1024
	// maxKeys bounds the keys of a map that is written without braces.
	maxKeys = 10_000
	// maxDocuments bounds the documents of a text, and maxOmitted the entries without a value.
	maxDocuments, maxOmitted = 10_000, 100_000
	// Aliases may expand to aliasFactor * max(maxFileBytes, the size of the text) bytes in total. Each
	// value counts as valueBytes, plus its key and its text.
	aliasFactor, valueBytes = 16, 16
)

// ErrLimit is wrapped by the errors for a text that is too large or too deeply nested.
var ErrLimit = errors.New("raftcheck's limit for YAML")

// level is a list or a map that is open at some token.
type level struct {
	// indent orders the levels without brackets. It is twice the column, and one more for a list,
	// which may begin in the column of its key. It is 0 for a bracket.
	indent int
	// depth and pathBytes include the outer levels.
	depth, pathBytes int
	keys             int  // counts the earlier keys of a map
	isBrace          bool // the level is the bracket of a map
}

// tracker follows the structure of a text from token to token.
type tracker struct {
	open nesting
	// first is the first token of the current key or value, or nil before it begins. last is the
	// latest token.
	first, last *token.Token
	// properties counts the tags and anchors of the current value. The parser recurses for each.
	properties         int
	documents, omitted int
}

// checkLimits returns an error at the first token that exceeds a limit. It must run before the
// parser does.
func checkLimits(file string, tokens token.Tokens) error {
	tr := tracker{open: nesting{{}}}
	for _, t := range tokens {
		if t.Type == token.CommentType {
			continue
		}
		tr.add(t)
		if what := tr.excess(); what != "" {
			return fmt.Errorf("%s:%d: %s, which is %w", file, t.Position.Line, what, ErrLimit)
		}
	}
	return nil
}

func (tr *tracker) add(t *token.Token) {
	if tr.first == nil || t.Position.Line != tr.first.Position.Line {
		tr.first = t
	}
	if tr.omitsValue(t) {
		tr.omitted++
	}
	switch t.Type {
	case token.TagType, token.AnchorType:
		tr.properties++
	case token.DocumentHeaderType, token.DocumentEndType:
		tr.open = tr.open[:1]
		tr.first, tr.properties = nil, 0
		tr.documents++
	default:
		if tr.open.follow(t, tr.first, tr.last) {
			tr.first, tr.properties = nil, 0
		}
	}
	tr.last = t
}

// omitsValue reports whether t ends an entry that has no value.
func (tr *tracker) omitsValue(t *token.Token) bool {
	top := tr.open.top()
	awaitsValue := tr.last != nil &&
		(tr.last.Type == token.MappingValueType || tr.last.Type == token.SequenceEntryType)
	if t.Type == token.CollectEntryType || t.Type == token.MappingEndType {
		// The brace is still the top level if the entry had no colon, as in {a, b}.
		return awaitsValue || top.isBrace && tr.last.Type != token.MappingStartType
	}
	return awaitsValue && indentOf(t) <= top.indent
}

// excess names the limit that the text has exceeded, or returns "".
func (tr *tracker) excess() string {
	switch top := tr.open.top(); {
	case top.depth > maxDepth, tr.properties > maxDepth:
		return fmt.Sprintf("more than %d levels of nesting", maxDepth)
	case top.pathBytes > maxPathBytes:
		return fmt.Sprintf("the keys that lead to this value have more than %d bytes", maxPathBytes)
	case top.keys >= maxKeys:
		return fmt.Sprintf("a map has more than %d keys", maxKeys)
	case tr.documents > maxDocuments:
		return fmt.Sprintf("more than %d documents", maxDocuments)
	case tr.omitted > maxOmitted:
		return fmt.Sprintf("more than %d values are omitted instead of written as null", maxOmitted)
	}
	return ""
}

// indentOf returns the [level.indent] of an entry that begins with t.
func indentOf(t *token.Token) int {
	if t.Type == token.SequenceEntryType {
		return 2*t.Position.Column + 1
	}
	return max(1, 2*t.Position.Column)
}

// nesting is the stack of open levels. Its first element stands for the document.
type nesting []level

func (n nesting) top() level { return n[len(n)-1] }

// follow opens and closes levels for t, and reports whether t is punctuation. If t ends a key, the
// key's tokens are those from first to last.
func (n *nesting) follow(t, first, last *token.Token) bool {
	switch t.Type {
	case token.SequenceStartType, token.MappingStartType:
		outer := n.top()
		*n = append(*n, level{depth: outer.depth + 1, pathBytes: outer.pathBytes,
			isBrace: t.Type == token.MappingStartType})
	case token.SequenceEndType, token.MappingEndType:
		n.closeFrom(1)
		*n = (*n)[:max(1, len(*n)-1)]
	case token.CollectEntryType:
		n.closeFrom(1)
	case token.SequenceEntryType, token.MappingKeyType:
		n.beginEntry(indentOf(t), "")
	case token.MappingValueType:
		n.beginEntry(indentOf(first), cmp.Or(last, t).Value)
	default:
		return false
	}
	return true
}

// beginEntry begins the next entry of the list or the map at an indent.
func (n *nesting) beginEntry(indent int, key string) {
	n.closeFrom(indent + 1)
	entry := level{indent: indent}
	if previous := n.top(); previous.indent == indent && key != "" {
		entry.keys = previous.keys + 1
	}
	n.closeFrom(indent)
	outer := n.top()
	entry.depth, entry.pathBytes = outer.depth+1, outer.pathBytes+len(key)
	if len(*n) > 1 && outer.indent == 0 { // the bracket has been counted
		entry.depth--
	}
	*n = append(*n, entry)
}

// closeFrom closes the levels with at least this indent, up to the innermost bracket.
func (n *nesting) closeFrom(indent int) {
	for n.top().indent >= indent {
		*n = (*n)[:len(*n)-1]
	}
}
