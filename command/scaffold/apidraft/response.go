package apidraft

import (
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/observe/api/paging"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// pages says how a read gets to the next page of its list.
type pages struct {
	// tokenFields has the names of the inputs that take a token. Only the store can make one.
	tokenFields []string
	// next is the value of the key "next_page", or nil.
	next map[string]api.Path
}

// placedField is a field with the names that lead to it.
type placedField struct {
	field
	names []string
}

// withNested returns fields and the fields of those that are objects, two levels down.
func (b *budget) withNested(fields []field) (all []placedField) {
	const maxNames = 3
	for _, f := range fields {
		all = append(all, placedField{f, []string{f.name}})
	}
	for i := 0; i < len(all) && len(all) < maxParts; i++ {
		if outer := all[i]; len(outer.names) < maxNames && outer.flat(b).kind == object {
			for _, f := range b.fieldsOf(outer.shape) {
				all = append(all, placedField{f, append(slices.Clip(outer.names), f.name)})
			}
		}
	}
	return all
}

// findPages looks for a token in the response to a read, and for the input that takes it.
func (r *Request) findPages() (found pages) {
	if !r.IsRead {
		return found
	}
	tokens, hasList := r.tokensInResponse()
	inputs := slices.DeleteFunc(slices.Clone(r.inputs), func(f field) bool { return f.in != inQuery })
	for _, f := range r.inputs {
		if f.in == inJSON {
			inputs = append(inputs, r.budget.fieldsOf(f.shape)...)
		}
	}
	for _, input := range r.budget.withNested(inputs) {
		takesToken := input.flat(r.budget).kind <= text && endsWithWord(input.name, "token cursor") &&
			(paging.MayBeToken(input.name) || hasWord(input.name, "page pagination"))
		i := slices.IndexFunc(tokens, func(t tokenPlace) bool {
			bare := slices.DeleteFunc(wordsOf(t.name), func(w string) bool { return hasWord(w, "next x") })
			return takesToken || slices.Equal(wordsOf(input.name), bare) || input.name == "after"
		})
		if i >= 0 && hasList && found.next == nil && !input.required {
			found.next = map[string]api.Path{strings.Join(input.names, "."): tokens[i].path}
			takesToken = takesToken || input.kind <= text // a number may be chosen freely
		}
		if takesToken {
			found.tokenFields = append(found.tokenFields, input.name)
		}
	}
	return found
}

// tokenPlace is a field or a header that may have the token of the next page.
type tokenPlace struct {
	name string
	path api.Path
}

// tokensInResponse returns the places of a response that may have a token, those with the word
// "next" first, and whether it has a list.
func (r *Request) tokensInResponse() (all []tokenPlace, hasList bool) {
	add := func(name string, path api.Path) {
		switch {
		case !paging.MayBeToken(name):
		case hasWord(name, "next"):
			all = slices.Insert(all, 0, tokenPlace{name, path})
		default:
			all = append(all, tokenPlace{name, path})
		}
	}
	if r.response == nil {
		return nil, false
	}
	hasList = r.response.flat(r.budget).kind == list
	for _, name := range r.headers {
		add(name, api.HeaderPath(name))
	}
	for _, f := range r.budget.withNested(r.budget.fieldsOf(r.response)) {
		var path api.Path
		for _, name := range f.names {
			path = path.Child(name)
		}
		hasList = hasList || f.flat(r.budget).kind == list
		if f.kind.mayBeID() {
			add(f.name, path)
		}
	}
	return all, hasList
}

// statelessWords mark a header that describes one exchange or one node, or that may be a secret.
const statelessWords = "content transfer connection accept allow vary access link location " +
	"date age expires cache pragma retry rate ratelimit remaining reset request correlation trace " +
	"traceparent span time timing duration runtime server served via node host instance leader term " +
	"index cookie token cursor auth authorization authenticate secret key session csrf nonce"

// responseKeys returns the keys that say what belongs to the response to a read.
// An ETag does anyway.
func (r *Request) responseKeys() (keys []string) {
	if r.pages.next != nil {
		keys = append(keys, "next_page: "+flow(r.pages.next))
	}
	var state []string
	for _, name := range r.headers {
		isStateless := hasWord(name, statelessWords) || paging.MayBeToken(name)
		if !isStateless && headerName.MatchString(name) && !strings.EqualFold(name, "etag") {
			state = collect.AppendUnique(state, name)
		}
	}
	if state != nil {
		keys = append(keys, "response_headers: "+flow(state))
	}
	return keys
}
