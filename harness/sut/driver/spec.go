package driver

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"text/template"
	"time"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
)

// spec is a decoded system file; docs/SYSTEM_FILES.md describes each key. Here and in the nested
// types, the field From holds the source of the value, which gives errors their position. The names
// of the nested types appear in schemas/system.json.
type spec struct {
	From yamldoc.Value

	Name string `json:"name"`
	// At most one of these fields names the program of the nodes.
	Image      string `json:"image"`
	Binary     string `json:"binary"`
	Dockerfile string `json:"dockerfile"`

	Compose *composeSpec `json:"compose"`
	Attach  *attachSpec  `json:"attach"`

	optionSpec
	Secret          []string          `json:"secret"` // options whose values are not shown
	Quick           map[string]string `json:"quick"`  // values of options, for short runs
	Node            nodeSpec          `json:"node"`
	ElectionTimeout time.Duration     `json:"election_timeout"`
	MaxNodes        int               `json:"max_nodes"` // 0 for any number
	Trace           bool              `json:"trace"`     // nodes write a trace
	Serves          string            `json:"serves"`    // "leader" or "all"
	Values          string            `json:"values"`    // "text" or "numbers", see [sut.AbleText]

	transportKeys

	// Clients use requests, a program, or SQL.
	Ports   []uint16    `json:"port"`    // one for all nodes, or one for each
	Headers headers     `json:"headers"` // the headers of all requests
	Init    []*initSpec `json:"init"`    // the steps that form the cluster
	Get     *opSpec     `json:"get"`
	Put     *opSpec     `json:"put"`
	CAS     *opSpec     `json:"cas"`
	Status  *statusSpec `json:"status"`
	// Maintenance holds the requests for maintenance tasks, by name.
	Maintenance map[string]*opSpec `json:"maintenance"`
	Transfer    *opSpec            `json:"transfer"` // hands leadership over to the node .To
	Errors      []rule             `json:"errors"`   // applied after the rules of each operation
	Program     *programSpec       `json:"program"`

	sqlKeys
	kindKeys
	memberKeys
	framingKeys
	faultKeys
	capabilityKeys
	variantSpec
	logSpec
	promiseSpec
}

// nodeSpec says how a node is started; see [sut.Command].
type nodeSpec struct {
	Entrypoint []fileTemplate          `json:"entrypoint"`
	Args       []fileTemplate          `json:"args"`
	Env        map[string]fileTemplate `json:"env"`
	Data       []fileTemplate          `json:"data"` // one for all nodes, or one for each
	WorkDir    string                  `json:"workdir"`
	User       string                  `json:"user"`
	Files      map[string]fileTemplate `json:"files"`
	Writable   []string                `json:"writable"`
	Unconfined *bool                   `json:"unconfined"`
}

// opSpec describes a request, and in Answers the rules that classify its responses. Exactly one of
// Path, GRPC, RESP and SQL is set, and selects the [protocol].
type opSpec struct {
	From    yamldoc.Value
	Method  string       `json:"method"`
	Path    fileTemplate `json:"path"`
	Type    string       `json:"type"`
	Headers headers      `json:"headers"` // override the headers of all requests
	Body    fileTemplate `json:"body"`
	Answers []rule       `json:"answers"`
	Value   fileTemplate `json:"value"` // the result of a get, or the value that a cas found

	GRPC      string         `json:"grpc"`      // the name of a method; Body is its message in JSON
	RESP      []fileTemplate `json:"resp"`      // a command and its arguments
	SQL       fileTemplate   `json:"sql"`       // a statement
	Port      uint16         `json:"port"`      // overrides the port of the file
	Plaintext bool           `json:"plaintext"` // the request does not use the file's TLS

	// Before lists the requests that are sent first; see [requestConn.sendSequence].
	Before []*opSpec `json:"before"`
	// Keep names values of an ok response, which later requests find in .Kept.
	Keep map[string]fileTemplate `json:"keep"`
	// Prepares says that the request by itself has no effect, like a read.
	Prepares bool `json:"prepares"`
}

// headers are the headers of requests. A header whose template gives "" is not sent.
type headers map[string]fileTemplate

// statusSpec is the status request, with templates that extract the fields of [sut.Status].
type statusSpec struct {
	opSpec
	Leader  fileTemplate `json:"leader"`
	Term    fileTemplate `json:"term"`
	Role    fileTemplate `json:"role"`
	Commit  fileTemplate `json:"commit"`
	Applied fileTemplate `json:"applied"`
	Digest  fileTemplate `json:"digest"`
	Version fileTemplate `json:"version"`
}

