package driver

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/sqlclient"
	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/transport"
)

// sqlProtocol is the [protocol] of SQL statements that are written in the system file, such as a
// status query. The operations of workloads use package sqlclient directly.
type sqlProtocol struct{}

// The statuses of a statement that has failed.
const (
	sqlError        = -1
	sqlBadStatement = -2 // see [sqlclient.IsConfigError]
)

func (sqlProtocol) key() string                  { return "sql" }
func (sqlProtocol) selectedBy(r *opSpec) bool    { return r.SQL.Template != nil }
func (sqlProtocol) isBadRequest(status int) bool { return status == sqlBadStatement }

func (sqlProtocol) validate(s *spec, errs *validationErrors, r *opSpec) {
	errs.addIf(s.sql() == nil, r.From.At("sql"), `this key requires "postgres" or "mysql"`)
	errs.addIf(r.Body.Template != nil || r.Headers != nil, r.From, "SQL has no body and no headers")
	s.validateTemplates(errs, requestData{}, r.SQL)
	validateStatusRange(errs, r, sqlBadStatement, 0,
		"0 for a result, -1 for an error, or -2 for a wrong statement; .JSON.code has the error's code")
}

func (sqlProtocol) newSender(s *System, n node, endpoint transport.Endpoint) sender {
	return sqlSender{sqlclient.New(s.db.configFor(n, endpoint).ForSetup())}
}

type sqlSender struct{ client *sqlclient.Client }

func (c sqlSender) Close() { _ = c.client.Close() }

// send returns the first row as a JSON object, or the code and the message of an error.
func (c sqlSender) send(
	ctx context.Context, r outgoingRequest,
) (resp transport.Response, _ string, _ error) {
	statement, err := r.SQL.render(r.data)
	if err != nil {
		return resp, "", renderError(err)
	}
	fields := map[string]string{}
	result, err := c.client.Query(ctx, statement)
	switch e, responded := errors.AsType[*sqlclient.Error](err); {
	case responded && !sut.Definite(err): // a definite error comes from connecting
		fields["code"], fields["message"] = e.Code, e.Message
		resp.Error, resp.Status, resp.Body = true, sqlError, []byte(e.Error())
		if sqlclient.IsConfigError(e) {
			resp.Status = sqlBadStatement
		}
	case err != nil:
		return resp, statement, err
	case len(result.Rows) > 0:
		for i, name := range result.Columns {
			fields[name] = result.Rows[0][i]
		}
	}
	resp.JSON, _ = json.Marshal(fields) // encoding strings never fails
	if !resp.Error {
		resp.Body = resp.JSON
	}
	return resp, statement, nil
}
