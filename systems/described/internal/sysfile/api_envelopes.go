package sysfile

import (
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// serverTrouble matches the errors of JSON-RPC and GraphQL that would otherwise have a status 5xx.
var serverTrouble = regexp.MustCompile(`(?i)"code":\s*-32603\b|"(timeout|unavailable)"|timed out|` +
	`deadline[ _]exceeded|service[ _]unavailable|internal (server )?error`)

// envelope has the members of a response of JSON-RPC 2.0 or GraphQL.
type envelope struct {
	JSONRPC string          `json:"jsonrpc"`
	Error   json.RawMessage `json:"error"`
	Errors  json.RawMessage `json:"errors"`
	Data    json.RawMessage `json:"data"`
}

// meaningOfEnvelopes returns the meaning of a response with status 2xx, which may be a batch.
func meaningOfEnvelopes(r *OpSpec, resp tmpl.ResponseData) Meaning {
	body := resp.Body
	if !strings.Contains(body, `"error`) {
		return MeansOK
	}
	var batch []envelope
	if json.Unmarshal([]byte(body), &batch) != nil &&
		json.Unmarshal([]byte("["+body+"]"), &batch) != nil {
		return MeansOK
	}
	path, _ := r.Path.Render(resp.RequestData) // both were rendered before
	sent, _ := r.Body.Render(resp.RequestData)
	meaning := MeansRefused
	for _, e := range batch {
		text, hasResult := e.failure(path + " " + sent)
		if api.IsAboutCluster(text) || serverTrouble.MatchString(text) {
			return MeansUnknown
		}
		if hasResult {
			meaning = MeansOK
		}
	}
	return meaning
}

// graphQLRequest matches a request of GraphQL. Other APIs may have a list of errors as their data.
var graphQLRequest = regexp.MustCompile(`(?i)graphql|[?&]query=|"query"\s*:`)

// failure returns the errors in e, if any, and whether some part of the request has succeeded.
func (e envelope) failure(request string) (text string, hasResult bool) {
	if e.JSONRPC != "" && !isNull(e.Error) {
		return string(e.Error), false
	}
	var errs []struct{ Message *string }
	if json.Unmarshal(e.Errors, &errs) != nil || len(errs) == 0 || errs[0].Message == nil ||
		!graphQLRequest.MatchString(request) {
		return "", true
	}
	var fields map[string]json.RawMessage
	if !isNull(e.Data) && json.Unmarshal(e.Data, &fields) != nil {
		return "", true
	}
	return string(e.Errors), slices.ContainsFunc(slices.Collect(maps.Values(fields)),
		func(field json.RawMessage) bool { return !isNull(field) })
}

func isNull(value json.RawMessage) bool { return value == nil || string(value) == "null" }