// programSpec describes a client program: a process that carries out operations, and talks to
// raftcheck in JSON lines.
type programSpec struct {
	From    yamldoc.Value
	Image   string         `json:"image"`
	Binary  string         `json:"binary"`
	Command []fileTemplate `json:"command"`
	// Workloads lists the workloads whose operations the program carries out. If it is empty, the
	// program serves only the register workload.
	Workloads []string `json:"workloads"`
	// Lacks lists functions that the program does not have: "cas", "status", or "leader" if its status
	// does not name the leader.
	Lacks []string `json:"lacks"`
	// Operations lists the operations that the program has besides get, put and cas.
	Operations []string `json:"operations"`
	// Maintenance lists the tasks that the program can run on its node, and Transfer says that the
	// program can transfer leadership.
	Maintenance []string `json:"maintenance"`
	Transfer    bool     `json:"transfer"`
	// LeaderHint says that an error of the program may name the leader.
	LeaderHint bool `json:"leader_hint"`
}

// registerWorkload is the workload that a program serves with get, put and cas.
const registerWorkload = "register"

// serves reports whether the program carries out the operations of a workload.
func (p *programSpec) serves(workload string) bool {
	return slices.Contains(p.Workloads, workload) ||
		len(p.Workloads) == 0 && workload == registerWorkload
}

// rule gives the meaning of some responses. A rule matches a response if the response has one of
// the statuses and When holds; an unset field matches every response. The first rule that matches
// applies.
type rule struct {
	From   yamldoc.Value
	Status []int     `json:"status"`
	When   predicate `json:"when"`
	Is     meaning   `json:"is"`
	// Redirect gives the node at which a failed operation is tried again.
	Redirect fileTemplate `json:"redirect"`
}

// meaning classifies a response by what it says about the operation.
type meaning string

const (
	meansOK       meaning = "ok"
	meansAbsent   meaning = "absent"   // the key of a get does not exist
	meansMismatch meaning = "other"    // a cas found another value
	meansFollower meaning = "follower" // the node is not the leader, as a response to status
	meansFail     meaning = "fail"     // the operation certainly did not happen
	meansUnknown  meaning = "unknown"  // it may have happened; also if no rule matches
)

// fileTemplate is a template in a system file, with its position. Template is nil if the key is not
// set.
type fileTemplate struct {
	*template.Template
	from yamldoc.Value
}

// FromDocument implements [yamldoc.Decoder].
func (t *fileTemplate) FromDocument(v yamldoc.Value) error {
	var s string
	if err := v.Decode(&s); err != nil {
		return err
	}
	parsed, err := template.New("").Funcs(templateFuncs()).Parse(s)
	if err != nil {
		why := strings.TrimPrefix(err.Error(), "template: :1: ")
		return v.Errorf("%q: %s", s, why)
	}
	*t = fileTemplate{parsed, v}
	return nil
}

// parse parses the file of a system. The error lists everything that is wrong with it.
func parse(name, raw string) (*spec, error) {
	doc, err := yamldoc.Parse(name, raw)
	if err != nil {
		return nil, err
	}
	if doc.At("services").IsMap() {
		return nil, fmt.Errorf("%s is a Compose file, not a system file; run `raftcheck init` with "+
			"this file to print a system file that refers to it", name)
	}
	var s spec
	if err := doc.Decode(&s); err != nil {
		return nil, err
	}
	if s.Name == "" { // saved runs and regression files keep the base name of the file
		s.Name = strings.TrimSuffix(filepath.Base(name), filepath.Ext(name))
	}
	s.setDefaults()
	s.setSQLDefaults()
	if err := s.validate(); err != nil {
		return &s, err
	}
	s.addBalancerKinds()
	return &s, nil
}

// onlyLeader is the value of the key "serves" if only the leader serves clients.
const onlyLeader = "leader"

// anyText is the value of the key "values" if the system keeps any text as written.
const anyText = "text"

// followersReportOnlyRole reports whether followers may report nothing but their role.
func (s *spec) followersReportOnlyRole(st *statusSpec) bool {
	return s.Serves == onlyLeader || s.Program != nil || s.sql() != nil || st != nil &&
		slices.ContainsFunc(st.Answers, func(r rule) bool { return r.Is == meansFollower })
}

// validationErrors collects the errors in a system file, each with its position.
type validationErrors []error

// addIf records an error at the position of at if invalid is true.
func (errs *validationErrors) addIf(invalid bool, at yamldoc.Value, format string, args ...any) {
	if invalid {
		*errs = append(*errs, at.Errorf(format, args...))
	}
}

