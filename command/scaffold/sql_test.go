package scaffold

import (
	"regexp"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described"
)

const (
	asPostgres = "postgres: user: postgres"
	asHTTP     = "get:"
	asOption   = ` password: "{{.Options.password}}" password: env:POSTGRES_PASSWORD`
)

var sqlCases = []struct{ name, services, want string }{
	{"a port", `a: {build: ., expose: [8008, 5432]}`, "5432 " + asPostgres},
	{"a command", `a: {image: s, command: postgres -c port=6000}`, "6000 " + asPostgres},
	{"a health check", `a: {image: s, healthcheck: {test: mysqladmin ping}}`,
		"3306 mysql: user: root"},
	{"a variable", `a: {image: s, environment: [MYSQL_ROOT_PASSWORD=pw, MYSQL_USER=u]}`,
		"3306 mysql: user: root password: pw"},
	{"a user with a database", `a: {image: bitnami/mariadb-galera, environment: [MARIADB_USER=u,
  MARIADB_ROOT_PASSWORD=r, MARIADB_DATABASE=d, "MARIADB_PASSWORD=${NOT_SET:-pw}"]}`,
		"3306 mysql: user: u database: d password: pw"},
	{"a password is no template", `a: {image: postgres, environment: {POSTGRES_PASSWORD: "{{$$"}}`,
		"5432 " + asPostgres + ` password: "{{\"{{\"}}$"`},
	{"an env file", `a: {image: postgres, env_file: .env}`, "5432 " + asPostgres + asOption},
	{"an interpolated password", `a: {image: postgres, environment: {POSTGRES_PASSWORD: "${PW:-x}"}}`,
		"5432 " + asPostgres + ` password: "{{.Options.password}}" password: env:PW`},
	{"an unset variable", `a: {image: postgres, environment: [POSTGRES_PASSWORD=$NOT_SET]}`,
		"5432 " + asPostgres + ` password: "{{.Options.password}}" password: env:NOT_SET`},
	{"a partly interpolated password", `a: {image: postgres, environment: [POSTGRES_PASSWORD=$PW-1]}`,
		"5432 " + asPostgres + asOption},
	{"a password file", `a: {image: postgres, environment: [POSTGRES_PASSWORD_FILE=/pw]}`,
		"5432 " + asPostgres + asOption},
	{"etcd in the image of Patroni", three(`e#: {image: patroni, command: etcd, expose: [2379]}
pg#: {image: patroni, expose: [8008], depends_on: [e1]}`),
		"true false 2379 false true 5432 " + asPostgres + " failover: standby"},
	{"CockroachDB", three(`r#: {image: cockroachdb/cockroach, ports: [8080],
  command: "start --listen-addr=:26357 --sql-addr=:2600#"}`),
		"[26001, 26002, 26003] postgres: user: root database: defaultdb"},
	{"YugabyteDB", three(`m#: {image: yugabytedb/yugabyte, command: bin/yb-master, expose: [7000]}
t#: {image: yugabytedb/yugabyte, command: bin/yb-tserver --to=m1, expose: [9000]}`),
		"true false 7000 false true 5433 postgres: user: yugabyte database: yugabyte"},
	{"TiDB", three(`pd#: {image: pingcap/pd, expose: [2379]}
kv#: {image: pingcap/tikv, command: --pd=pd1}`) + `db: {image: pingcap/tidb, command: --path=pd1}`,
		"true false 2379 false true 4000 false false mysql: user: root database: test"},
	{"bystanders", three(`pd#: {image: pingcap/pd, expose: [2379]}`) + `
db: {image: pingcap/tidb, command: --path=pd1, ports: [4000]}
page: {image: pingcap/tidb-vision, command: --pd=pd1, ports: [8010]}
spark: {image: pingcap/tispark, scale: 2, depends_on: [pd1]}`,
		"true false 2379 false true 4000 mysql: user: root database: test"},
	{"the variables of psql", `a: {image: postgres, environment: [PGUSER=u, PGDATABASE=d]}`,
		"5432 postgres: user: u database: d"},
	{"a primary with standbys", `master: {image: mysql}
standby: {image: mysql, scale: 2, command: follow master}`,
		"3306 mysql: user: root failover: standby"},
	{"Galera has no standbys", `a: {image: galera, scale: 3}`, "3306 mysql: user: root"},
	{"Percona's MySQL", `a: {image: percona/percona-xtradb-cluster}`, "3306 mysql: user: root"},
	{"Percona's MongoDB", `a: {image: percona/percona-server-mongodb}`, "8080 " + asHTTP},
	{"a common port", `a: {image: s, expose: [4000]}`, "4000 " + asHTTP},
	{"a tool beside the database", `a: {image: adminer, ports: [80], depends_on: [db]}
db: {image: postgres}`, "5432 " + asPostgres},
	{"a store shares the variables of its database", `db: {image: postgres, env_file: .env}
s: {image: s, scale: 3, env_file: .env, ports: [80], depends_on: [db]}`, "80 " + asHTTP},
	{"a single store with a database", `db: {image: mysql, volumes: [/var/lib/mysql]}
s: {image: s-mysql, ports: [80], depends_on: [db]}`, "80 " + asHTTP},
	{"a store with a replicated database", `db: {image: mysql, scale: 3, expose: [3306]}
s: {image: s, scale: 3, ports: [80], depends_on: [db]}`, "true false 3306 false true 80 " + asHTTP},
	{"a store with a database elsewhere", `s: {image: s, env_file: .env, environment: [PGHOST=h]}`,
		"8080 " + asHTTP},
}

func TestSQLGuesses(t *testing.T) {
	keys := regexp.MustCompile(`(?m)^ *(?:(?:votes|serves|port): |` +
		`((?:postgres|mysql|user|database|password|failover|get):))([^#\n]*)`)
	for _, c := range sqlCases {
		t.Run(c.name, func(t *testing.T) {
			out := draftOf(t, c.services,
				map[string]string{".env": "POSTGRES_PASSWORD=hidden\nPW=hidden\n"})
			var values []string
			for _, m := range keys.FindAllStringSubmatch(out, -1) {
				values = append(values, strings.TrimSpace(m[1]+m[2]))
			}
			if got := strings.Join(values, " "); got != c.want || strings.Contains(out, "hidden") {
				t.Errorf("got %q, want %q and no secret in\n%s", got, c.want, out)
			}
			if strings.Contains(out, "program:") != strings.HasSuffix(c.want, asHTTP) {
				t.Errorf("want a client program only for an unknown protocol in\n%s", out)
			}
			if strings.Contains(out, "\nfailover:") && strings.Contains(out, "Raft") {
				t.Errorf("the draft for standbys speaks of Raft:\n%s", out)
			}
			if _, err := described.New(sut.Ref{Name: "store.yaml", Spec: out}); err != nil {
				t.Errorf("open the draft: %v", err)
			}
		})
	}
}
