package described

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/raftcheck/raftcheck/internal/text/secret"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// prefixGuard checks that the requests of one operation stay within the run's data. It looks at
// what the templates print, since a template can use a key and still drop its prefix. To see where
// a key goes, it fills in each request again, with that key altered.
type prefixGuard struct {
	scope     *scope
	op        *sysfile.OpSpec
	arguments []string        // see [dataArguments]
	sent      map[string]bool // the arguments that the requests so far have carried
}

func (s *scope) newPrefixGuard(op *sysfile.OpSpec, arguments []string) prefixGuard {
	return prefixGuard{s, op, arguments, map[string]bool{}}
}

// check returns an error unless r, the next request of the operation, is safe to send:
//
//  1. In each field of r that depends on a key, the prefix precedes the rest of that key.
//  2. A request under "before" contains the first argument, unless it has "prepares: true".
//  3. Each argument is in the final request or an earlier one, so a commit needs no key.
//  4. A redirect does not take the prefix out of the path.
//  5. r is not a well-known command that changes the whole server.
func (g prefixGuard) check(r outgoingRequest) error {
	if g.scope.prefix == "" || len(g.arguments) == 0 {
		return nil
	}
	parts, ok := renderParts(g.scope.spec, r)
	if !ok { // the request cannot be sent, and its sender says why
		return nil
	}
	if command := strings.Join(parts, " "); r.RESP != nil && changesServer.MatchString(command) {
		return r.From.Errorf("this command would change the whole running cluster; remove it, and " +
			"run it by hand if you want it")
	}
	const danger = "or it could touch other data in the running cluster"
	for i, argument := range g.arguments {
		carried, err := g.trace(r, parts, argument)
		g.sent[argument] = g.sent[argument] || carried
		isFinal := r.OpSpec == g.op
		switch {
		case err != nil:
			return r.From.Errorf("%v; send the whole key in that field or remove the field, %s", err,
				danger)
		case isFinal && !g.sent[argument]:
			return r.From.Errorf("the request must use %s, %s", argument, danger)
		case !isFinal && i == 0 && !carried && !r.Prepares:
			return r.From.Errorf(`the request must use %s (or "prepares: true", if it changes no `+
				"data), %s", argument, danger)
		}
	}
	path, _ := r.Path.Render(r.data) // renderParts has succeeded
	if r.redirectPath != "" && g.countPrefixes(path) > 0 && g.countPrefixes(r.redirectPath) == 0 {
		return r.From.Errorf("the redirect to %.100q must keep the key in the path, %s",
			r.redirectPath, danger)
	}
	return nil
}

// changesServer matches RESP commands that users may take for a harmless preparation.
var changesServer = regexp.MustCompile(
	`(?i)^\s*(FLUSHDB|FLUSHALL|SWAPDB|CONFIG SET|(SCRIPT|FUNCTION) FLUSH)\b`)

// trace reports whether the parts of r carry an argument. It returns an error if a field depends on
// a key of the argument, but lacks the prefix.
func (g prefixGuard) trace(
	r outgoingRequest, parts []string, argument string,
) (carried bool, _ error) {
	r.data.CloneSteps()
	for _, key := range keysOf(&r.data, argument) {
		value := *key
		renderWith := func(other string) []string {
			*key = other
			altered, _ := renderParts(g.scope.spec, r) // a part that fails is empty, and so differs
			*key = value
			return altered
		}
		altered := renderWith(alterText(value))
		isUsed := !slices.Equal(parts, altered)
		carried = carried || isUsed
		if g.countPrefixes(value) == 0 { // an ID that the store has issued
			continue
		}
		if isUsed && g.countPrefixes(parts...) == g.countPrefixes(altered...) {
			return false, fmt.Errorf("a field of the request uses a part of %s without the run's prefix",
				argument)
		}
		for i, other := range renderWith(g.alterAfterPrefixes(value)) {
			if field, found := g.findUnprefixed(parts[i], other); found {
				return false, fmt.Errorf("for the key %.60q, the field %.40q of the request depends on %s "+
					"but lacks the run's prefix", value, field, argument)
			}
		}
	}
	return carried, nil
}

