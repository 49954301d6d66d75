package scaffold

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/command/scaffold/apidraft"
)

// three returns the line of a service three times, with 1, 2 and 3 in place of #.
func three(line string) (lines string) {
	for _, n := range []string{"1", "2", "3"} {
		lines += strings.ReplaceAll(line, "#", n) + "\n"
	}
	return lines
}

func TestGuesses(t *testing.T) {
	guessed := regexp.MustCompile(`(?m)^ *(?:nodes|services|votes|serves|data|port): ([^#\n]*)(.*)`)
	for _, c := range []struct{ name, services, override, want string }{
		{name: "replicas count, and a proxy of another program is no node",
			services: `member: {image: s, scale: 3}
base: {image: s, scale: 0}
proxy: {image: p, ports: [80], depends_on: [member]}`,
			want: `[member] ? ?`},
		{name: "one service builds the image of all, and numbers set the order",
			services: `n10: {image: s}
n2: {image: s}
n1: {image: s, build: .}`,
			want: `[n1, n2, n10] ? ?`},
		{name: "the node that forms the cluster comes before the nodes that join",
			services: three(`peer#: {image: s, command: serve --join seed}`) +
				`seed: {image: s, command: serve --bootstrap}`,
			want: `[seed, peer1, peer2, peer3] ? ?`},
		{name: "IDs set the order of nodes with proper names",
			services: `ann: {image: s, command: --id 3}
bob: {image: s, command: --id 1}
cy: {image: s, command: --id 2}`,
			want: `[bob, cy, ann] ? ?`},
		{name: "each node has its own data and port",
			services: three(`n#: {image: s, command: "--raft-addr :70 --data /v/n#/db", ports: [70, 8#], volumes: [/v/n#]}`),
			want:     `[n1, n2, n3] [/v/n1, /v/n2, /v/n3] [81, 82, 83]`},
		{name: "a port for gRPC loses to another published port",
			services: three(`n#: {image: s, ports: [61, 62], environment: {GRPC_PORT: 61}}`),
			want:     `[n1, n2, n3] ? 62`},
		{name: "the Dockerfile of a build names the port and the data",
			services: three(`n#: {build: {dockerfile_inline: "FROM s\nEXPOSE 81\nVOLUME /state"}}`),
			want:     `[n1, n2, n3] /state 81`},
		{name: "a worker that publishes only the ports of the cluster is no proxy",
			services: `s: {image: s, scale: 3, command: "run --server --join=s:70", ports: [70, 80]}
agent: {image: s, scale: 2, command: "run --join=s:70", ports: [70]}`,
			want: `[s] true true ? 80 [agent] false false 70`},
		{name: "sources, certificates and logs are no data",
			services: three(`n#: {build: ., volumes: [".:/app", "./c:/store/certs", "./l:/logs"]}`),
			want:     `[n1, n2, n3] ? ?`},
		{name: "an override file counts, and a setting outweighs a volume",
			services: `s: {image: s, scale: 3, volumes: [/data]}`,
			override: `services: {s: {environment: {DATA_DIR: /state}}}`,
			want:     `[s] /state ?`},
		{name: "subcommands tell kinds apart, and the voters need not be the largest kind",
			services: three(`zone#: {image: s, command: s zone}`) +
				`area: {image: s, scale: 5, command: "s area --to=zone1:50", expose: [80]}`,
			want: `[zone1, zone2, zone3] true false ? ? [area] false true 80`},
		{name: "a variable tells kinds of the same name apart",
			services: three(`k#: {image: s, environment: {ROLES: broker, VOTERS: k11}}`) +
				three(`k1#: {image: s, environment: {ROLES: controller, VOTERS: k11}}`),
			want: `[k11, k12, k13] true false ? ? [k1, k2, k3] false true ?`},
		{name: "a member without a vote serves beside the voters",
			services: three(`n#: {image: s}`) + `n4: {image: s, command: --non-voter --join n1}`,
			want:     `[n1, n2, n3] true true ? ? [n4] false true ?`},
		{name: "a page of the same publisher is no node",
			services: three(`n#: {image: acme/s, expose: [70]}`) +
				`lens: {image: acme/lens, command: --to n1, ports: [80]}`,
			want: `[n1, n2, n3] ? 70`},
		{name: "a container that only idles is no node",
			services: three(`n#: {image: s}`) +
				`box: {image: s, command: sleep infinity, volumes: [/keys], depends_on: [n1]}`,
			want: `[n1, n2, n3] ? ?`},
		{name: "jobs, tools and services with a profile are no nodes",
			services: three(`n#: {image: s, depends_on: {own#: {condition: service_completed_successfully}}}
own#: {image: s}
exporter#: {image: e, command: n#}`) + `setup: {image: s, command: form n1}
ui: {image: s, ports: [80], depends_on: [n1]}
n4: {image: s, profiles: [more]}`,
			want: `[n1, n2, n3] [own1, own2, own3, setup] ? ?`},
	} {
		t.Run(c.name, func(t *testing.T) {
			files := map[string]string{}
			if c.override != "" {
				files["compose.override.yaml"] = c.override
			}
			out := draftOf(t, c.services, files)
			var got []string // the guesses, and ? for a question
			for _, m := range guessed.FindAllStringSubmatch(out, -1) {
				switch {
				case strings.HasPrefix(m[2], "# TODO: a guess: "):
					got = append(got, strings.TrimSpace(m[1]))
				case strings.HasPrefix(m[2], "# TODO: "):
					got = append(got, "?")
				default:
					t.Errorf("%q has no TODO", m[0])
				}
			}
			if diff := cmp.Diff(strings.Join(got, " "), c.want); diff != "" {
				t.Errorf("-got +want:\n%s", diff)
			}
		})
	}
}

// draftOf returns the draft for a Compose file with services, beside other files.
func draftOf(t *testing.T, services string, files map[string]string) string {
	t.Helper()
	t.Chdir(t.TempDir())
	files["compose.yaml"] = strings.ReplaceAll("services:\n"+services, "\n", "\n  ")
	for name, text := range files {
		if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	var out strings.Builder
	if err := Write(t.Context(), &out, ".", apidraft.Draft{}); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestUnsetVariablesAreNamed(t *testing.T) {
	for _, service := range []string{
		"{image: '${RAFTCHECK_UNSET}'}", // Compose refuses the file
		"{image: s, command: 'run $RAFTCHECK_UNSET ${OPTIONAL:-} ${OTHER-1} $$ESCAPED'}",
	} {
		t.Chdir(t.TempDir())
		if err := os.WriteFile("compose.yaml", []byte("services: {s: "+service+"}"), 0o644); err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		if err := Write(t.Context(), &out, "compose.yaml", apidraft.Draft{}); err != nil {
			out.WriteString(err.Error())
		}
		if !strings.Contains(out.String(), "empty: RAFTCHECK_UNSET;") {
			t.Errorf("the output for %s does not name only the unset variable:\n%s", service, &out)
		}
	}
}
