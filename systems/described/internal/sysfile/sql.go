package sysfile

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/systems/described/internal/sqlclient"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// sqlKeys holds the keys of a file that select the built-in SQL client.
type sqlKeys struct {
	Postgres *SQLSpec `json:"postgres"`
	MySQL    *SQLSpec `json:"mysql"`
}

// SQLSpec holds the settings of the SQL client; see docs/reference/CLIENTS.md.
type SQLSpec struct {
	From      yamldoc.Value
	User      tmpl.Text   `json:"user"`
	Password  tmpl.Text   `json:"password"`
	Database  tmpl.Text   `json:"database"`
	Isolation tmpl.Text   `json:"isolation"`
	Table     []tmpl.Text `json:"table"`
	Session   []tmpl.Text `json:"session"`
	Errors    []sqlRule   `json:"errors"`

	dialect *sqlclient.Dialect
}

// sqlRule gives the meaning of an error of COMMIT.
type sqlRule struct {
	From    yamldoc.Value
	Code    string `json:"code"`
	Message string `json:"message"`
	Is      string `json:"is"`
}

// defaultSQLElectionTimeout is the default election timeout of a SQL database. Most of them fail
// over only after a lease of 10 to 30 s has expired.
const defaultSQLElectionTimeout = 20 * time.Second

// SQL returns the settings of the SQL client, or nil if the file does not use that client.
func (k sqlKeys) SQL() *SQLSpec { return cmp.Or(k.Postgres, k.MySQL) }

// setSQLDefaults fills in the keys that a file for a SQL database may leave out.
func (s *Spec) setSQLDefaults() {
	for _, r := range s.AllRequests() {
		if r.SQL.Template != nil && r.Answers == nil {
			r.Answers = []Rule{{From: r.From, Is: MeansOK}}
		}
	}
	keys, _ := s.From.Map() // it has been decoded
	for _, v := range keys {
		switch v.Key { // a key without a value selects the client too
		case "postgres":
			s.Postgres = cmp.Or(s.Postgres, &SQLSpec{From: v})
		case "mysql":
			s.MySQL = cmp.Or(s.MySQL, &SQLSpec{From: v})
		}
	}
	db := s.SQL()
	if db == nil {
		return
	}
	db.dialect = sqlclient.Postgres()
	if db == s.MySQL {
		db.dialect = sqlclient.MySQL()
	}
	s.ElectionTimeout = cmp.Or(s.ElectionTimeout, defaultSQLElectionTimeout)
	ports := ListOr(s.Ports, []uint16{db.dialect.Port})
	if len(s.Kinds) == 0 {
		s.Ports = ports
	}
	for i, k := range s.Kinds {
		if k.ServesClients() {
			s.Kinds[i].Ports = ListOr(k.Ports, ports)
		}
	}
	for _, name := range db.Password.UsedOptions() {
		if _, declared := s.Options[name]; !declared {
			s.Options[name] = ""
		}
	}
}

// validateSQL checks the keys postgres and mysql.
func (s *Spec) validateSQL(errs *Errors) {
	db, at := s.SQL(), s.From.At
	if db == nil {
		return
	}
	errs.AddIf(s.Postgres != nil && s.MySQL != nil, at("mysql"), `set either "postgres" or "mysql"`)
	rejectKey := func(key string, given bool) {
		errs.AddIf(given, at(key), "remove this key: with %q, raftcheck supplies the operations",
			db.From.Key)
	}
	rejectKey("get", s.Get != nil)
	rejectKey("put", s.Put != nil)
	rejectKey("cas", s.CAS != nil)
	rejectKey("program", s.Program != nil)
	rejectKey("operations", s.Operations != nil)
	rejectKey("workloads", s.Workloads != nil)
	rejectKey("features", s.Features != nil)
	s.validateTemplates(errs, tmpl.OptionData{},
		slices.Concat([]tmpl.Text{db.User, db.Password, db.Database, db.Isolation}, db.Table,
			db.Session)...)
	code := regexp.MustCompile(db.dialect.CodePattern)
	for _, r := range db.Errors {
		errs.AddIf(!code.MatchString(r.Code), r.From.At("code"), "%q: want %s", r.Code,
			db.dialect.CodeExample)
		errs.AddIf(Meaning(r.Is) != MeansFail && Meaning(r.Is) != MeansUnknown, r.From.At("is"),
			"%q: want fail or unknown", r.Is)
	}
}

// Config returns the configuration that all SQL clients share, with Node and Endpoint unset. If db
// is nil, it returns the zero value.
func (db *SQLSpec) Config(options map[string]string) (c sqlclient.Config, err error) {
	if db == nil {
		return c, nil
	}
	render := func(t tmpl.Text) string {
		rendered, renderErr := t.Render(tmpl.OptionData{Options: options})
		if renderErr != nil && err == nil {
			err = t.From.Wrong(renderErr)
		}
		return rendered
	}
	statements := func(all []tmpl.Text) (rendered []string) {
		for _, t := range all {
			if statement := render(t); statement != "" {
				rendered = append(rendered, statement)
			}
		}
		return rendered
	}
	d, level := db.dialect, render(db.Isolation)
	withSpaces := strings.NewReplacer("-", " ", "_", " ")
	c = sqlclient.Config{
		Dialect: d, User: cmp.Or(render(db.User), d.User), Password: render(db.Password),
		Database:  cmp.Or(render(db.Database), d.Database),
		Isolation: cmp.Or(withSpaces.Replace(strings.ToUpper(level)), d.Isolation),
		Session:   statements(db.Session), Table: ListOr(statements(db.Table), []string{d.Table}),
	}
	for _, r := range db.Errors {
		c.Rules = append(c.Rules, sqlclient.Rule{Code: r.Code, Message: r.Message,
			Aborted: Meaning(r.Is) == MeansFail, Position: r.From.Position()})
	}
	if _, known := d.Promises[c.Isolation]; !known && err == nil {
		levels := strings.ToLower(strings.Join(slices.Sorted(maps.Keys(d.Promises)), ", "))
		err = db.Isolation.From.Wrong(fmt.Errorf("%q: want one of %s", level, levels))
	}
	return c, err
}
