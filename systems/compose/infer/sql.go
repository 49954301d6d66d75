package infer

import (
	"cmp"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// product is a family of SQL servers: how to recognize them, and their defaults.
type product struct {
	protocol string // the key of a system file
	// programs are words in the names of its images, servers and tools.
	programs vocabulary
	// variables matches the variables that configure a server.
	variables *regexp.Regexp
	port      int
	// commonPort says that other programs often use the port too.
	commonPort bool
	// hasOneWriter says that several servers are always a primary and its standbys.
	hasOneWriter         bool
	user, database, data string
}

// products lists the known families. The first match wins, so a family comes before the families
// whose names and tools it borrows.
var products = []product{
	{protocol: "postgres", programs: "cockroach cockroachdb", port: 26257,
		user: "root", database: "defaultdb", data: "/cockroach/cockroach-data"},
	{protocol: "postgres", programs: "yugabyte yugabyted yugabytedb ysqlsh", port: 5433,
		commonPort: true, user: "yugabyte", database: "yugabyte"},
	{protocol: "mysql", programs: "tidb", port: 4000, commonPort: true,
		user: "root", database: "test"},
	{protocol: "postgres", port: 5432, user: "postgres", data: "/var/lib/postgresql/data",
		hasOneWriter: true,
		programs:     "postgres postgresql patroni spilo postgis timescaledb citus psql isready",
		variables:    regexp.MustCompile(`^(PGDATA|PATRONI_\w+|POSTGRES(QL)?_(PASSWORD|INITDB_ARGS))$`)},
	{protocol: "mysql", port: 3306, user: "root", data: "/var/lib/mysql",
		programs:  "mysql mysqld mysqladmin mariadb mariadbd galera percona xtradb",
		variables: regexp.MustCompile(`^(MYSQL|MARIADB)_(ROOT_PASSWORD|ALLOW_EMPTY)|^WSREP_`)},
}

// companions names programs that are deployed beside SQL servers, often in the same image or with
// the same variables. They are neither SQL servers nor applications.
const companions vocabulary = "etcd consul zookeeper pd tikv garbd haproxy proxysql maxscale " +
	"pgbouncer pgpool adminer pgadmin phpmyadmin pmm exporter"

// server is the guess that a service is a SQL server. It is zero for other services.
type server struct {
	*product
	reason string
}

// image returns the last part of the name of the image, or "" for a build.
func (s *service) image() string {
	if s.Builds {
		return ""
	}
	return path.Base(s.Program)
}

func (s *service) isCompanion() bool {
	return companions.occursIn(s.label()+" "+s.image()) || strings.Contains(s.role, "yb-master")
}

// findServers marks the services that are SQL servers. An application often has the variables, the
// health check or even the name of its database. So a service that uses another SQL server counts
// as a server only if it exposes the SQL port itself. So does a service with other ports, such as a
// dashboard, if another program exposes the SQL port.
func findServers(all []*service) {
	guesses := map[*service]server{}
	for _, s := range all {
		if !s.isCompanion() && !vocabulary("mongodb").occursIn(s.image()) { // Percona publishes it too
			guesses[s] = cmp.Or(s.serverByProgram(), s.serverByPort(), s.serverByVariables())
		}
	}
	for s, guess := range guesses {
		isClient := slices.ContainsFunc(all, func(o *service) bool {
			isOtherServer := guesses[o].product != nil && o.Program != s.Program && o.stem != s.stem
			if !isOtherServer {
				return false
			}
			return s.uses(o) || len(s.Ports) > 0 && slices.Contains(o.Ports, guesses[o].port)
		})
		if guess.product != nil && (!isClient || slices.Contains(s.Ports, guess.port)) {
			s.sql = guess
		}
	}
}

func (s *service) serverByProgram() server {
	check := strings.Fields(s.HealthTest) // CMD or CMD-SHELL, and then the program
	for _, part := range []struct{ name, text string }{
		{"image", s.image()}, {"command", roleOf(s.Args, nil, nil)},
		{"health check", strings.Join(check[:min(2, len(check))], " ")},
	} {
		for _, p := range products {
			if word := p.programs.find(part.text); word != "" {
				return server{&p, "the " + part.name + " of " + s.Name + " has the word " + word}
			}
		}
	}
	return server{}
}

func (s *service) serverByPort() server {
	for _, p := range products {
		if !p.commonPort && slices.Contains(s.Ports, p.port) {
			return server{&p, s.Name + " publishes or exposes port " + strconv.Itoa(p.port)}
		}
	}
	return server{}
}

// serverAddress matches the variables that tell a client where its database is.
var serverAddress = regexp.MustCompile(
	`^(PG|(POSTGRES|POSTGRESQL|MYSQL|MARIADB|DB|DATABASE)_)(HOST|SERVER|ADDR|URL|DSN)$`)

func (s *service) serverByVariables() server {
	names := slices.Sorted(maps.Keys(s.Env))
	if slices.ContainsFunc(names, serverAddress.MatchString) {
		return server{}
	}
	for _, p := range products {
		for _, name := range names {
			if p.variables != nil && p.variables.MatchString(name) {
				return server{&p, s.Name + " has the variable " + name}
			}
		}
	}
	return server{}
}

// server returns the first guess that a service of g is a SQL server.
func (g group) server() (first server) {
	for _, s := range g {
		first = cmp.Or(first, s.sql)
	}
	return first
}

func (g group) speaksSQL() bool { return g.server().product != nil }

func (s *service) isStandby() bool {
	return vocabulary("standby replica slave secondary").occursIn(s.label())
}

// areReplicas reports whether two groups are SQL servers, of which some are named as standbys. Any
// of them may become the primary.
func areReplicas(a, b group) bool {
	both := slices.Concat(a, b)
	return a.speaksSQL() && b.speaksSQL() && a.sharesOrigin(b) && !a.isJobOf(b) && !b.isJobOf(a) &&
		slices.ContainsFunc(both, (*service).isStandby) &&
		!(toolWords + " witness " + nonMemberWords).occursIn(a[0].label()+" "+b[0].label())
}

// isBystanderOf reports whether g is no part of the SQL database among nodes: it is another
// program, which no part of the database uses. An application of the database does not count, since
// it may be the store under test.
func (g group) isBystanderOf(nodes []group) bool {
	servers := sqlNodes(nodes)
	isPart := func(o group) bool {
		return o.speaksSQL() || o[0].isCompanion() || o[0].Program == servers[0].Program ||
			o[0] == nodes[0][0]
	}
	return servers != nil && !isPart(g) &&
		!slices.ContainsFunc(nodes, func(o group) bool { return isPart(o) && o.uses(g) })
}

// isDatabaseOf reports whether g is a SQL server in which the application app keeps its data.
func (g group) isDatabaseOf(app group) bool {
	s := app[0]
	return g.speaksSQL() && !app.speaksSQL() && app.isInFrontOf(g) && !s.isCompanion() &&
		!(toolWords + " proxy router lb balancer").occursIn(s.label()) && !s.Awaited && !app.isJobOf(g)
}

// sqlNodes returns the first of nodes that clients reach with SQL, or nil.
func sqlNodes(nodes []group) group {
	for _, g := range nodes {
		if g.speaksSQL() && !slices.ContainsFunc(nodes, g.isDatabaseOf) {
			return g
		}
	}
	return nil
}

// sqlPortKeys are the settings that move the SQL port, the most specific first.
const sqlPortKeys = "--sql-addr --pgsql_proxy_bind_address --ysql_port PATRONI_POSTGRESQL_LISTEN " +
	"--port -p -P PGPORT MYSQL_TCP_PORT POSTGRESQL_PORT_NUMBER MYSQL_PORT_NUMBER " +
	"MARIADB_PORT_NUMBER --listen-addr port"

// guessPort guesses the port on which a server of p takes SQL.
func (p *product) guessPort(s *service) Guess {
	usual := Guess{strconv.Itoa(p.port), "the usual SQL port of this database"}
	if slices.Contains(s.Ports, p.port) {
		return usual
	}
	for key := range strings.FieldsSeq(sqlPortKeys) {
		for _, set := range s.settings {
			if set.key == "-c" { // postgres -c port=5433
				set.key, set.value, _ = strings.Cut(set.value, "=")
			}
			if m := portNumber.FindStringSubmatch(set.value); m != nil && set.key == key {
				return Guess{m[1], "the setting " + key + " has it"}
			}
		}
	}
	return usual
}

// useSQL revises the guesses about g for a cluster whose clients use SQL.
func (k *Kind) useSQL(g group) {
	sql := g.server()
	if sql.product == nil {
		k.Serves = Guess{"false", "they do not seem to be SQL servers"}
		return
	}
	k.Serves, k.Port = Guess{"true", "they seem to be SQL servers"}, forEachNode(g, sql.guessPort)
	k.Data = cmp.Or(k.Data, Guess{sql.data, "the usual directory of this database"})
}
