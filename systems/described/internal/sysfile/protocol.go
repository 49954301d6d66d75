package sysfile

import (
	"fmt"

	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
	"github.com/raftcheck/raftcheck/systems/described/internal/transport"
)

// Protocol is the key with which a request selects its wire protocol.
type Protocol string

// The protocols of requests.
const (
	HTTP Protocol = "path"
	GRPC Protocol = "grpc"
	RESP Protocol = "resp"
	SQL  Protocol = "sql"
)

// protocols returns the protocols that o selects. A valid request selects exactly one.
func (o *OpSpec) protocols() (selected []Protocol) {
	add := func(p Protocol, given bool) {
		if given {
			selected = append(selected, p)
		}
	}
	add(HTTP, o.Path.Template != nil)
	add(GRPC, o.GRPC != "")
	add(RESP, len(o.RESP) > 0)
	add(SQL, o.SQL.Template != nil)
	return selected
}

// Protocol returns the protocol of a valid request.
func (o *OpSpec) Protocol() Protocol { return o.protocols()[0] }

const needsProtocol = `a request needs the key "path", "grpc", "resp" or "sql"`

func (s *Spec) validateProtocol(errs *Errors, r *OpSpec) {
	selected := r.protocols()
	errs.AddIf(len(selected) == 0, r.From, needsProtocol)
	errs.AddIf(len(selected) > 1, r.From, "path, grpc, resp, sql: set only one of them")
	errs.AddIf(!s.hasPort() && !r.hasPort() && s.Get == nil, r.From,
		"want \"port\" in this request or at the top level of the file")
	for _, p := range selected {
		errs.AddIf(p != HTTP && (r.Method != "" || r.Type != ""), r.From,
			"\"method\" and \"type\" apply only to HTTP requests")
		switch p {
		case GRPC:
			validateStatusRange(errs, r, 0, transport.MaxGRPCCode,
				fmt.Sprintf("a gRPC code from 0 (OK) to %d", transport.MaxGRPCCode))
		case RESP:
			errs.AddIf(r.Body.Template != nil || r.Headers != nil, r.From,
				"RESP has no body and no headers; put the arguments into resp")
			s.validateTemplates(errs, tmpl.RequestData{}, r.RESP...)
			validateStatusRange(errs, r, transport.RESPNestedError, 0,
				"0 for a reply, -1 for an error, or -2 for an array with an error")
		case SQL:
			errs.AddIf(s.SQL() == nil, r.From.At("sql"), `this key requires "postgres" or "mysql"`)
			errs.AddIf(r.Body.Template != nil || r.Headers != nil, r.From, "SQL has no body and no headers")
			s.validateTemplates(errs, tmpl.RequestData{}, r.SQL)
			validateStatusRange(errs, r, SQLBadStatement, 0,
				"0 for a result, -1 for an error, or -2 for a wrong statement; .JSON.code has the error's code")
		}
	}
}

// validateStatusRange checks that the rules of r name only statuses from lowest to highest.
func validateStatusRange(errs *Errors, r *OpSpec, lowest, highest int, want string) {
	for _, rule := range r.Answers {
		for _, status := range rule.Status {
			errs.AddIf(status < lowest || status > highest, rule.From.At("status"), "%d: want %s",
				status, want)
		}
	}
}

// The gRPC codes for a method that the server does not have, and for invalid credentials.
const GRPCUnimplemented, GRPCUnauthenticated = 12, 16

// The statuses of a statement that has failed.
const (
	SQLError        = -1
	SQLBadStatement = -2 // see [sqlclient.IsConfigError]
)
