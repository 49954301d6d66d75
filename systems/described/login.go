package described

import (
	"context"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/internal/text/secret"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// shownBody returns what messages may quote of the body.
func (resp response) shownBody() string {
	if resp.isLogin {
		return outline(resp.Body)
	}
	return resp.Body
}

// shownError returns what messages may quote of the error of a template that has read the body.
func (resp response) shownError(err error) error {
	if !resp.isLogin {
		return err
	}
	values := slices.Concat(slices.Collect(maps.Values(fieldsOf(resp.Body)))...)
	return secret.Error(err, secret.NewFilter(values...).Text)
}

// outline returns the text that stands for the body of a login. It has the names of the fields,
// which a user needs for "keep", and no values.
func outline(body string) string {
	switch names := slices.Sorted(maps.Keys(fieldsOf(body))); {
	case body == "":
		return ""
	case len(names) == 0:
		return config.Hidden
	default:
		return config.Hidden + " with the fields " + strings.Join(names, ", ")
	}
}

// withoutBody returns the text of a request with the [outline] of its body.
func withoutBody(request string, body tmpl.Text, data tmpl.RequestData) string {
	text, _ := body.Render(data) // after an error, the request is empty
	text = strings.TrimSpace(text)
	if start, found := strings.CutSuffix(request, text); found {
		return start + outline(text)
	}
	return request
}

// announceKept announces the secrets among the values that are kept from a response, and reports
// whether there are any.
func (c *requestConn) announceKept(ctx context.Context, resp classifiedResponse) (found bool) {
	for name, value := range resp.kept {
		if c.spec.KeepsSecret(resp.request, name, value) {
			secret.Announce(ctx, value)
			found = true
		}
	}
	return found
}

// announceTokens announces the credentials in the response to a login, whether or not the file
// keeps them: a node may log them, or quote them in another response.
func announceTokens(ctx context.Context, body string) {
	fields := fieldsOf(body)
	if form, err := url.ParseQuery(body); err == nil && len(fields) == 0 {
		fields = form
	}
	for _, path := range slices.Sorted(maps.Keys(fields)) {
		for _, value := range fields[path] {
			if secret.IsIssued(path, value) {
				secret.Announce(ctx, value)
			}
		}
	}
}

// fieldsOf returns the fields of a JSON document by their paths, each with its strings. The
// elements of a list share a path.
func fieldsOf(body string) map[string][]string {
	fields := map[string][]string{}
	var add func(path string, v any)
	add = func(path string, v any) {
		switch v := v.(type) {
		case map[string]any:
			for name, field := range v {
				add(strings.TrimPrefix(path+"."+name, "."), field)
			}
		case []any:
			for _, element := range v {
				add(path, element)
			}
		default:
			text, _ := v.(string)
			fields[path] = append(fields[path], text)
		}
	}
	if document := tmpl.DecodeJSON([]byte(body)); document != nil {
		add("", document)
	}
	return fields
}
