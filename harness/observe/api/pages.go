package api

import (
	"cmp"
	"context"
)

// The reasons why a list has unread pages; see [Response.Unread].
const (
	NextPageUnknown Reason = "its list has further pages, and no way to ask for them is known"
	PageFailed      Reason = "a later page of its list failed, or took too long"
	PagesRepeat     Reason = "the pages of its list repeat"
	TooManyPages    Reason = "its list has too many pages"
)

// IsAboutPages reports whether r says why a list has unread pages.
func (r Reason) IsAboutPages() bool {
	return r == NextPageUnknown || r == PageFailed || r == PagesRepeat || r == TooManyPages
}

type allPagesKey struct{}

// WithAllPages returns a context in which a [Sender] reads a list to its last page. Otherwise a
// read is one request, since it only shows that the node serves.
func WithAllPages(ctx context.Context) context.Context {
	return context.WithValue(ctx, allPagesKey{}, true)
}

// WantsAllPages reports whether ctx comes from [WithAllPages].
func WantsAllPages(ctx context.Context) bool { return ctx.Value(allPagesKey{}) != nil }

// documents returns the decoded bodies of two responses, without what one may have on its unread
// pages.
func documents(a, b Response) (x, y any) {
	x, y = Decode(a.Body), Decode(b.Body)
	if a.Unread != "" {
		y = cutTo(y, x)
	}
	if b.Unread != "" {
		x = cutTo(x, y)
	}
	return x, y
}

// cutTo returns doc without the elements and the fields that go beyond part. It changes doc.
func cutTo(doc, part any) any {
	switch v := doc.(type) {
	case []any:
		list, _ := part.([]any)
		return v[:min(len(v), len(list))]
	case map[string]any:
		fields, _ := part.(map[string]any)
		for name, member := range v {
			if other, ok := fields[name]; ok {
				v[name] = cutTo(member, other)
			} else {
				delete(v, name)
			}
		}
	}
	return doc
}

// UnreadPages returns the reason why some response has unread pages, or "".
func (r *Reading) UnreadPages() (why Reason) {
	for _, reply := range r.Responses() {
		why = cmp.Or(why, reply.Unread)
	}
	return why
}
