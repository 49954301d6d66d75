package sysfile

import (
	"encoding/json"
	"slices"

	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// MayHavePages reports whether r has a place for the token of a page.
func (r *APIRequest) MayHavePages() bool {
	return !slices.ContainsFunc(r.protocols(), func(p Protocol) bool { return p != HTTP && p != GRPC })
}

// HasOptionalArgument reports whether r could also be sent without one of args.
func (r *APIRequest) HasOptionalArgument(args map[string]json.RawMessage) bool {
	return slices.ContainsFunc(r.params(nil),
		func(p api.Param) bool { return p.Optional && args[p.Name] != nil })
}

// validateResponseKeys checks the keys that say what belongs to the response to a read.
func (r *APIRequest) validateResponseKeys(errs *Errors, isRead bool) {
	next, headers := r.From.At("next_page"), r.From.At("response_headers")
	for _, key := range []string{"next_page", "response_headers"} {
		errs.AddIf(!isRead && r.From.Has(key), r.From.At(key), "this key applies only to reads")
	}
	errs.AddIf(len(r.NextPage) > 1, next,
		"want one parameter with the path of its token, such as {after: meta.next}")
	errs.AddIf(r.NextPage != nil && !r.MayHavePages(), next,
		"the pages of RESP and SQL cannot be followed; remove this key")
	for _, path := range r.NextPage {
		_, status := path.CutStatus()
		errs.AddIf(!path.IsValid() || status != "" || path == ".", next, wantPath, path)
	}
	for _, name := range r.ResponseHeaders {
		errs.AddIf(invalidHeaderName(name), headers, "%q: want a header such as X-Total-Count", name)
	}
}