func (s *spec) validate() error {
	var errs validationErrors
	at := s.From.At
	errs.addIf(s.Name == "", at("name"), "want a name")
	errs.addIf(countNonEmpty(s.Image, s.Binary, s.Dockerfile) > 1, s.From,
		"image, binary, dockerfile: set at most one of them")
	errs.addIf(!slices.Contains([]string{"", "all", onlyLeader}, s.Serves), at("serves"),
		"%q: want leader or all", s.Serves)
	errs.addIf(!slices.Contains([]string{"", "numbers", anyText}, s.Values), at("values"),
		"%q: want text or numbers", s.Values)
	errs.addIf(s.ElectionTimeout < 0, at("election_timeout"), "want a duration such as 1s")
	hasRequests := s.Get != nil || s.Put != nil || s.CAS != nil || s.Workloads != nil
	errs.addIf(hasRequests && s.Program != nil, at("program"),
		"set either \"program\" or the requests \"get\", \"put\" and \"cas\"")
	errs.addIf(!hasRequests && s.Program == nil && s.sql() == nil, s.From,
		`want either the keys "get" and "put", or the key "program", "postgres" or "mysql"`)
	for key, given := range map[string]bool{
		"maintenance": s.Maintenance != nil, "transfer": s.Transfer != nil,
	} {
		errs.addIf(s.Program != nil && given, at(key),
			"with a client program, set this key under \"program\"; at the top level it requires "+
				"\"get\" and \"put\"")
	}
	if hasRequests || s.sql() != nil {
		s.validateClientRequests(&errs)
	}
	s.validateRequests(&errs)
	if p := s.Program; p != nil {
		errs.addIf(len(p.Command) == 0 && p.Binary == "", p.From, "want a command")
		for i, w := range p.Workloads {
			errs.addIf(!slices.Contains(programWorkloads(), w), p.From.At("workloads").List()[i],
				"%q: want %s", w, strings.Join(programWorkloads(), ", "))
		}
		errs.addIf(!p.serves(registerWorkload) && slices.Contains(p.Lacks, "status"), p.From.At("lacks"),
			"a program without the register workload must support \"status\", so that raftcheck can "+
				"tell when a node is ready")
	}
	s.validateSQL(&errs)
	s.validateKinds(&errs)
	s.validateCompose(&errs)
	s.validateAttach(&errs)
	s.validatePromises(&errs)
	s.validateMembers(&errs)
	s.validateFraming(&errs)
	s.validateFaults(&errs)
	s.validateCapabilities(&errs)
	s.validateOptions(&errs)
	s.validateVariants(&errs)
	s.validateLogs(&errs)
	errs.addIf(s.MaxNodes < 0, at("max_nodes"), "want a positive number")
	if err := s.checkOptions(s.Quick); err != nil {
		errs.addIf(true, at("quick"), "%w", err)
	}
	for i, name := range s.Secret {
		_, known := s.Options[name]
		errs.addIf(!known, at("secret").List()[i], "%q is not among the options", name)
	}
	s.validateTemplateNames(&errs)
	return errors.Join(errs...)
}

// validateClientRequests checks the requests of a file that has no client program.
func (s *spec) validateClientRequests(errs *validationErrors) {
	errs.addIf(!s.hasPort(), s.From.At("port"), "want the port on which nodes serve clients")
	errs.addIf(s.isKeyValue() && s.sql() == nil && (s.Get == nil || s.Put == nil), s.From,
		"want both \"get\" and \"put\"")
	checkRules := func(all []rule, extraMeanings ...meaning) {
		words := []string{string(meansOK), string(meansFail), string(meansUnknown)}
		for _, m := range extraMeanings {
			words = append(words, string(m))
		}
		for _, r := range all {
			errs.addIf(!slices.Contains(words, string(r.Is)), r.From.At("is"), "%q: want one of %s", r.Is,
				strings.Join(words, ", "))
		}
	}
	check := func(op *opSpec, extraMeanings ...meaning) {
		if op == nil {
			return
		}
		for header := range op.Headers {
			errs.addIf(invalidHeaderName(header), op.From.At("headers").At(header),
				"want a name like If-Match")
		}
		errs.addIf(len(op.Answers) == 0, op.From, "\"answers\" needs a rule with \"is: ok\"")
		checkRules(op.Answers, extraMeanings...)
	}
	for _, op := range append(s.extraWrites(), s.Put, s.CAS) {
		validateMethod(errs, op)
	}
	check(s.Get, meansAbsent)
	check(s.Put)
	check(s.CAS, meansMismatch, meansAbsent)
	for _, r := range s.extraRequests() {
		check(&r.opSpec, r.extraMeanings()...)
	}
	for _, st := range s.statuses() {
		check(&st.opSpec, meansFollower)
	}
	check(s.Transfer)
	for name, op := range s.Maintenance {
		errs.addIf(op == nil, s.From.At("maintenance").At(name), "want a request")
		check(op)
	}
	checkRules(s.Errors)
	for header := range s.Headers {
		errs.addIf(invalidHeaderName(header), s.From.At("headers").At(header),
			"want a name like Authorization")
	}
}

// invalidHeaderName reports whether name is not a valid name of a header.
func invalidHeaderName(name string) bool {
	return name == "" || strings.ContainsFunc(name, func(c rune) bool {
		return c <= ' ' || c >= 0x7f || strings.ContainsRune("()<>@,;:\\\"/[]?={}", c)
	})
}

// countNonEmpty returns the number of non-empty strings.
func countNonEmpty(all ...string) (n int) {
	for _, s := range all {
		if s != "" {
			n++
		}
	}
	return n
}
