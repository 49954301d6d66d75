package compose

import (
	"slices"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/deploy"
)

// readWith reads a project whose only node has the given keys. top has keys of the top level.
func readWith(t *testing.T, keys, top, dotEnv string) (*deploy.Cluster, error) {
	t.Helper()
	file := project(t, map[string]string{".env": dotEnv, "Dockerfile": "FROM scratch",
		"compose.yml": "services:\n  first-node: {volumes: [/data], " + keys + "}\n" + top,
		"other.yml":   `services: {base: {image: x, environment: {A: "${V}"}}}`,
		"app.env":     "A=${V}"})
	return Read(t.Context(), Request{Files: []string{file},
		Env:   map[string]string{"GIVEN": "by-a-file"},
		Kinds: []Kind{{Services: []string{"first-node"}}}})
}

func TestAValueFromTheCallerIsSecretWhereverItIsUsed(t *testing.T) {
	const value = "Zq81-xPw7-nK2m"
	for _, c := range []struct{ keys, top string }{
		{keys: `image: x, environment: {A: "${V}"}`},
		{keys: `image: x, environment: ["A=db://u:$V@h"]`},
		{keys: `image: x, environment: {A: "${UNSET:-${V:?}}"}`},
		{keys: `image: x, environment: [V]`},
		{keys: `image: x, environment: {V: }`},
		{keys: `image: x, env_file: app.env`},
		{keys: `image: x, command: "serve --auth=${V}"`},
		{keys: `image: x, entrypoint: [serve, "${V:-none}"]`},
		{keys: `image: x, labels: {a: "${V}"}`},
		{keys: `image: x, healthcheck: {test: "ping -a ${V}"}`},
		{keys: `build: {context: ., args: {A: "${V}"}}`},
		{keys: `build: {context: ., args: [V]}`},
		{keys: `extends: {file: other.yml, service: base}`},
		{`image: x, depends_on: [base]`, `include: [other.yml]`},
		{`image: x, configs: [c]`, `configs: {c: {content: "auth ${V}"}}`},
		{`image: x, configs: [c]`, `configs: {c: {environment: V}}`},
		{`image: x, secrets: [c]`, `secrets: {c: {environment: V}}`},
	} {
		for origin, dotEnv := range map[string]string{"environment": "", ".env": "V=" + value} {
			t.Run(origin+" "+c.keys+c.top, func(t *testing.T) {
				if dotEnv == "" {
					t.Setenv("V", value)
				}
				cluster, err := readWith(t, c.keys, c.top, dotEnv)
				if err != nil {
					t.Fatal(err)
				}
				if got := cluster.Secrets(); !slices.Contains(got, value) {
					t.Errorf("the secrets are %q", got)
				}
			})
		}
	}
}

func TestSettingsFromTheCallerStayVisible(t *testing.T) {
	t.Setenv("PWD", t.TempDir())
	t.Setenv("UNUSED_TOKEN", "Zq81-xPw7-nK2m")
	c, err := readWith(t, `image: "store:${TAG}", environment: [ROLE, OWN=written-in-the-file],
    command: "$SEED $TTL $PWD $GIVEN ${UNSET:-default-of-the-file} $COMPOSE_PROJECT_NAME"`, "",
		"TAG=v2-4f2a9c1e\nROLE=follower\nSEED=first-node:2380\nTTL=3600s")
	if err != nil {
		t.Fatal(err)
	}
	if got := c.Secrets(); len(got) > 0 {
		t.Errorf("the secrets are %q", got)
	}
}

func TestPartsOfAVariableAreSecretToo(t *testing.T) {
	c, err := readWith(t, `image: x, command: "serve $FLAGS", environment: [DSN, DB_PASSWORD]`, "",
		"FLAGS=-a Zq81-xPw7\nDSN=db://ann:opensesame@10.0.0.5/x\nDB_PASSWORD=tiger")
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"Zq81-xPw7", "opensesame", "tiger"} {
		if got := c.Secrets(); !slices.Contains(got, want) {
			t.Errorf("the secrets %q lack %s", got, want)
		}
	}
}

func TestAPlainValueIsSecretIfItIsAssignedToACredential(t *testing.T) {
	for _, c := range []struct{ keys, top, want string }{
		{`environment: {DB_PASSWORD: "${V}"}`, "", "tiger"},
		{`environment: {PASSWORD_OF_ANN: "${V}1"}`, "", "tiger1"},
		{`environment: {DSN: "db://ann:${V}@h"}`, "", "tiger"},
		{`environment: {FLAGS: "-v --password=${V}"}`, "", "tiger"},
		{`command: [serve, --requirepass, "${V}"]`, "", "tiger"},
		{`healthcheck: {test: "ping --api-key ${V}"}`, "", "tiger"},
		{`build: {context: ., args: {TOKEN: "${V}"}}`, "", "tiger"},
		{`configs: [c]`, `configs: {c: {content: "secret: ${V}"}}`, "tiger"},
		{`environment: {NAME: "${V}", PASSWORD: written-in-the-file}`, "", ""},
		{`environment: {TOKEN_TTL: "${N}", KEY_PREFIX: "${V}"}`, "", ""},
		{`environment: {ETCD_INITIAL_CLUSTER_TOKEN: "${V}"}`, "", ""},
		{`command: "etcd --initial-cluster-token ${V} --no-password --port=${N}"`, "", ""},
	} {
		cluster, err := readWith(t, "image: x, "+c.keys, c.top, "V=tiger\nN=3600")
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(cluster.Secrets(), " "); got != c.want {
			t.Errorf("%s: got %q, want %q", c.keys, got, c.want)
		}
	}
}

func TestAnErrorQuotesNoSecret(t *testing.T) {
	_, err := readWith(t, `image: x, ports: ["${V}"]`, "", "V=Zq81xPw7nK2m")
	if err == nil || !strings.Contains(err.Error(), "[secret]") {
		t.Errorf("got %v", err)
	}
}

func TestAnErrorInAnEnvFileDoesNotQuoteTheLine(t *testing.T) {
	for _, line := range []string{`V="Zq81xPw7`, `V!=Zq81xPw7`, `Zq81xPw7$`} {
		for _, name := range []string{".env", "app.env"} {
			file := project(t, map[string]string{name: line,
				"compose.yml": "services: {a: {image: x, env_file: [{path: app.env, required: false}]}}"})
			_, err := Read(t.Context(),
				Request{Files: []string{file}, Kinds: []Kind{{Services: []string{"a"}}}})
			if err == nil || strings.Contains(err.Error(), "Zq81") ||
				!strings.Contains(err.Error(), name+": line ") {
				t.Errorf("%s in %s: got %v, want the file and the line's number alone", line, name, err)
			}
		}
	}
}

func TestVariablesThatAreNotSetAreNamed(t *testing.T) {
	c, err := readWith(t, `image: x, command: "$FIRST ${THIRD:-3}", environment: [SECOND]`, "", "")
	if err != nil {
		t.Fatal(err)
	}
	if notes := strings.Join(c.Notes, "\n"); !strings.Contains(notes, "empty: FIRST and SECOND;") {
		t.Errorf("the notes are %q", notes)
	}
}
