package clusters

import (
	"archive/zip"
	"bufio"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"html"
	"io"
	"io/fs"
	"math/rand/v2"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/cluster/docker"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
)

const leakySystem = `name: leaky
election_timeout: 100ms
options: {password: "env:LEAKY_OPTION"}
secret: [password]
init: {method: POST, path: /login, body: "{{.Options.password}}",
  answers: [{status: [200], is: ok}], keep: {session: "{{.JSON.session}}"}}
get: {path: "/kv/{{.Key}}?s={{urlquery .Kept.session}}",
  answers: [{status: [200], is: ok}, {status: [404], is: absent}]}
put: {method: PUT, path: "/kv/{{.Key}}?s={{urlquery .Kept.session}}", body: "{{.Value}}",
  answers: [{status: [200], is: ok}]}
status: {path: "/status?s={{urlquery .Kept.session}}", answers: [{status: [200], is: ok}],
  role: "{{.Body}}"}
`

const leakyCompose = `services:
  store:
    build: {context: ., args: {LEAKY_ARG: "${ARG}"}}
    command: ":9000 --auth=${COMMAND}"
    environment: [LEAKY_PASSED_ON, "LEAKY_DSN=db://u:${DSN}@h", LEAKY_A=$DOT_ENV, LEAKY_ROLE=$ROLE]
    env_file: store.env
    labels: {owner: "${LABEL}"}
    healthcheck: {test: [CMD, /leaky, "${HEALTH}"]}
    volumes: [/data]
`

const leakySettings = `time_limit: 2s
quiet_time: 100ms
op_timeout: 200ms
recovery_limit: 1s
rate: 100
`

const leakyTest = "test --system s.yaml --config settings.yaml --workload register --verbose "

// TestNoSecretLeavesARun plants a secret in each way, lets a store show them all, and searches
// everything that the commands print and save.
func TestNoSecretLeavesARun(t *testing.T) {
	t.Parallel()
	leaky := filepath.Join(t.TempDir(), "leaky")
	must(t, compile("e2e/clusters/testdata/leaky", leaky, static()))
	for _, c := range []struct{ name, line, arg string }{
		{"doctor", "doctor --system s.yaml", "--stay"},
		{"a crash", leakyTest + "--faults none --json", "--crash"},
		{"a command that fails", leakyTest + "--plan pause.yaml", "--stay"},
	} {
		t.Run(c.name+" in a running cluster", func(t *testing.T) {
			t.Parallel()
			p := plant(t, "LEAKY_OPTION", "LEAKY_INHERITED_TOKEN", "LEAKY_NAMED")
			p.search(c.line, map[string]string{"s.yaml": leakySystem + fmt.Sprintf(`attach: {endpoints: [%q],
  pause: [sh, -c, "echo $LEAKY_NAMED $(env | grep LEAKY); false"], resume: ["true"]}`,
				p.start(leaky, c.arg)),
				"pause.yaml": "steps: [{fault: pause, at: 1s, for: 200ms, target: n1}]"})
		})
	}
	t.Run("in a night in namespaces", func(t *testing.T) {
		needLocalRuntime(t)
		t.Parallel()
		plant(t, "LEAKY_OPTION").search("suite night.yaml", map[string]string{
			"s.yaml": leakySystem + "port: 9000\nbinary: " + leaky + `
node: {args: [":9000", "{{.Options.password}}"], data: /data}`,
			"night.yaml": leakySettings + "systems: [s.yaml]\nworkloads: [register]\nseeds: [1]\n" +
				"nodes: 1\nruntime: local\nfaults: [{name: none, faults: [none]}]\ncontrols: false"})
	})
	t.Run("in the containers of a Compose file", func(t *testing.T) {
		testenv.NeedDocker(t, docker.Connect)
		t.Parallel()
		p := plant(t, "LEAKY_OPTION", "LEAKY_PASSED_ON", "ARG", "COMMAND", "DSN", "LABEL", "HEALTH")
		p.search(leakyTest+"--faults none", map[string]string{
			"s.yaml":      leakySystem + "port: 9000\ncompose: {file: compose.yml, nodes: [store]}",
			"compose.yml": leakyCompose, "leaky": readFile(t, leaky),
			".env":      "ROLE=follower\nDOT_ENV=" + p.secret(".env"),
			"store.env": "LEAKY_B=" + p.secret("env_file"),
			"Dockerfile": "FROM scratch\nARG LEAKY_ARG\nENV LEAKY_C=$LEAKY_ARG\nCOPY leaky /\n" +
				`ENTRYPOINT ["/leaky"]`,
		})
		if !strings.Contains(readFile(t, p.dir, "store/latest/nodes/n1.inspect.json"), "=follower") {
			t.Error("an ordinary setting is hidden")
		}
	})
}

