package described

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/workloads"
)

// apiFile returns a file whose only write is w.
func apiFile(w string) string {
	return `port: 80
status: {path: /status, answers: [{is: ok}], role: leader}
errors: [{status: [400], when: '{{eq .Body "not leader"}}', is: fail}]
api:
  pools: {name: [a], size: [1]}
  ignore: [ts]
  answers: [{status: [500], when: '{{eq .Body "exists"}}', is: refused}]
  reads: {r: {path: /r}}
  writes:
    w: ` + w + "\n"
}

// sendWrite sends the write w with arguments, and describes the result.
func sendWrite(t *testing.T, conn any, args string) string {
	t.Helper()
	request := api.Request{Name: "w"}
	if err := json.Unmarshal([]byte(args), &request.Args); err != nil {
		t.Fatal(err)
	}
	r, err := conn.(api.Sender).SendRequest(t.Context(), request)
	switch {
	case sut.Definite(err):
		return "fail"
	case err != nil:
		return "unknown"
	case r.Refused:
		return fmt.Sprintf("refused %d %s", r.Status, r.Body)
	case len(r.Captured) > 0:
		return fmt.Sprintf("ok %s %s", r.Body, r.Captured)
	}
	return fmt.Sprintf("ok %s", r.Body)
}

func TestArgumentsStayData(t *testing.T) {
	const hostile = `{"name":"{{.Node}}/\" $size","size":2}`
	for _, c := range []struct{ request, args, want string }{
		{`{method: PUT, path: /q/$name, query: {n: $name, s: $size?}}`, hostile,
			`PUT /q/%7B%7B.Node%7D%7D%2F%22%20$size?n=%7B%7B.Node%7D%7D%2F%22+%24size&s=2`},
		{`{method: PUT, path: "/q?a=1", query: {s: $size?, t: x}}`, `{}`, `PUT /q?a=1&t=x`},
		{`{method: PUT, path: /q, json: {n: $name, s: [$size?, $size2?], t: "$$$size.x", u: null}}`,
			hostile, `PUT /q {"n":"{{.Node}}/\" $size","s":[2],"t":"$2.x","u":null}`},
		{`{method: PUT, path: /q, body: '{$size}{{$x := .Node.ID}}{{$x}}'}`, hostile, `PUT /q {2}n1`},
	} {
		s := open(t, apiFile(c.request), nil)
		n, asked := serve(t, s, 200, "")
		if sendWrite(t, dial(t, s, n), c.args); *asked != c.want {
			t.Errorf("%s:\ngot  %s\nwant %s", c.request, *asked, c.want)
		}
	}
}

func TestATemplateIsNeverSentAsText(t *testing.T) {
	refusal := func(file string) string {
		_, err := New(sut.Ref{Name: "store.yaml", Spec: file})
		return fmt.Sprint(err)
	}
	for _, template := range []string{`"{{.Options.key}}"`, `"a {{ .Kept.token }} b"`} {
		for _, place := range []string{"{a: @}", "{a: [1, [@]]}", "{a: [{b: {c: @}}]}", "{@: 1}",
			"{a: {@: null}}"} {
			value := strings.Replace(place, "@", template, 1)
			for _, file := range []string{apiFile("{method: PUT, path: /q, json: " + value + "}"),
				apiFile("{method: PUT, path: /q, query: " + value + "}"),
				strings.Replace(apiFile("{resp: [PING]}"), "[a]", "["+value+"]", 1)} {
				if got := refusal(file); !strings.Contains(got, "has no templates") {
					t.Errorf("got %s for\n%s", got, file)
				}
			}
		}
	}
	s := open(t, strings.Replace(apiFile(`{method: PUT, path: /q, json: {a: $name, b: "{"}}`), "[a]",
		`["Dear {{name}}"]`, 1), nil)
	if got := string(capability.Of(s).API.Pools["name"][0]); got != `"Dear {{name}}"` {
		t.Errorf("the store's own template became %s", got)
	}
}

func TestResponsesNeedNoRules(t *testing.T) {
	for _, c := range []struct {
		status     int
		body, want string
	}{
		{201, `{"ts":1,"job":{"id":7}}`, `ok {"job":{"id":7}} map[job:[7]]`},
		{404, `{"job":{"id":7}}`, `refused 404 {"job":{"id":7}}`},
		{400, "not leader", "fail"},
		{500, "exists", `refused 500 "exists"`},
		{500, "oops", "unknown"},
		{429, "", "unknown"},
	} {
		s := open(t, apiFile(`{method: POST, path: /q, capture: {job: job.id}}`), nil)
		n, _ := serve(t, s, c.status, c.body)
		if got := sendWrite(t, dial(t, s, n), "{}"); got != c.want {
			t.Errorf("%d %s: got %s, want %s", c.status, c.body, got, c.want)
		}
	}
}

