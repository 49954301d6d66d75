package described

import (
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/sut"
)

func TestIsolationSetsTheDefaultPromise(t *testing.T) {
	for text, want := range map[string]string{
		"postgres: {}":                                   "serializable, eventual",
		"postgres: {isolation: repeatable read}":         "snapshot-isolation, eventual",
		"postgres: {isolation: READ-COMMITTED}":          "read-committed, eventual",
		"postgres:":                                      "serializable, eventual",
		"mysql:":                                         "read-committed, eventual",
		"mysql: {}":                                      "read-committed, eventual",
		"mysql: {isolation: repeatable read}":            "read-committed, eventual",
		"mysql: {isolation: serializable}":               "serializable, eventual",
		"mysql: {}\nreads: linearizable":                 "read-committed, linearizable",
		"postgres: {}\nconsistency: strict-serializable": "strict-serializable, ",
	} {
		p := open(t, text, nil).Promises()
		if got := p.Consistency + ", " + string(p.Reads); got != want {
			t.Errorf("%q promises %q, want %q", text, got, want)
		}
	}
}

func TestTheOptionOfAPasswordIsSecretWithoutADeclaration(t *testing.T) {
	s := open(t, `postgres: {password: "{{.Options.pw}}"}`, map[string]string{"pw": "sesame"})
	if got := s.Secrets()["pw"]; got != "sesame" {
		t.Errorf("got the secret %q, want the password", got)
	}
}

func TestErrorsInSQLKeys(t *testing.T) {
	for _, c := range [][2]string{
		{"postgres: {}\nmysql: {}", "set either"},
		{"postgres: {}\nprogram: {binary: x}", "supplies the operations"},
		{"mysql: {isolation: read uncommitted}", "want one of read committed, repeatable read"},
		{"options: {l: [serializable, x]}\nmysql: {isolation: '{{.Options.l}}'}", `"x": want one of`},
		{"postgres: {user: '{{.Options.user}}'}", "user"},
		{"postgres: {errors: [{code: 1213, is: fail}]}", "want a SQLSTATE"},
		{"mysql: {errors: [{code: 1213, is: ok}]}", "want fail or unknown"},
		{file + "maintenance: {vacuum: {sql: VACUUM}}", `requires "postgres" or "mysql"`},
	} {
		wantValidationError(t, c[0], c[1])
	}
	_, err := New(sut.Ref{Name: "store.yaml", Options: map[string]string{"l": "x"},
		Spec: "options: {l: serializable}\nmysql: {isolation: '{{.Options.l}}'}"})
	if err == nil || !strings.Contains(err.Error(), "store.yaml:2") {
		t.Errorf("a wrong level in an option: got %v, want an error with its line", err)
	}
}