// planted is a raftcheck with secrets.
type planted struct {
	command
	t       *testing.T
	secrets map[string]string // by origin
	hidden  int               // the placeholders that have been seen
}

// plant returns a raftcheck in a new directory, with a secret in each of the variables.
func plant(t *testing.T, variables ...string) *planted {
	p := &planted{command: raftcheck, t: t, secrets: map[string]string{}}
	p.dir, p.env = t.TempDir(), []string{"XDG_STATE_HOME=" + t.TempDir()}
	for _, name := range variables {
		p.env = append(p.env, name+"="+p.secret(name))
	}
	for login := range 500 { // by the number of earlier requests
		sum := sha256.Sum256(fmt.Append(nil, login))
		p.secrets[fmt.Sprint("login ", login)] = fmt.Sprintf("%x+/%x", sum[:6], sum[6:12])
	}
	return p
}

// secret returns a new secret, with characters that encodings change.
func (p *planted) secret(origin string) string {
	rng := rand.New(rand.NewPCG(1, uint64(len(p.secrets))))
	p.secrets[origin] = fmt.Sprintf("%012x+/=%012x", rng.Uint64N(1<<48), rng.Uint64N(1<<48))
	return p.secrets[origin]
}

// start starts the store with the secrets of p, and returns its address.
func (p *planted) start(leaky, arg string) string {
	cmd := exec.Command(leaky, "127.0.0.1:0", arg)
	cmd.Env = p.env
	out, err := cmd.StdoutPipe()
	must(p.t, err)
	must(p.t, cmd.Start())
	address, err := bufio.NewReader(out).ReadString('\n')
	done := make(chan struct{})
	go func() { _, _ = io.Copy(io.Discard, out); close(done) }()
	p.t.Cleanup(func() { _ = cmd.Process.Kill(); <-done; _ = cmd.Wait() })
	must(p.t, err)
	return strings.TrimSpace(address)
}

// search writes files, runs a command line that makes one run, bundles that run, and checks all
// output.
func (p *planted) search(line string, files map[string]string) {
	files["settings.yaml"] = leakySettings
	for name, text := range files {
		addFile(p.t, filepath.Join(p.dir, name), text)
	}
	_, stdout, stderr := p.run(p.t, strings.Fields(line)...)
	p.check("the terminal", []byte(stdout+stderr))
	runs, _ := filepath.Glob(filepath.Join(p.dir, "store/2*"))
	ofDoctor, _ := filepath.Glob(filepath.Join(p.dir, "store/doctor/2*"))
	if runs = append(runs, ofDoctor...); len(runs) == 0 {
		p.t.Fatal("no run was saved")
	}
	if code, _, _ := p.run(p.t, "bundle", runs[0], "--out", "store/run.zip"); code != 0 {
		p.t.Error("the run has no bundle")
	}
	if p.checkFiles(os.DirFS(filepath.Join(p.dir, "store"))); p.hidden == 0 {
		p.t.Error("no secret has reached the filters")
	}
}

func (p *planted) checkFiles(dir fs.FS) {
	must(p.t, fs.WalkDir(dir, ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() {
			return err
		}
		data, err := fs.ReadFile(dir, name)
		if archive, err := zip.NewReader(bytes.NewReader(data), int64(len(data))); err == nil {
			p.checkFiles(archive)
		}
		if packed, err := gzip.NewReader(bytes.NewReader(data)); err == nil {
			data, err = io.ReadAll(packed)
			must(p.t, err)
		}
		p.check(name, data)
		return err
	}))
}

// check looks for each secret in each encoding. Either half of a secret counts.
func (p *planted) check(name string, data []byte) {
	p.hidden += bytes.Count(data, []byte("[secret]"))
	for origin, value := range p.secrets {
		quoted, _ := json.Marshal(value)
		forms := []string{value[:12], value[len(value)-12:], url.QueryEscape(value), string(quoted),
			html.EscapeString(value)}
		for offset := range 3 {
			forms = append(forms, base64.StdEncoding.EncodeToString([]byte(value[offset:][:9])),
				base64.StdEncoding.EncodeToString([]byte(value[len(value)-11+offset:][:9])))
		}
		for _, form := range forms {
			if i := bytes.Index(data, []byte(form)); i >= 0 {
				p.t.Errorf("%s has the secret of %s: %q", name, origin,
					data[max(0, i-80):min(len(data), i+80)])
				return
			}
		}
	}
}