func TestOwnRequestsOverRESP(t *testing.T) {
	s := open(t, apiFile(`{resp: [SET, "k:$name", $size?]}`), nil)
	conn, commands := serveRESP(t, s, func(command string) string {
		if strings.HasSuffix(command, "1") {
			return "-WRONGTYPE\r\n"
		}
		return "*1\r\n:5\r\n"
	})
	got := []string{sendWrite(t, conn, `{"name":"a"}`), sendWrite(t, conn, `{"name":"a","size":1}`)}
	if diff := cmp.Diff(got, []string{"ok [5]", `refused -1 "WRONGTYPE"`}); diff != "" {
		t.Errorf("after %q (-got +want):\n%s", commands(), diff)
	}
}

func TestOwnRequestsOverGRPC(t *testing.T) {
	file := "headers: {token: t}\nprotos: [kv.proto]\n" +
		apiFile(`{grpc: kv.Store/Put, json: {key: $name}}`)
	for code, want := range map[string]string{
		"0": `ok {"key":"a","the_value":""}`, "5": `refused 5 "no"`, "14": "unknown",
	} {
		conn := serveGRPC(t, openWithFiles(t, file, protoFiles()), func(_, sent string) (string, string) {
			if code == "0" {
				return code, sent
			}
			return code, "no"
		})
		if got := sendWrite(t, conn, `{"name":"a"}`); got != want {
			t.Errorf("code %s: got %s, want %s", code, got, want)
		}
	}
}

func TestOwnRequestsThroughAProgram(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	s := open(t, "program: {command: ["+self+", client-program, x], workloads: [whole-api]}\n"+
		"api: {pools: {code: [1]}, writes: {w: {json: {code: $code}}}, reads: {r: {}}}", nil)
	conn := dial(t, s, sut.Node{ID: "n1"})
	for code, want := range map[string]string{
		"-1": `ok {"code":-1}`, "21": `refused 21 "code 21: key already exists"`, "11": "fail",
		"0": "unknown",
	} {
		if got := sendWrite(t, conn, `{"code":`+code+`}`); got != want {
			t.Errorf("code %s: got %s, want %s", code, got, want)
		}
	}
}

func (s sqlServer) testOwnRequests(t *testing.T) {
	n := s.open(t, "", "api:\n  pools: {name: [a]}\n  reads: {r: {sql: SELECT 1}}\n"+
		"  writes: {w: {sql: \"SELECT '$name' AS v UNION ALL SELECT 'b' FROM (SELECT 1) AS t\"}}")
	got := sendWrite(t, dial(t, n.System, n.node), `{"name":"it's"}`)
	if want := `ok [{"v":"it's"},{"v":"b"}]`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestMistakesInTheSectionAPI(t *testing.T) {
	for request, want := range map[string]string{
		`{method: POST, path: /q/$x}`: `store.yaml:10:5: w: there is no pool for $x`,
		`{path: /q}`:                  "want the HTTP method",
		`{json: {a: 1}}`:              "a request needs the key",
		`{method: POST, path: /q, json: {}, body: x}`:          "cannot be combined",
		`{resp: [GET], query: {a: 1}}`:                         "the query of an HTTP request",
		`{method: POST, path: /q, ignore: [a..b]}`:             "want the path of a field",
		`{method: POST, path: /$id, capture: {id: id}}`:        "needs no captured ID",
		`{method: POST, path: /q, leader: true}`:               "applies only to reads",
		`{method: POST, path: /q, form: {a: 1}, json: {}}`:     "cannot be combined",
		`{method: POST, path: /q, form: {a: "{{.Key}}"}}`:      "has no templates",
		`{method: POST, path: /q, form: {a: $x}}`:              "no pool for $x",
		`{resp: [GET], poll: {}}`:                              "of an HTTP request",
		`{method: POST, path: /q, poll: {path: "{{.Jason}}"}}`: "there is no .Jason",
		`{method: POST, path: /q, capture: {id: "header:"}}`:   "such as header:location",
		``: "a request needs the key",
	} {
		wantValidationError(t, apiFile(request), want)
	}
}

func TestARunningClusterRefusesItsOwnRequests(t *testing.T) {
	file := strings.Replace(apiFile(`{method: POST, path: /q}`), "port: 80",
		"attach: {endpoints: ['127.0.0.1:1']}", 1)
	s := open(t, file, nil)
	w, err := workloads.Named(api.Workload)
	if err == nil {
		err = workloads.Fits(w, s)
	}
	if capability.Of(s).API != nil || !strings.Contains(fmt.Sprint(err), "could change any data") {
		t.Errorf("got %v", err)
	}
	if got := sendWrite(t, dial(t, s, sut.Node{ID: "n1"}), "{}"); got != "fail" {
		t.Errorf("a client sent the request: %s", got)
	}
}
