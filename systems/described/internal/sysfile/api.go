package sysfile

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
	"github.com/raftcheck/raftcheck/systems/described/internal/typedjq"
)

// APISpec is the section "api", which lists the store's own requests; see package [api].
type APISpec struct {
	From    yamldoc.Value
	Pools   map[string][]json.RawMessage `json:"pools"`
	Writes  map[string]*APIRequest       `json:"writes"`
	Reads   map[string]*APIRequest       `json:"reads"`
	Answers []Rule                       `json:"answers"` // applied after the rules of each request
	Settle  time.Duration                `json:"settle"`
	api.Rules
	// DraftedFrom has the paths of the descriptions that init has read. Only doctor uses them.
	DraftedFrom []string `json:"drafted_from"`
}

// APIRequest is a write or a read of the section "api". With a client program it has no protocol.
type APIRequest struct {
	OpSpec
	// JSON, Query and Form only declare their keys. Their values are read from From, in the order of
	// the file.
	JSON  json.RawMessage            `json:"json"`
	Query map[string]json.RawMessage `json:"query"`
	Form  map[string]json.RawMessage `json:"form"`
	Poll  *PollSpec                  `json:"poll"`
	// Capture maps a pool to the path in the response at which new IDs for that pool are found, or to
	// a header; see [api.Path.Header].
	Capture map[string]api.Path `json:"capture"`
	Weight  int                 `json:"weight"`
	Leader  *bool               `json:"leader"`
	// NextPage has, by the parameter that takes it, the path of the token of the next page. If it is
	// nil, the token is guessed.
	NextPage map[string]api.Path `json:"next_page"`
	// ResponseHeaders names the headers that are compared, besides the ETag.
	ResponseHeaders []string `json:"response_headers"`
	api.Rules
	// Unique, Increases and Always state promises; see [api.Promise].
	Unique    string `json:"unique"`
	Increases string `json:"increases"`
	Always    string `json:"always"`

	compiled  map[api.Promise]*typedjq.Program // the promises that are no paths
	variables []string                         // their variables
}

// PollSpec says how to get the result of a write that the store has accepted with status 202.
type PollSpec struct {
	Path  tmpl.Text      `json:"path"`  // over the first response; default: its Location
	Until tmpl.Predicate `json:"until"` // over a polled response; default: the task has ended
}

// MeansRefused means that the store has declined a request of the section "api" for a reason of its
// own, such as a missing object.
const MeansRefused Meaning = "refused"

// asRequest overrides [OpSpec.asRequest]. It returns nil if a client program sends r.
func (r *APIRequest) asRequest() *OpSpec {
	if len(r.protocols()) == 0 {
		return nil
	}
	return &r.OpSpec
}

// Request returns the named request, or nil, and whether it is a read.
func (a *APISpec) Request(name string) (_ *APIRequest, isRead bool) {
	return cmp.Or(a.Writes[name], a.Reads[name]), a.Reads[name] != nil
}

// RulesOf returns the parts of a response to r that may differ.
func (a *APISpec) RulesOf(r *APIRequest) api.Rules { return a.With(r.Rules) }

// requests returns the writes or the reads in the order of the file.
func (a *APISpec) requests(key string) (all []*APIRequest) {
	byName := a.Writes
	if key == "reads" {
		byName = a.Reads
	}
	entries, _ := a.From.At(key).Map() // a missing key has no entries
	for _, entry := range entries {
		all = append(all, cmp.Or(byName[entry.Key], &APIRequest{OpSpec: OpSpec{From: entry}}))
	}
	return all
}

