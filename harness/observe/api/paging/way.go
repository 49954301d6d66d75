package paging

import (
	"encoding/json"
	"net/url"
	"regexp"
	"strings"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// way is a way to ask for the next page: by the URL in a token, or with the token as a parameter.
type way struct {
	token
	param  string // "" for a URL. In JSON, dots separate the names of nested fields
	inBody bool
}

var nextPrefix = regexp.MustCompile(`(?i)^(x-)?next[_-]?`)

// waysFrom returns the ways that may lead from the first page to the second, the likeliest first.
func (r Reader) waysFrom(first *page) (all []way) {
	for _, t := range first.tokens {
		var params []string
		for param, path := range r.Next {
			if path == t.path {
				params = append(params, param)
			}
		}
		if r.Next == nil {
			params = paramsFor(t.name)
		}
		switch {
		case t.value == "":
		case t.path == "header:link", isOfSameList(r.First, t.value):
			all = append(all, way{token: t})
		default:
			for _, param := range params {
				all = append(all, way{t, param, true}, way{t, param, false})
			}
		}
	}
	return all
}

// paramsFor returns the usual names of the parameter that takes a token with a name.
func paramsFor(name string) (params []string) {
	bare := nextPrefix.ReplaceAllString(name, "")
	if bare != "" {
		params = append(params, strings.ReplaceAll(strings.ToLower(bare[:1])+bare[1:], "-", "_"))
	}
	for _, param := range []string{name, "cursor", "page_token", "after"} {
		params = collect.AppendUnique(params, param)
	}
	return params
}

// request returns the request for the page to which a token points. ok is false if first has no
// place for it.
func (w way) request(first Request, token string) (next Request, ok bool) {
	next = first
	switch {
	case token == "":
	case w.param == "":
		next.Path, ok = linkTarget(first.Path, token)
	case w.inBody && first.IsForm:
		next.Body, ok = withValue(first.Body, w.param, token), true
	case w.inBody:
		next.Body, ok = withField(first, w.param, token, w.isNumber)
	case first.Path != "":
		path, query, _ := strings.Cut(first.Path, "?")
		next.Path, ok = path+"?"+withValue(query, w.param, token), true
	}
	return next, ok
}

// withValue returns a query or a form in which a parameter has a value.
func withValue(query, param, value string) string {
	values, _ := url.ParseQuery(query) // it keeps the pairs that are valid
	values.Set(param, value)
	return values.Encode()
}

// withField returns the body of a request with the token in a field. ok is false unless the body is
// a JSON object, or an empty message.
func withField(r Request, field, token string, isNumber bool) (_ string, ok bool) {
	if r.Body == "" && r.Path == "" {
		r.Body = "{}"
	}
	doc, ok := api.Decode([]byte(r.Body)).(map[string]any)
	if !ok {
		return "", false
	}
	object, names := doc, strings.Split(field, ".")
	for _, name := range names[:len(names)-1] {
		if _, isObject := object[name].(map[string]any); !isObject {
			object[name] = map[string]any{}
		}
		object = object[name].(map[string]any)
	}
	object[names[len(names)-1]] = token
	if isNumber {
		object[names[len(names)-1]] = json.Number(token)
	}
	body, err := json.Marshal(doc)
	return string(body), err == nil
}

// linkTarget returns the path and the query for the URL of a page, which may be relative to first.
// It drops the host, so that no response can direct requests out of the cluster. It also keeps to
// the path of the list, before which a proxy may have put a prefix.
func linkTarget(first, link string) (_ string, ok bool) {
	base, err := url.Parse(first)
	if err != nil || first == "" {
		return "", false
	}
	u, err := base.Parse(link)
	if err != nil {
		return "", false
	}
	list := strings.TrimSuffix(base.Path, "/")
	switch {
	case u.Path == list, strings.HasPrefix(u.Path, list+"/"):
		return u.RequestURI(), true
	case list != "" && strings.HasSuffix(strings.TrimSuffix(u.Path, "/"), list):
		base.RawQuery = u.RawQuery
		return base.RequestURI(), true
	}
	return "", false
}

var looksLikeURL = regexp.MustCompile(`^(https?://[^?]*|/[^?]*)?\?.*=`)

// isOfSameList reports whether a token is the URL of a page of the list that first asks for.
func isOfSameList(first Request, token string) bool {
	_, ok := linkTarget(first.Path, token)
	return ok && looksLikeURL.MatchString(token)
}
