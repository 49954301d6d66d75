// Package paging reads a list to its last page, and joins the pages to one response.
//
// A page points to the next one by a Link header (RFC 8288), or by a token or a URL in a field or a
// header. Unless a system file names the token, its name suggests it. A name such as "next" may
// also belong to ordinary state, so that field is a token only if it leads to another page.
package paging

import (
	"encoding/json"
	"errors"
	"reflect"
	"slices"

	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// Request is a request as it is sent. Only HTTP has a Path, which includes the query.
type Request struct {
	Path, Body string
	IsForm     bool // Body is URL-encoded
}

// Page is a successful response. The names of its headers are in lower case.
type Page struct {
	Body    []byte
	Headers map[string]string
}

// ErrRefused means that the store has not accepted a request for a page.
var ErrRefused = errors.New("the request was refused")

// maxBytes bounds the pages of a list together.
const maxBytes = 64 << 20

// Reader reads one list.
type Reader struct {
	// First is the request for the first page.
	First Request
	// Next has, by the parameter that takes it, the path of the token, or header:NAME. If it is nil,
	// both are guessed. If it is empty, the response has no pages.
	Next map[string]api.Path
	// MaxPages bounds the pages that are read.
	MaxPages int
	// Fetch sends a request to the node that has sent the first page. It may return [ErrRefused].
	Fetch func(Request) (Page, error)
}

// List is the result of reading a list.
type List struct {
	// Body has the elements of all pages, and the other fields of the first. It has no tokens, since
	// those of correct nodes may differ.
	Body []byte
	// HasPages is false if Body is the response as it came.
	HasPages bool
	// Unread says why there are further pages, or is "".
	Unread api.Reason
}

// Read returns the list that begins with a page.
func (r Reader) Read(first Page) List {
	if r.Next != nil && len(r.Next) == 0 {
		return List{Body: first.Body}
	}
	pages, unread := r.readAll(r.parse(first))
	if len(pages) == 1 && unread == "" && !pages[0].hasCertainToken() {
		return List{Body: first.Body}
	}
	body, _ := json.Marshal(join(pages)) // it was decoded from JSON
	return List{Body: body, HasPages: true, Unread: unread}
}

// readAll returns the pages from the first on, and the reason if they are not all.
func (r Reader) readAll(first *page) (pages []*page, unread api.Reason) {
	pages = []*page{first}
	if first.isLast() {
		return pages, ""
	}
	if r.MaxPages <= 1 {
		return pages, api.TooManyPages
	}
	way, p, unread := r.findWay(first)
	seen, size := map[string]bool{first.value(way.token): true}, len(first.Body)
	for p != nil {
		value := p.value(way.token)
		switch {
		case seen[value] && p.isEmpty(): // a feed keeps its cursor at the end
			return append(pages, p), ""
		case seen[value] && p.more != no:
			return pages, api.PagesRepeat
		}
		pages, seen[value], size = append(pages, p), true, size+len(p.Body)
		next, ok := way.request(r.First, value)
		switch {
		case p.more == no, value == "" && p.more != yes:
			return pages, ""
		case !ok:
			return pages, api.NextPageUnknown
		case len(pages) >= r.MaxPages, size > maxBytes:
			return pages, api.TooManyPages
		}
		fetched, err := r.Fetch(next)
		if err != nil {
			return pages, api.PageFailed
		}
		p = r.parse(fetched)
	}
	return pages, unread
}

// findWay tries the ways to the second page. If there is no such page, and yet the list goes on, it
// returns the reason. A store ignores or refuses a parameter that it does not know.
func (r Reader) findWay(first *page) (found way, second *page, unread api.Reason) {
	for _, w := range r.waysFrom(first) {
		request, ok := w.request(r.First, first.value(w.token))
		if !ok {
			continue
		}
		fetched, err := r.Fetch(request)
		if errors.Is(err, ErrRefused) {
			continue
		} else if err != nil {
			return w, nil, api.PageFailed
		}
		p := r.parse(fetched)
		hasNewToken := p.value(w.token) != first.value(w.token)
		hasOtherElements := !reflect.DeepEqual(p.lists, first.lists)
		switch {
		case hasNewToken && hasOtherElements, w.isCertain && (p.isEmpty() || p.more == no):
			return w, p, ""
		case hasNewToken && second == nil: // two pages may be equal, or each token may be new
			found, second = w, p
		}
	}
	goesOn := first.more == yes ||
		slices.ContainsFunc(first.tokens, func(t token) bool { return t.isCertain && t.value != "" })
	if second == nil && goesOn {
		unread = api.NextPageUnknown
	}
	return found, second, unread
}
