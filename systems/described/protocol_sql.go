package described

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"unicode/utf8"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/sqlclient"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
	"github.com/raftcheck/raftcheck/systems/described/internal/transport"
)

// sqlProtocol is the [protocol] of SQL statements that are written in the system file, such as a
// status query. The operations of workloads use package sqlclient directly.
type sqlProtocol struct{}

func (sqlProtocol) isBadRequest(status int) bool { return status == sysfile.SQLBadStatement }

func (sqlProtocol) newSender(b *requestBackend, n tmpl.Node, endpoint transport.Endpoint) sender {
	return sqlSender{sqlclient.New(b.sqlConfig(n, endpoint).ForSetup())}
}

type sqlSender struct{ client *sqlclient.Client }

func (c sqlSender) Close() { _ = c.client.Close() }

// send returns the first row as a JSON object, or the code and the message of an error.
func (c sqlSender) send(
	ctx context.Context, r outgoingRequest,
) (resp transport.Response, _ string, _ error) {
	statement, err := r.SQL.Render(r.data)
	if err != nil {
		return resp, "", renderError(err)
	}
	fields := map[string]string{}
	result, err := c.client.Query(ctx, statement)
	switch e, responded := errors.AsType[*sqlclient.Error](err); {
	case responded && !sut.Definite(err): // a definite error is about the connection instead
		fields["code"], fields["message"] = e.Code, e.Message
		resp.Error, resp.Status, resp.Body = true, sysfile.SQLError, []byte(e.Error())
		if sqlclient.IsConfigError(e) {
			resp.Status = sysfile.SQLBadStatement
		}
	case err != nil:
		return resp, statement, err
	default:
		resp.Rows, _ = json.Marshal(rowsOf(result)) // encoding strings never fails
		if len(result.Rows) > 0 {
			for column, name := range result.Columns {
				fields[name] = result.Rows[0][column]
			}
		}
	}
	resp.JSON, _ = json.Marshal(fields) // encoding strings never fails
	if !resp.Error {
		resp.Body = resp.JSON
	}
	return resp, statement, nil
}

// rowsOf returns each row of a result, with its values by the name of their column. It keeps all
// that may differ: the second column "count" becomes "count#2", NULL is nil, and bytes that JSON
// cannot hold are written in hexadecimal.
func rowsOf(result sqlclient.Result) []map[string]any {
	rows := make([]map[string]any, len(result.Rows))
	for i, values := range result.Rows {
		rows[i] = map[string]any{}
		seen := map[string]int{}
		for column, name := range result.Columns {
			if seen[name]++; seen[name] > 1 {
				name = fmt.Sprintf("%s#%d", name, seen[name])
			}
			switch value := values[column]; {
			case result.IsNull[i][column]:
				rows[i][name] = nil
			case utf8.ValidString(value):
				rows[i][name] = value
			default:
				rows[i][name] = fmt.Sprintf(`\x%x`, value)
			}
		}
	}
	return rows
}

// sqlConfig returns the configuration of a client of an endpoint of n.
func (b *requestBackend) sqlConfig(n tmpl.Node, endpoint transport.Endpoint) sqlclient.Config {
	c := b.sql
	c.Node, c.Endpoint = n.ID, endpoint
	if !endpoint.TLS { // the client still tries TLS
		c.CA, c.SkipVerify = b.ca, b.spec.AcceptsAnyCertificate()
	}
	return c
}
