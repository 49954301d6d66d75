package described

import (
	"encoding/json"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/systems/described/internal/sqlclient"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

func TestAnErrorAboutTheClusterIsNoRefusal(t *testing.T) {
	const refused, fail, unknown = sysfile.MeansRefused, sysfile.MeansFail, sysfile.MeansUnknown
	for _, c := range []struct {
		protocol sysfile.Protocol
		status   int
		body     string // for SQL, it begins with the code
		want     sysfile.Meaning
	}{
		{sysfile.HTTP, 200, "not the leader", sysfile.MeansOK},
		{sysfile.HTTP, 400, `{"error":"node is not the leader"}`, unknown},
		{sysfile.HTTP, 409, "NotLeaderException", unknown},
		{sysfile.HTTP, 403, "the store is in read-only mode", unknown},
		{sysfile.HTTP, 403, "this field is read-only", refused},
		{sysfile.HTTP, 400, "no leaderboard has this name", refused},
		{sysfile.HTTP, 404, "the election has no leader", refused},
		{sysfile.HTTP, 307, "without a location", unknown},
		{sysfile.GRPC, 9, "etcdserver: not leader", unknown},
		{sysfile.GRPC, 9, "no quorum", unknown},
		{sysfile.GRPC, 9, "the queue is not empty", refused},
		{sysfile.GRPC, 10, "the etag is stale", refused},
		{sysfile.GRPC, 10, "leadership lost", unknown},
		{sysfile.HTTP, 304, "", sysfile.MeansOK},
		{sysfile.RESP, 0, "READONLY", sysfile.MeansOK},
		{sysfile.RESP, -1, "READONLY You can't write against a read only replica.", fail},
		{sysfile.RESP, -1, "CLUSTERDOWN The cluster is down", fail},
		{sysfile.RESP, -1, "ASK 7 n2:6379", fail},
		{sysfile.RESP, -1, "TIMEOUT no reply from leader", unknown},
		{sysfile.RESP, -1, "ERR leadership lost while committing log", unknown},
		{sysfile.RESP, -2, `[1,{"error":"READONLY"}]`, unknown},
		{sysfile.RESP, -1, "BUSYGROUP Consumer Group name already exists", refused},
		{sysfile.RESP, -1, "OOM command not allowed", refused},
		{sysfile.SQL, -1, "23505 duplicate key", refused},
		{sysfile.SQL, -2, "42601 syntax error", refused},
		{sysfile.SQL, -1, "1062 duplicate entry", refused},
		{sysfile.SQL, -1, "25006 cannot execute INSERT", fail},
		{sysfile.SQL, -1, "1290 running with --read-only", fail},
		{sysfile.SQL, -1, "40001 could not serialize access", fail},
		{sysfile.SQL, -1, "40003 result is ambiguous", unknown},
		{sysfile.SQL, -1, "57P01 terminating connection", unknown},
		{sysfile.SQL, -1, "1047 WSREP has not yet prepared node", unknown},
		{sysfile.SQL, -1, "1213 deadlock, or Galera has lost its group", unknown},
	} {
		code, _, _ := strings.Cut(c.body, " ")
		resp := tmpl.ResponseData{Status: c.status, Body: c.body,
			JSON: tmpl.MarkQuotedZeros(tmpl.DecodeJSON([]byte(`{"code":"`+code+`"}`)), nil)}
		got := sysfile.UsualAnswer(c.protocol, &sysfile.OpSpec{}, resp, tmpl.Node{}).Is
		if got != c.want {
			t.Errorf("%s %d %s: got %s, want %s", c.protocol, c.status, c.body, got, c.want)
		}
	}
}

func TestOwnRequestsFollowRedirectsWithinTheCluster(t *testing.T) {
	for _, c := range []struct {
		status                   int
		location, want, servedBy string
	}{
		{307, "http://n2:9/r", "ok", "n2"},
		{301, "http://n2:9/r", "ok", "n2"},
		{308, "/r/", "ok", ""},
		{307, "http://n3/r", "fail", ""},
		{302, "/r/7", "unknown", ""},
		{302, "http://n1/r/7", "unknown", ""},
		{303, "http://n2/r/7", "ok", ""},
		{303, "/r", "ok", ""},
		{303, "http://n2:9/r", "ok", "n2"},
	} {
		s := open(t, apiFile(`{method: POST, path: /q}`), nil)
		var requests atomic.Int32
		nodes := serveNodes(t, s, func(w http.ResponseWriter, _ *http.Request) {
			if requests.Add(1) == 1 {
				w.Header().Set("Location", c.location)
				w.WriteHeader(c.status)
			}
		})
		ctx, origin := exchange.WithOrigin(t.Context(), "n1")
		_, err := dial(t, s, nodes[0]).(api.Sender).SendRequest(ctx, api.Request{Name: "r"})
		if got := sysfile.MeaningOfError(err); string(got) != c.want || origin.Node != c.servedBy {
			t.Errorf("%d %s: got %s from %q, want %s from %q", c.status, c.location, got, origin.Node,
				c.want, c.servedBy)
		}
	}
}

func TestErrorsOfJSONRPCAndGraphQLAreNoSuccess(t *testing.T) {
	const (
		rpc     = `{"jsonrpc":"2.0","id":1,`
		graphQL = `{query: "mutation { add }"}`
		errs    = `"errors":[{"message":"the name is taken"}]}`
	)
	for _, c := range []struct{ request, body, want string }{
		{"1", rpc + `"result":{"error":"no leader"},"error":null}`, "ok"},
		{"1", rpc + `"error":{"code":-32000,"message":"the name is taken"}}`, "refused"},
		{"1", rpc + `"error":{"code":-32000,"message":"no leader"}}`, "unknown"},
		{"1", rpc + `"error":{"code":-32603,"message":"oops"}}`, "unknown"},
		{"1", "[" + rpc + `"error":{"code":1}},` + rpc + `"result":1}]`, "ok"},
		{"1", `{"id":1,"result":null,"error":"the job has failed"}`, "ok"},
		{"1", "{" + errs, "ok"},
		{graphQL, "{" + errs, "refused"},
		{graphQL, `{"data":{"add":null},` + errs, "refused"},
		{graphQL, `{"data":{"add":{"owner":null}},` + errs, "ok"},
		{graphQL, `{"data":{"add":1},"errors":[]}`, "ok"},
		{graphQL, `{"data":{"add":1},"errors":[{"message":"not the leader"}]}`, "unknown"},
		{graphQL, `{"data":null,"errors":[{"message":"the proposal timed out"}]}`, "unknown"},
	} {
		s := open(t, apiFile(`{method: POST, path: /q, json: `+c.request+`}`), nil)
		n, _ := serve(t, s, 200, c.body)
		if got := sendWrite(t, dial(t, s, n), "{}"); !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: got %s, want %s", c.body, got, c.want)
		}
	}
}

func TestOwnRequestsFollowMOVED(t *testing.T) {
	s := open(t, apiFile(`{resp: [INCR, k]}`), nil)
	var commands atomic.Int32
	conn, _ := serveRESP(t, s, func(string) string {
		if commands.Add(1) == 1 {
			return "-MOVED 3999 n1:6379\r\n"
		}
		return ":1\r\n"
	})
	if got := sendWrite(t, conn, "{}"); got != "ok 1" {
		t.Errorf("got %s, want ok 1", got)
	}
}

func TestRowsKeepAllThatMayDiffer(t *testing.T) {
	got, _ := json.Marshal(rowsOf(sqlclient.Result{Columns: []string{"n", "n", "n", "raw"},
		Rows: [][]string{{"3", "", "", "\xff"}}, IsNull: [][]bool{{false, false, true, false}}}))
	if want := `[{"n":"3","n#2":"","n#3":null,"raw":"\\xff"}]`; string(got) != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
