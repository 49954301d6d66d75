package paging

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net/url"
	"strconv"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// style is how a store points to its next page. In body and link, LIST is the list, and TOKEN the
// token. last is the body of the last page, and want the joined response.
type style struct {
	body, last, link, param, want string
	first                         Request
	next                          map[string]api.Path
}

var get = Request{Path: "/jobs?state=done"}

func styles() []style {
	const jobs, host = `{"jobs":LIST}`, "http://other.invalid"
	return []style{
		{body: `{"jobs":LIST,"next_page_token":"TOKEN"}`, last: `{"jobs":LIST,"next_page_token":""}`,
			param: "page_token", first: get, want: jobs},
		{body: `{"jobs":LIST,"nextPageToken":"TOKEN"}`, last: jobs, param: "pageToken", want: jobs},
		{body: `{"jobs":LIST,"next_token":"TOKEN"}`, last: jobs, param: "next_token", want: jobs,
			first: Request{Path: "/search", Body: `{"state":"done"}`}},
		{body: `{"jobs":LIST,"next_cursor":"TOKEN"}`, last: jobs, param: "cursor", want: jobs,
			first: Request{Path: "/search", Body: "state=done", IsForm: true}},
		{body: `{"data":{"jobs":LIST,"page":{"hasNextPage":true,"endCursor":"TOKEN"}}}`,
			last:  `{"data":{"jobs":LIST,"page":{"hasNextPage":false,"endCursor":"TOKEN"}}}`,
			param: "after", first: get, want: `{"data":{"jobs":LIST,"page":{}}}`},
		{body: `{"jobs":LIST,"next":"TOKEN"}`, last: `{"jobs":LIST,"prev":"TOKEN"}`, param: "cursor",
			first: get, want: jobs},
		{body: `{"jobs":LIST,"next":"` + host + `/proxy/jobs?state=done&p=TOKEN"}`, last: jobs,
			param: "p", first: get, want: jobs},
		{body: `{"jobs":LIST,"links":[{"rel":"next","href":"?state=done&p=TOKEN"}]}`, last: jobs,
			param: "p", first: get, want: jobs},
		{body: "LIST", last: "LIST", param: "p", first: get, want: "LIST",
			link: `</jobs>; rel="first", <` + host + `/jobs?state=done&p=TOKEN>; rel="next"`},
		{body: `{"jobs":LIST,"on":"TOKEN"}`, last: jobs, param: "from", first: get, want: jobs,
			next: map[string]api.Path{"from": "on"}},
	}
}

// serve returns a store with a list of numbers. Its tokens are new each time, and it ignores
// parameters that it does not know.
func (s style) serve(t *testing.T, list []string, rng *rand.Rand) func(Request) (Page, error) {
	size := 1 + rng.IntN(4)
	return func(r Request) (Page, error) {
		path, query, _ := strings.Cut(r.Path, "?")
		if !strings.HasPrefix(s.first.Path, path) ||
			strings.Contains(fmt.Sprint(s.first), "done") != strings.Contains(fmt.Sprint(r), "done") {
			t.Errorf("%+v is not a request for the list of %+v", r, s.first)
		}
		values, _ := url.ParseQuery(query + "&" + r.Body)
		token := values.Get(s.param)
		if fields, ok := api.Decode([]byte(r.Body)).(map[string]any); ok {
			token, _ = fields[s.param].(string)
		}
		var from int
		_, _ = fmt.Sscanf(token, "t%d-", &from) // the first page has no token
		to, body, link := min(from+size, len(list)), s.body, s.link
		if to == len(list) {
			body, link = s.last, ""
		}
		fill := strings.NewReplacer("LIST", "["+strings.Join(list[from:to], ",")+"]",
			"TOKEN", fmt.Sprintf("t%d-%d", to, rng.Int())).Replace
		return Page{[]byte(fill(body)), map[string]string{"link": fill(link)}}, nil
	}
}

