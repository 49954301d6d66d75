package compose

import (
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/raftcheck/raftcheck/harness/deploy"
)

// project writes files into a new directory, and returns the path of its compose.yml.
func project(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return filepath.Join(dir, "compose.yml")
}

const whole = `
name: p
services:
  a:
    image: store:${TAG}
    container_name: first
    command: serve --name "${NAME:-none}"
    env_file: a.env
    user: "70"
    restart: on-failure
    ports: ["8001:80"]
    volumes: ["./old:/data", "./a.env:/etc/a.env:ro", "logs:/logs"]
    configs: [{source: conf, target: /etc/conf}]
    tmpfs: ["/run:size=1m"]
    networks: {net: {ipv4_address: 172.20.0.2, aliases: [seed]}}
    depends_on: {job: {condition: service_completed_successfully}}
    healthcheck: {test: "true", interval: 1s, timeout: 1s, retries: 2}
  job: {image: tools}
  extra: {image: tools, profiles: [more]}
  unused: {image: tools, privileged: true, env_file: missing.env}
configs: {conf: {content: "peers=172.20.0.2"}}
volumes: {logs: {}}
networks: {net: {ipam: {config: [{subnet: 172.20.0.0/24}]}}}
`

func TestReadsAFileAsPeopleSaveIt(t *testing.T) {
	for name, text := range map[string]string{
		"plain": whole, "from Windows": "\uFEFF" + strings.ReplaceAll(whole, "\n", "\r\n"),
	} {
		file := project(t, map[string]string{"compose.yml": text, ".env": "TAG=7\nNAME=x",
			"a.env": "A=1", "old/log": "the user's data"})
		c, err := Read(t.Context(), Request{Files: []string{file},
			Kinds:    []Kind{{Services: []string{"a"}, Data: []string{"/data"}}},
			Profiles: []string{"more"}, Env: map[string]string{"NAME": "a b"}})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		want := deploy.Service{
			Name: "a", Origin: "a", Ports: []int{80},
			Image: "store:7", Command: []string{"serve", "--name", "a b"}, User: "70",
			Env: map[string]string{"A": "1"}, Hostname: "a", DataHidesImage: true,
			Aliases: []string{"a", "a.p_net", "first", "first.p_net", "seed", "seed.p_net"},
			Addrs:   []netip.Addr{netip.MustParseAddr("172.20.0.2")}, Restarts: true,
			FromEnvFile: []string{"A"}, Copies: []string{filepath.Join(filepath.Dir(file), "a.env")},
			Data: "/data", DataVolume: filepath.Join(filepath.Dir(file), "old"),
			Volumes: []deploy.Volume{{Name: "p_logs", Path: "/logs"}},
			Tmpfs:   map[string]string{"/run": "size=1m"},
			Files: []deploy.File{
				{Path: "/etc/a.env", Mode: fs.FileMode(0o600), Content: "A=1", Copied: true},
				{Path: "/etc/conf", Mode: 0o444, Content: "peers=172.20.0.2"}},
			Needs: map[string]deploy.Condition{"job": deploy.Completed},
			Health: &deploy.Health{Test: []string{"CMD-SHELL", "true"}, Limit: 4 * time.Second,
				Timeout: time.Second},
		}
		diff := cmp.Diff(c.Nodes[0], want, cmpopts.EquateEmpty(), cmpopts.EquateComparable(netip.Addr{}))
		if diff != "" || len(c.Others) != 2 {
			t.Errorf("%s: %d other services, want extra and job; -got +want:\n%s", name, len(c.Others), diff)
		}
	}
}

func TestRefusesByName(t *testing.T) {
	for keys, want := range map[string]string{
		"privileged: true":     "service a: an isolated run does not support privileged",
		"network_mode: host":   "network_mode: host",
		"cap_add: [NET_ADMIN]": "cap_add: NET_ADMIN",
		`volumes: ["/var/run/docker.sock:/var/run/docker.sock"]`: "the socket /var/run/docker.sock",
		"scale: 0":   "it has no replicas",
		"user: root": "set node.data",
		"volumes: [/data]}\n  b: {image: other, volumes: [/data]": "a and b differ in image",
	} {
		text, nodes := "services:\n  a: {image: store, "+keys+"}", []string{"a"}
		if strings.Contains(keys, "b:") {
			nodes = append(nodes, "b")
		}
		_, err := Read(t.Context(),
			Request{Files: []string{project(t, map[string]string{"compose.yml": text})},
				Kinds: []Kind{{Services: nodes}}})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", keys, err, want)
		}
	}
}

func TestValuesOfEnvFileAreSecretUnlessTheyArePlainSettings(t *testing.T) {
	file := project(t, map[string]string{
		"compose.yml": `services: {first-node: {image: x, env_file: .env, volumes: [/data],
  environment: {DB_PASS: "${DB_PASS}", OWN: written-in-the-file}}}`,
		".env": "DB_PASS=tiger\nDSN=db://u:p@h\nROLE=follower\nSEED=first-node\nTOKEN_TTL=3600\n" +
			"USE_TOKEN=true\nOWN=replaced",
	})
	c, err := Read(t.Context(), Request{Files: []string{file},
		Kinds: []Kind{{Services: []string{"first-node"}}}})
	if err != nil {
		t.Fatal(err)
	}
	want := [][]string{{"DB_PASS", "DSN", "ROLE", "SEED", "TOKEN_TTL", "USE_TOKEN"},
		{"db://u:p@h", "p", "tiger"}}
	if d := cmp.Diff([][]string{c.Nodes[0].FromEnvFile, c.Secrets()}, want); d != "" {
		t.Errorf("(-got +want)\n%s", d)
	}
}