// findUnprefixed compares what a template prints for two keys that differ only after the prefix. It
// returns the first field of text in which the difference is not preceded by the prefix.
func (g prefixGuard) findUnprefixed(text, other string) (field string, found bool) {
	if text == other {
		return "", false
	}
	fields, others := g.fieldsOf(text), g.fieldsOf(other)
	for i := range max(len(fields), len(others)) {
		fields, others = append(fields, ""), append(others, "") // so that both have the index i
		a, b := fields[i], others[i]
		same := 0 // the length of their common beginning
		for same < min(len(a), len(b)) && a[same] == b[same] {
			same++
		}
		if a != b && g.countPrefixes(a[:same]) == 0 {
			return strings.TrimPrefix(a, ":"), true
		}
	}
	return "", false
}

// fieldsOf splits a part of a request at the punctuation of JSON, forms, XML and query languages,
// so it need not know the format. It also looks into URL escapes and Base64.
func (g prefixGuard) fieldsOf(text string) (fields []string) {
	if unescaped, err := url.PathUnescape(text); err == nil {
		text = unescaped
	}
	for field := range strings.FieldsFuncSeq(text, endsField) {
		decoded, err := base64.StdEncoding.DecodeString(field)
		if err == nil && bytes.Contains(decoded, []byte(g.letters())) {
			fields = append(fields, g.fieldsOf(string(decoded))...)
		} else {
			fields = append(fields, strings.Split(field, "+")...) // a space in a query or a form
		}
	}
	return fields
}

// endsField reports whether r separates fields. A path is one field, since all that follows the
// prefix in it is below the prefix.
func endsField(r rune) bool { return r <= ' ' || strings.ContainsRune(`"'\,;&|()[]{}<>`, r) }

// alterAfterPrefixes alters each key in text, but keeps its prefix.
func (g prefixGuard) alterAfterPrefixes(text string) string {
	pieces := strings.Split(text, g.letters())
	for i, piece := range pieces[1:] {
		end := strings.IndexFunc(piece+" ", endsField)
		pieces[i+1] = alterText(piece[:end]) + piece[end:]
	}
	return strings.Join(pieces, g.letters())
}

// letters returns the random letters of the run's prefix.
func (g prefixGuard) letters() string {
	return strings.Trim(strings.TrimPrefix(g.scope.prefix, prefixStart), "_")
}

// countPrefixes returns how often the random part of the run's prefix occurs in texts, in any
// encoding that templates can produce.
func (g prefixGuard) countPrefixes(texts ...string) (n int) {
	letters, text := g.letters(), strings.Join(texts, " ")
	forms := append(secret.Base64Forms(letters), letters, fmt.Sprintf("%x", letters),
		fmt.Sprintf("%X", letters))
	for _, form := range forms {
		n += strings.Count(text, form)
	}
	return n
}

// alterText replaces each letter and digit of an ASCII text with another letter or digit.
func alterText(text string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case unicode.IsDigit(r):
			return '0' + (r-'0'+1)%10
		case unicode.IsLower(r):
			return 'a' + (r-'a'+1)%26
		}
		return unicode.ToLower(r)
	}, text)
}

// renderParts fills in a request, and returns its parts: the path, the query, the body or the
// arguments, and the headers. ok is false if a template has failed.
func renderParts(s *sysfile.Spec, r outgoingRequest) (parts []string, ok bool) {
	templates := append([]tmpl.Text{r.Path, r.Body}, r.RESP...)
	if r.Protocol() != sysfile.RESP {
		all := sysfile.Headers{}
		maps.Copy(all, s.Headers)
		maps.Copy(all, r.Headers)
		for _, name := range slices.Sorted(maps.Keys(all)) {
			templates = append(templates, all[name])
		}
	}
	ok = true
	for _, t := range templates {
		part, err := t.Render(r.data)
		parts = append(parts, part)
		ok = ok && err == nil
	}
	path, query, _ := strings.Cut(parts[0], "?")
	return append([]string{path, query}, parts[1:]...), ok
}
