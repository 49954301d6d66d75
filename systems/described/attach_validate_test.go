package described

import (
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/sut"
)

func TestErrorsAboutARunningClusterHaveTheirLine(t *testing.T) {
	const (
		two    = "  endpoints: ['h:1', 'h:2']\n"
		start  = two + "  start: [up, '{{.Node.ID}}']\n"
		secret = "\noptions: {token: hunter2}\nsecret: [token]"
		ok     = "answers: [{status: [200], is: ok}]"
	)
	for _, c := range []struct{ lines, line, want string }{
		{"", "1", `want "endpoints"`},
		{"  endpoints: []", "2", "want a list"},
		{"  endpoints: [h]", "2", "host and its port"},
		{"  endpoints: ['h:0']", "2", "host and its port"},
		{"  endpoints: ['h:65536']", "2", "host and its port"},
		{"  endpoints: ['-oProxy:1']", "2", "host and its port"},
		{"  endpoints: a:1,b:1", "2", "host and its port"},
		{"  endpoints: ['https://me:hunter2@h:1']", "2", "instead of a URL"},
		{"  endpoints:\n  - localhost:1\n  - 127.0.0.1:1", "4", "listed twice"},
		{"  endpoints: [" + strings.Repeat("'h:1',", 16) + "]", "2", "at most 15"},
		{two + "  names: [a]", "3", "each of the 2"},
		{two + "  names: [a, a]", "3", "a different name"},
		{two + "  timeout: -1s", "3", "duration"},
		{two + "  pause: [x, '{{.Node.ID}}']", "3", `add the command "resume"`},
		{start, "3", "add the command that injects"},
		{start + "  kill: []", "4", "a program and its arguments"},
		{start + "  kill: ['{{if false}}x{{end}}']", "4", "a program and its arguments"},
		{start + "  kill: docker kill {{.Node.ID}}", "4", "without a shell"},
		{start + "  kill: [x, '{{.Peer.ID}}']", "4", "there is no .Peer"},
		{start + "  kill: [x, '{{.Node.Name}}']", "4", "the same for n1 and n2"},
		{start + "  kill: [x, '{{.Node.ID}}{{.Options.token}}']" + secret, "4", "secret option"},
		{start + "  kill: [x, '{{.Node.ID}}{{json .Options}}']" + secret, "4", "secret option"},
		{"  endpoints: ['a:1', 'b:1', 'c:1']\n  cut_link: [x, '{{.Node.ID}}{{.Peer.ID}}']\n" +
			"  restore_link: [x, '{{.Node.ID}}']", "4", "and the link from n3 to n1"},
		{two + "binary: db", "3", "starts no nodes"},
		{two + "port: 80", "3", "each endpoint has its port"},
		{two + "program: {image: python, command: [x]}", "3", "runs on this machine"},
		{two + "variants: [{nodes: 5}]", "3", "cluster size"},
		{two + "kinds: [{name: a, count: 3, votes: true, serves: true}]", "2", "kinds have 3 nodes"},
		{two + "status: {path: /, port: 9, " + ok + "}", "3", "share a host"},
		{two + "faults: {f: {inject: {command: [x]}, undo: {path: /, " + ok + "}}}", "3", "a command"},
		{two + "faults: {f: {inject: {exec: [x]}, undo: {command: [y]}}}", "3", `a single "command"`},
		{"  load_balancer: 'h:1'\n  names: [" + strings.Repeat("a,", 16) + "]", "3", "at most 15"},
		{"  load_balancer: 'h:1'\n  names: [a]\nfaults: {f: {inject: {command: [x]}, " +
			"undo: {command: [y]}, verify: {path: /, " + ok + "}}}", "4", `requires "endpoints"`},
		{two + "tls: {ca: ca.pem, skip_verify: true}", "3", "at most one"},
	} {
		_, err := New(sut.Ref{Name: "s.yaml", Spec: "attach:\n" + c.lines + redirectedRequests})
		if err == nil {
			t.Errorf("%s\nis accepted", c.lines)
			continue
		}
		found := false
		for line := range strings.Lines(err.Error()) {
			found = found || strings.HasPrefix(line, "s.yaml:"+c.line+":") && strings.Contains(line, c.want)
		}
		if !found || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s\ngot %v\nwant %q in line %s, and no secret", c.lines, err, c.want, c.line)
		}
	}
}
