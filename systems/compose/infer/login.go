package infer

import (
	"cmp"
	"slices"
	"strings"
)

// SQL is the guesses about how clients log in to a SQL database. Its values are not quoted.
type SQL struct {
	// Protocol is postgres or mysql.
	Protocol       Guess
	User, Database string
	// PasswordVariable is the variable that sets the password, if any. Password is its value, but
	// only if the Compose file itself shows the value.
	PasswordVariable, Password string
	// HasStandbys says that the servers seem to be a primary and its standbys.
	HasStandbys bool
}

// account lists the environment variables that database images take the name and the password of a
// user from. Each field has alternative variables, separated by spaces.
type account struct {
	user, password string
	// unprivileged is set if the user has no default name, and can use only the database that the
	// image creates.
	unprivileged bool
}

// accounts has the accounts of each protocol, the preferred one first. Some images of MySQL accept
// root only on the local host.
var accounts = map[string][]account{
	"postgres": {
		{user: "PATRONI_SUPERUSER_USERNAME PGUSER_SUPERUSER",
			password: "PATRONI_SUPERUSER_PASSWORD PGPASSWORD_SUPERUSER"},
		{user: "POSTGRES_USER POSTGRESQL_USERNAME YSQL_USER COCKROACH_USER",
			password: "POSTGRES_PASSWORD POSTGRESQL_PASSWORD YSQL_PASSWORD COCKROACH_PASSWORD"},
		{user: "PGUSER", password: "PGPASSWORD"},
	},
	"mysql": {
		{user: "MARIADB_USER MYSQL_USER", password: "MARIADB_PASSWORD MYSQL_PASSWORD",
			unprivileged: true},
		{user: "MARIADB_ROOT_USER MYSQL_ROOT_USER",
			password: "MARIADB_ROOT_PASSWORD MYSQL_ROOT_PASSWORD MYSQL_PWD"},
	},
}

const databaseVariables = "POSTGRES_DB POSTGRESQL_DATABASE YSQL_DB COCKROACH_DATABASE " +
	"MARIADB_DATABASE MYSQL_DATABASE PGDATABASE"

// guessLogin guesses the login for g, which speaks SQL.
func guessLogin(g group) *SQL {
	server := g.server()
	sql := &SQL{Protocol: Guess{server.protocol, server.reason}, User: server.user,
		Database: cmp.Or(g.variable(databaseVariables).value, server.database),
		HasStandbys: g.size() > 1 &&
			(server.hasOneWriter || slices.ContainsFunc(g, (*service).isStandby))}
	for _, a := range accounts[server.protocol] {
		user, password := g.variable(a.user).value, g.variable(a.password)
		if user+password.name == "" || a.unprivileged && (user == "" || sql.Database == "") {
			continue
		}
		sql.User, sql.PasswordVariable = cmp.Or(user, sql.User), password.name
		if password.shown {
			sql.Password = password.value
		}
		break
	}
	return sql
}

// variable is a variable of a service. shown says that the Compose file has its value.
type variable struct {
	name, value string
	shown       bool
}

// variable returns the first variable in the space-separated names that a service of g sets,
// directly or through NAME_FILE. If Compose copies the value from a variable of the host, the
// result has the name of the host's variable.
func (g group) variable(names string) variable {
	for name := range strings.FieldsSeq(names) {
		for _, s := range g {
			value, set := s.Env[name]
			shown := slices.Contains(s.InlineVariables, name)
			knownEmpty := shown && value == ""
			if set && !knownEmpty || s.Env[name+"_FILE"] != "" {
				return variable{cmp.Or(s.CopiedFrom[name], name), value, shown}
			}
		}
	}
	return variable{}
}
