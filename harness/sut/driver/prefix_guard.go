package driver

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/sysfile"
	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/tmpl"
	"github.com/raftcheck/raftcheck/internal/text/secret"
)

// prefixGuard checks that the requests of one operation stay within the run's data. It looks at
// what the templates print, since a template can use a key and still drop its prefix. To see where
// a key goes, it fills in each request a second time, with that key altered.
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
//  1. The first part of r that depends on a key has the prefix of that key.
//  2. A request under "before" carries the first argument, unless it only prepares.
//  3. By the final request, each argument has been carried. So a commit needs no key.
//  4. A redirect does not take the prefix out of the path.
//  5. r is no well-known command that changes the whole server.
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
		carried, unprefixed := g.trace(r, parts, argument)
		g.sent[argument] = g.sent[argument] || carried
		switch {
		case unprefixed:
			return r.From.Errorf("the request uses a part of %s without the run's prefix; it must "+
				"send whole keys, %s", argument, danger)
		case r.OpSpec == g.op && !g.sent[argument]:
			return r.From.Errorf("the request must use %s, %s", argument, danger)
		case r.OpSpec != g.op && i == 0 && !carried && !r.Prepares:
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

// trace reports whether the parts of r carry an argument, and whether they have one of its keys
// without the prefix.
func (g prefixGuard) trace(
	r outgoingRequest, parts []string, argument string,
) (carried, unprefixed bool) {
	r.data.CloneSteps()
	for _, field := range keysOf(&r.data, argument) {
		value := *field
		*field = alterText(value)
		altered, _ := renderParts(g.scope.spec, r) // a part that fails is empty, and so differs
		*field = value
		for i, part := range parts {
			if part != altered[i] {
				isKey := g.countPrefixes(value) > 0 // otherwise an ID that the store has issued
				if isKey && g.countPrefixes(part) == g.countPrefixes(altered[i]) {
					return false, true
				}
				carried = true
				break
			}
		}
	}
	return carried, false
}

// countPrefixes counts the random letters of the run's prefix in text, in the encodings that
// templates can produce.
func (g prefixGuard) countPrefixes(text string) (n int) {
	letters := strings.Trim(strings.TrimPrefix(g.scope.prefix, prefixStart), "_")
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

// renderParts fills in a request, and returns its parts in the order in which they usually select
// data: the path, the query, the body or the arguments, and the headers. ok is false if a template
// has failed.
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
		parts, ok = append(parts, part), ok && err == nil
	}
	path, query, _ := strings.Cut(parts[0], "?")
	return append([]string{path, query}, parts[1:]...), ok
}