// poolNames returns the sorted names of all pools of arguments: listed, captured and built in.
func (a *APISpec) poolNames() []string {
	names := append(slices.Collect(maps.Keys(a.Pools)), api.UniquePool)
	for _, r := range slices.Concat(a.requests("writes"), a.requests("reads")) {
		names = slices.AppendSeq(names, maps.Keys(r.Capture))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Description returns what a run needs to generate the requests, or nil if a is nil.
func (a *APISpec) Description() *api.Description {
	if a == nil {
		return nil
	}
	d := &api.Description{Pools: map[string][]json.RawMessage{}, Settle: a.Settle}
	for name := range a.Pools {
		for _, v := range a.From.At("pools").At(name).List() { // unlike a.Pools, it has null values
			raw, _ := v.MarshalJSON() // it never fails
			d.Pools[name] = append(d.Pools[name], raw)
		}
	}
	pools := a.poolNames()
	templates := func(key string) (all []api.Template) {
		for _, r := range a.requests(key) {
			all = append(all, api.Template{Name: r.From.Key, Params: r.params(pools), Rules: a.RulesOf(r),
				Captures: slices.Sorted(maps.Keys(r.Capture)), Weight: r.weight(), AnsweredBy: r.answeredBy(),
				Promises: r.Promises()})
		}
		return all
	}
	d.Writes, d.Reads = templates("writes"), templates("reads")
	return d
}

// maxWeight bounds the weight of a write.
const maxWeight = 100

// weight returns the weight of r. By default, a write that captures IDs is more frequent than the
// others, since it creates the objects that they need.
func (r *APIRequest) weight() int {
	if len(r.Capture) > 0 {
		return cmp.Or(r.Weight, 4)
	}
	return cmp.Or(r.Weight, 1)
}

var (
	validPoolName    = regexp.MustCompile(`^` + parameterName + `$`)
	validRequestName = regexp.MustCompile(`^[A-Za-z][\w.-]{0,59}$`)
)

func (s *Spec) validateAPI(errs *Errors) {
	a := s.API
	inProgram := s.Program != nil && s.Program.serves(api.Workload)
	errs.AddIf(a == nil && inProgram, s.From.At("program").At("workloads"),
		"the workload %s needs the section \"api\"", api.Workload)
	if a == nil {
		return
	}
	at, pools := a.From.At, a.poolNames()
	errs.AddIf(s.Program != nil && !inProgram, a.From,
		"add %s to program.workloads, since the client program sends these requests", api.Workload)
	errs.AddIf(len(a.Reads) == 0, at("reads"), "want at least one read, to compare the nodes")
	errs.AddIf(a.Settle < 0, at("settle"), "want a duration such as 5s")
	for _, name := range pools {
		errs.AddIf(!validPoolName.MatchString(name), at("pools").At(name),
			"%q: the name of a pool has only lower-case letters, digits and underscores", name)
	}
	errs.AddIf(at("pools").Has(api.UniquePool), at("pools").At(api.UniquePool),
		"this pool is built in; choose another name")
	refuseTemplates(errs, at("pools"), dataTemplate, "a pool has no templates; "+useBody)
	validateMeanings(errs, a.Answers, MeansRefused)
	for _, rule := range a.Answers {
		s.validateTemplates(errs, tmpl.ResponseData{}, rule.When.Text)
	}
	validatePaths(errs, a.From, a.Rules)
	for _, r := range slices.Concat(a.requests("writes"), a.requests("reads")) {
		s.validateAPIRequest(errs, r, pools)
		r.validateResponseKeys(errs, a.Reads[r.From.Key] == r)
	}
	for _, r := range a.requests("writes") {
		validateMethod(errs, &r.OpSpec)
		errs.AddIf(r.Leader != nil, r.From.At("leader"), "this key applies only to reads")
		errs.AddIf(at("reads").Has(r.From.Key), r.From, "a read has the same name")
	}
	for _, r := range a.requests("reads") {
		errs.AddIf(r.Poll != nil, r.From.At("poll"), "this key applies only to writes")
		usesUnique := slices.ContainsFunc(r.params(pools),
			func(p api.Param) bool { return p.Pool == api.UniquePool })
		errs.AddIf(usesUnique, r.From, "a read cannot use $%s, since it must be repeated", api.UniquePool)
	}
	canBegin := slices.ContainsFunc(a.requests("writes"), func(r *APIRequest) bool {
		return !slices.ContainsFunc(r.params(pools), a.needsCapturedID)
	})
	errs.AddIf(!canBegin, at("writes"), "want at least one write that needs no captured ID")
}

func (a *APISpec) needsCapturedID(p api.Param) bool {
	return !p.Optional && p.Pool != api.UniquePool && len(a.Pools[p.Pool]) == 0
}

func (s *Spec) validateAPIRequest(errs *Errors, r *APIRequest, pools []string) {
	at, selected := r.From.At, r.protocols()
	errs.AddIf(!validRequestName.MatchString(r.From.Key), r.From, "want a name like create-queue")
	errs.AddIf(s.Program == nil && len(selected) == 0, r.From, needsProtocol)
	errs.AddIf(s.Program != nil && len(selected) > 0, r.From,
		"the client program sends this request; put its arguments under \"json\"")
	hasPayload := r.From.Has("body") || r.From.Has("resp") || r.From.Has("sql")
	errs.AddIf(r.From.Has("json") && hasPayload, at("json"),
		"this key cannot be combined with \"body\", \"resp\" or \"sql\"")
	errs.AddIf(r.From.Has("form") && (hasPayload || r.From.Has("json")), at("form"),
		"this key cannot be combined with \"json\", \"body\", \"resp\" or \"sql\"")
	for _, key := range []string{"query", "form", "poll"} {
		errs.AddIf(r.From.Has(key) && !r.From.Has("path"), at(key),
			"this key is for the %s of an HTTP request; add \"path\", or remove it", key)
	}
	if r.Poll != nil {
		s.validateTemplates(errs, tmpl.ResponseData{}, r.Poll.Path, r.Poll.Until.Text)
	}
	errs.AddIf(r.From.Has("value"), at("value"), "the whole response is compared; remove this key")
	errs.AddIf(r.Weight < 0 || r.Weight > maxWeight, at("weight"), "want 1 to %d", maxWeight)
	for pool, path := range r.Capture {
		if name, isHeader := path.Header(); isHeader {
			errs.AddIf(invalidHeaderName(name) || !r.From.Has("path"), at("capture").At(pool),
				"%q: want a header of an HTTP response, such as header:location", path)
			continue
		}
		_, status := path.CutStatus()
		errs.AddIf(!path.IsValid() || status != "", at("capture").At(pool), wantPath, path)
	}
	for _, p := range r.params(pools) {
		if p.Pool == "" {
			*errs = append(*errs, r.From.Unknown("there is no pool for $"+p.Name+" (write $$ for a "+
				"dollar sign)", p.Name, pools))
		}
	}
	for _, key := range []string{"json", "query", "form"} {
		refuseTemplates(errs, at(key), anyTemplate, fmt.Sprintf("%q has no templates; %s, or put text "+
			"with braces into a pool", key, useBody))
	}
	validatePaths(errs, r.From, r.Rules)
	r.compilePromises(errs, pools)
	validateMeanings(errs, r.Answers, MeansRefused)
	s.validateRequestTemplates(errs, &r.OpSpec)
}

const useBody = `use "path" and "body", as in body: '{"key": {{json .Options.key}}}'`

var (
	anyTemplate = regexp.MustCompile(`(?s)\{\{.*\}\}`)
	// dataTemplate matches only templates with raftcheck's data, since a store may have its own.
	dataTemplate = regexp.MustCompile(`\{\{[^}]*\.(Options|Kept|Nodes?)\b`)
)

// refuseTemplates adds an error for each key and text in v that matches template. They would be
// sent as they are.
func refuseTemplates(errs *Errors, v yamldoc.Value, template *regexp.Regexp, why string) {
	for _, element := range v.List() {
		if fields, err := element.Map(); err == nil {
			for _, f := range fields {
				errs.AddIf(template.MatchString(f.Key), f, "%s", why)
				refuseTemplates(errs, f, template, why)
			}
		} else if raw, _ := element.MarshalJSON(); raw[0] == '[' { // it never fails
			refuseTemplates(errs, element, template, why)
		} else {
			errs.AddIf(template.Match(raw), element, "%s", why)
		}
	}
}

const wantPath = "%q: want the path of a field, such as header.term or jobs.*.age"

func validatePaths(errs *Errors, at yamldoc.Value, rules api.Rules) {
	for _, path := range rules.Ignore {
		bare, _ := path.CutStatus()
		errs.AddIf(!path.IsValid() || bare == ".", at.At("ignore"), wantPath, path)
	}
	for _, path := range rules.Unordered {
		errs.AddIf(!path.IsValid(), at.At("unordered"), wantPath, path)
	}
}

func (r *APIRequest) answeredBy() api.Responders {
	switch {
	case r.Leader == nil:
		return api.ServingNodes
	case *r.Leader:
		return api.OnlyLeader
	}
	return api.AllNodes
}