func TestEveryStyleGivesTheWholeListWithoutTokens(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	for _, s := range styles() {
		for range 20 {
			list := make([]string, 5+rng.IntN(20))
			for i := range list {
				list[i] = strconv.Itoa(i)
			}
			r := Reader{First: s.first, Next: s.next, MaxPages: 100, Fetch: s.serve(t, list, rng)}
			first, _ := r.Fetch(s.first)
			want := strings.Replace(s.want, "LIST", "["+strings.Join(list, ",")+"]", 1)
			if got := r.Read(first); string(got.Body) != want || got.Unread != "" {
				t.Fatalf("%s: got %s (%s), want %s", first.Body, got.Body, got.Unread, want)
			}
		}
	}
}

func TestWhereAListEnds(t *testing.T) {
	const a, b = `{"l":[1],"next_cursor":"a"}`, `{"l":[2],"next_cursor":"b"}`
	for _, c := range []struct {
		name   string
		next   map[string]api.Path
		pages  []string // the last is repeated
		want   string
		unread api.Reason
	}{
		{"the token is ignored", nil, []string{a}, `{"l":[1]}`, api.NextPageUnknown},
		{"the token is refused", nil, []string{a, "refuse"}, `{"l":[1]}`, api.NextPageUnknown},
		{"a page fails", nil, []string{a, b, "fail"}, `{"l":[1,2]}`, api.PageFailed},
		{"the pages loop", nil, []string{a, b, a}, `{"l":[1,2]}`, api.PagesRepeat},
		{"there are too many", nil, []string{a, b, `{"l":[3],"next_cursor":"c"}`}, `{"l":[1,2,3]}`,
			api.TooManyPages},
		{"there is no token", nil, []string{`{"l":[1],"has_more":true}`}, `{"l":[1]}`,
			api.NextPageUnknown},
		{"a feed keeps its cursor", nil, []string{a, `{"l":[],"next_cursor":"a"}`}, `{"l":[1]}`, ""},
		{"an empty page is not the last", nil, []string{a, `{"l":[],"next_cursor":"b"}`, `{"l":[3]}`},
			`{"l":[1,3]}`, ""},
		{"equal pages", nil, []string{a, `{"l":[1]}`}, `{"l":[1,1]}`, ""},
		{"pages of a map", nil, []string{`{"m":{"a":1},"next_cursor":"a"}`, `{"m":{"b":2}}`},
			`{"m":{"a":1,"b":2}}`, ""},
		{"a counter is state", nil, []string{`{"l":[1],"next_token":7}`}, `{"l":[1],"next_token":7}`, ""},
		{"so is one that looks like a filter", nil,
			[]string{`{"l":[1],"next_id":7}`, `{"l":[],"next_id":7}`}, `{"l":[1],"next_id":7}`, ""},
		{"the file says that there are no pages", map[string]api.Path{}, []string{a, b}, a, ""},
		{"the last ID is the token", map[string]api.Path{"after": "l.id"},
			[]string{`{"l":[{"id":1}]}`, `{"l":[{"id":2}]}`, `{"l":[]}`}, `{"l":[{"id":1},{"id":2}]}`, ""},
	} {
		sent := 0
		r := Reader{First: get, Next: c.next, MaxPages: 3, Fetch: func(Request) (Page, error) {
			sent++
			body := c.pages[min(sent, len(c.pages)-1)]
			return Page{Body: []byte(body)},
				map[string]error{"refuse": ErrRefused, "fail": errors.New("status 503")}[body]
		}}
		got := r.Read(Page{Body: []byte(c.pages[0])})
		if string(got.Body) != c.want || got.Unread != c.unread {
			t.Errorf("%s: got %s (%s), want %s (%s)", c.name, got.Body, got.Unread, c.want, c.unread)
		}
	}
}

func TestALinkToAnotherPathIsNotFollowed(t *testing.T) {
	for _, link := range []string{"/admin/stop", "//other.invalid/stop", "/jobs/../stop", "x:@y"} {
		r := Reader{First: get, MaxPages: 3, Fetch: func(r Request) (Page, error) {
			t.Errorf("%s: sent %+v", link, r)
			return Page{}, ErrRefused
		}}
		got := r.Read(Page{[]byte("[1]"), map[string]string{"link": "<" + link + ">; rel=next"}})
		if got.Unread != api.NextPageUnknown {
			t.Errorf("%s: got %q", link, got.Unread)
		}
	}
}
