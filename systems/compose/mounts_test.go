package compose

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/deploy"
)

// readPair reads a project whose nodes are a and b, with their data in /data.
func readPair(t *testing.T, files map[string]string) (*deploy.Cluster, error) {
	t.Helper()
	return Read(t.Context(), Request{Files: []string{project(t, files)},
		Kinds: []Kind{{Services: []string{"a", "b"}, Data: []string{"/data"}}}})
}

func TestOldDataIsNoFirstState(t *testing.T) {
	for _, c := range []struct{ name, a, b, copied, said string }{
		{"a parent of the data is copied without data and runs", "./a:/data, .:/app:ro", "./b:/data",
			"/app/compose.yml /app/conf/x", ""},
		{"another service mounts the data", "./a:/data", "/data, ./a:/peer", "", ""},
		{"the path is right for one node only", "./a:/data", "./b:/var/b", "", "set node.data to /var/b"},
		{"a second directory has a log", "/data, ./a:/wal", "/data", "", "data of a former cluster"},
		{"a part of the data is mounted", "", "./b:/data/wal", "", "begin empty: ./b;"},
		{"nodes share settings below the data", "./conf:/data/c", "./conf:/data/c",
			"/data/c/x /data/c/x", "copies of the writable directories ./conf,"},
		{"nodes share logs below the data", "./a:/data/w", "./a:/data/w", "", "begin empty: ./a;"},
		{"nodes share the data", "./a:/data", "./a:/data", "", "each node has its own disk"},
	} {
		d, err := readPair(t, map[string]string{"a/0.wal": "\x00", "b/state": "old", "conf/x": "x",
			"store/run/raftcheck.log": "x", "store/run/config.json": "x",
			"compose.yml": fmt.Sprintf("services:\n  a: {image: x, volumes: [%s]}\n"+
				"  b: {image: x, volumes: [%s]}", c.a, c.b)})
		if d == nil {
			t.Fatal(err)
		}
		var copied []string
		for _, n := range d.Nodes {
			for _, v := range n.Volumes {
				n.Files = append(n.Files, deploy.FilesAt(v.Path, v.Files)...)
			}
			for _, f := range n.Files {
				if f.Mode.IsRegular() {
					copied = append(copied, f.Path)
				}
			}
		}
		said := fmt.Sprint(d.Notes, err)
		if strings.Join(copied, " ") != c.copied || !strings.Contains(said, c.said) ||
			c.said == "" && said != "[] <nil>" {
			t.Errorf("%s: copied %q and said %q, want %q and %q", c.name, copied, said, c.copied, c.said)
		}
	}
}

func TestNotesNameWhatARunLeavesOut(t *testing.T) {
	d, err := readPair(t, map[string]string{"compose.override.yaml": "", "compose.yml": `
services:
  a: {image: x, tty: true, volumes: ["own:/data"], deploy: {resources: {limits: {memory: 1g}}}}
  b: {image: x, depends_on: {debug: {condition: service_started, required: false}}}
  proxy: {image: y, dns: 10.0.0.1}
  debug: {image: y, profiles: [debug]}
volumes: {own: {external: true}, unused: {driver: nfs}}`})
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"these keys have no effect in a run: deploy.resources, tty, volumes.*.external",
		"these services are not started unless compose.services names them: proxy",
		"`docker compose up` also reads compose.override.yaml; to test that cluster, add it to " +
			"compose.file"}
	if !slices.Equal(d.Notes, want) || len(d.Others) > 0 {
		t.Errorf("got %q and %d other services, want %q and none", d.Notes, len(d.Others), want)
	}
}

func TestContentsOfSecretsAreSecret(t *testing.T) {
	d, err := readPair(t, map[string]string{".env": "P=tiger", "login": "leader\npassword: lion\n",
		"raw": "\xffraw\nkey ", "compose.yml": `
services: {a: {image: x, secrets: [login, pass, raw], configs: [c]}, b: {image: x}}
secrets: {login: {file: login}, pass: {environment: P}, raw: {file: raw}}
configs: {c: {content: not-a-secret}}`})
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"lion", "password: lion", "tiger", "\xffraw\nkey "}
	if !slices.Equal(d.Secrets(), want) {
		t.Errorf("got %q, want %q", d.Secrets(), want)
	}
}

func TestASpareGetsItsOwnDirectoryOfSettings(t *testing.T) {
	d, err := readPair(t, map[string]string{"a/id": "id=1", "b/id": "id=2", "a/zone": "east",
		"b/zone": "west", "compose.yml": `services: {a: {image: x, volumes: ["./a:/conf:ro"]},
  b: {image: x, volumes: ["./b:/conf:ro"]}}`})
	if err != nil {
		t.Fatal(err)
	}
	s, unclear := d.Spare(3, netip.MustParseAddr("10.0.0.3"))
	id := s.Volumes[0].Files[1].Content
	if id != "id=3" || !slices.Equal(unclear.Files, []string{"/conf/zone"}) {
		t.Errorf("got %q with %q unclear, want id=3 with /conf/zone unclear", id, unclear.Files)
	}
}

func TestAVolumeMayHaveAOneLetterName(t *testing.T) {
	d, err := readPair(t, map[string]string{"compose.yml": `
name: p
services:
  a: {image: x, volumes: ["d:/data"]}
  b: {image: x, volumes: ["e:/conf:ro"]}
volumes: {d: {}, e: {}}`})
	if err != nil {
		t.Fatal(err)
	}
	if a := d.Nodes[0]; a.DataVolume != "p_d" || len(a.Volumes) > 0 {
		t.Errorf("got the data volume %q and %+v, want only p_d", a.DataVolume, a.Volumes)
	}
	if v := d.Nodes[1].Volumes[0]; v.Name != "p_e" || v.Path != "/conf" || !v.ReadOnly {
		t.Errorf("got %+v, want p_e read-only at /conf", v)
	}
}
