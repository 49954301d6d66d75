package paging

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// These match the [letters] of the name of a field or a header.
var (
	certainToken = regexp.MustCompile(`^x?(nextpage(token|cursor|link|ur[il])?|next(cursor|marker)|` +
		`endcursor|(next|ms)?continuationtoken|mscontinuation)$`)
	possibleToken = regexp.MustCompile(`^(cursor|continue|continuation|after|marker|pagetoken|` +
		`(x|odata)?next(token|link|ur[il]|offset|start|(start)?(key|id))?)$`)
	morePages = regexp.MustCompile(`^((has)?more|hasnext(page)?|(is)?truncated)$`)
	// position matches what only a later page has, and may differ between correct nodes.
	position = regexp.MustCompile(`^prev|^before$|(token|cursor|marker)$`)

	notLetter = regexp.MustCompile(`[^a-z]`)
	// nextLink matches the target of the relation "next" in a Link header.
	nextLink = regexp.MustCompile(`(?i)<([^>]*)>[^<]*;\s*rel\s*=\s*("([^"]* )?next( [^"]*)?"|next\b)`)
)

// letters returns the letters of a name, in lower case.
func letters(name string) string { return notLetter.ReplaceAllString(strings.ToLower(name), "") }

// MayBeToken reports whether a field or a header with this name may point to the next page.
func MayBeToken(name string) bool {
	return certainToken.MatchString(letters(name)) || possibleToken.MatchString(letters(name))
}

// page is a parsed [Page].
type page struct {
	Page
	doc    any
	lists  map[api.Path][]any // the lists that are in no other list
	tokens []token            // the likeliest first
	more   answer             // what a field such as has_more says
	flags  []api.Path         // such fields
	// fields has a function for each field outside lists, which removes it from doc.
	fields map[api.Path]func()
}

type answer int

const (
	unsaid answer = iota
	yes
	no
)

// token is a value that may point to the next page.
type token struct {
	path      api.Path // or header:NAME
	name      string
	value     string // "" on the last page
	isNumber  bool   // in JSON
	isCertain bool   // it cannot be ordinary state
}

// parse finds the lists and the tokens of a page.
func (r Reader) parse(from Page) *page {
	p := &page{Page: from, doc: api.Decode(from.Body), lists: map[api.Path][]any{},
		fields: map[api.Path]func(){}}
	p.addFields("", p.doc)
	if m := nextLink.FindStringSubmatch(from.Headers["link"]); m != nil && len(p.lists) > 0 {
		p.tokens = slices.Insert(p.tokens, 0, token{path: "header:link", value: m[1], isCertain: true})
	}
	for _, name := range collect.SortedKeys(from.Headers) {
		p.addToken(api.HeaderPath(name), name, from.Headers[name])
	}
	for _, path := range r.Next {
		p.addNamedToken(path)
	}
	if len(p.lists) == 0 {
		p.tokens = slices.DeleteFunc(p.tokens, func(t token) bool { return !t.isCertain })
		p.more = unsaid
	}
	for i, t := range p.tokens {
		p.tokens[i].isCertain = t.isCertain || isOfSameList(r.First, t.value)
	}
	doubt := map[bool]int{false: 1}
	slices.SortStableFunc(p.tokens,
		func(a, b token) int { return doubt[a.isCertain] - doubt[b.isCertain] })
	return p
}

// addFields adds the lists and the tokens in the value at a path. The path is "" at the top.
func (p *page) addFields(path api.Path, value any) {
	if list, isList := value.([]any); isList {
		p.lists[path] = list
	}
	object, _ := value.(map[string]any)
	for _, name := range collect.SortedKeys(object) {
		child, member := path.Child(name), object[name]
		p.fields[child] = func() { delete(object, name) }
		if flag, isFlag := member.(bool); isFlag && morePages.MatchString(letters(name)) {
			p.more, p.flags = map[bool]answer{true: yes, false: no}[flag], append(p.flags, child)
		} else if href := nextHref(name, member); href != nil {
			p.addToken(child, "next", href)
		} else {
			p.addToken(child, name, member)
			p.addFields(child, member)
		}
	}
}

// nextHref returns the URL in a field such as "next": {"href": URL} or "links": [{"rel": "next",
// "href": URL}], or nil.
func nextHref(name string, value any) any {
	if link, isObject := value.(map[string]any); isObject && name == "next" {
		return link["href"]
	}
	links, _ := value.([]any)
	for _, element := range links {
		if link, _ := element.(map[string]any); letters(name) == "links" && link["rel"] == "next" {
			return link["href"]
		}
	}
	return nil
}

// addToken adds a field or a header if it may be a token.
func (p *page) addToken(path api.Path, name string, value any) {
	t := token{path: path, name: name}
	if t.set(value) && MayBeToken(name) {
		t.isCertain = certainToken.MatchString(letters(name))
		p.tokens = append(p.tokens, t)
	}
}

// addNamedToken adds the token that a system file names. Of the values in a list it takes the last.
func (p *page) addNamedToken(path api.Path) {
	t := token{path: path, isCertain: true}
	if name, isHeader := path.Header(); isHeader {
		t.value = p.Headers[name]
	} else if values := api.Select(p.Body, path); len(values) > 0 {
		t.set(values[len(values)-1])
	}
	p.tokens = slices.Insert(p.tokens, 0, t)
}

// set gives t a value, and reports whether that is a text, a number or null.
func (t *token) set(value any) bool {
	switch v := value.(type) {
	case string:
		t.value = v
	case json.Number:
		t.value, t.isNumber = string(v), true
	default:
		return value == nil
	}
	if t.value == "0" || t.value == "-1" {
		t.value = ""
	}
	return true
}

// value returns what p has in the place of a token of another page, or "".
func (p *page) value(like token) string {
	if i := slices.IndexFunc(p.tokens, func(t token) bool { return t.path == like.path }); i >= 0 {
		return p.tokens[i].value
	}
	return ""
}

// isLast reports whether nothing suggests a further page.
func (p *page) isLast() bool {
	hasToken := slices.ContainsFunc(p.tokens, func(t token) bool { return t.value != "" })
	return p.more == no || p.more == unsaid && !hasToken
}

func (p *page) hasCertainToken() bool {
	return slices.ContainsFunc(p.tokens, func(t token) bool { return t.isCertain })
}

// isEmpty reports whether p has lists, and none has an element.
func (p *page) isEmpty() bool {
	for _, list := range p.lists {
		if len(list) > 0 {
			return false
		}
	}
	return len(p.lists) > 0
}

// join returns the document with all pages. It changes their documents.
func join(pages []*page) (doc any) {
	for _, p := range pages {
		paging := p.flags
		for _, t := range p.tokens {
			changes := slices.ContainsFunc(pages[:min(len(pages), 2)],
				func(other *page) bool { return other.value(t) != t.value })
			if t.isCertain || changes {
				paging = append(paging, t.path)
			}
		}
		for _, path := range paging {
			if remove := p.fields[path]; remove != nil {
				remove()
			}
		}
		doc = add(doc, p.doc)
	}
	return doc
}

// add returns a value of the earlier pages with what a later page has in its place.
func add(earlier, later any) any {
	switch v := earlier.(type) {
	case nil:
		return later
	case []any:
		elements, _ := later.([]any)
		return append(v, elements...)
	case map[string]any:
		members, _ := later.(map[string]any)
		for name, member := range members {
			if _, isList := member.([]any); isList || !position.MatchString(letters(name)) {
				v[name] = add(v[name], member)
			}
		}
	}
	return earlier
}
