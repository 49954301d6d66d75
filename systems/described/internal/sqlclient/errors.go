package sqlclient

import (
	"crypto/tls"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// Error is an error that the server has sent.
type Error struct {
	// Code is a SQLSTATE of PostgreSQL, or an error number of MySQL.
	Code, Message string
}

func (e *Error) Error() string { return fmt.Sprintf("error %s: %.300s", e.Code, e.Message) }

// Rule says what an error means as the response to COMMIT.
type Rule struct {
	Code    string
	Message string // a part of the error's message, or empty
	// Aborted says that the transaction has not committed and never will. Otherwise its outcome is
	// unknown.
	Aborted bool
	// Position is the place of the rule in a system file, or empty.
	Position string

	// needsGroup limits Aborted to a node that still reaches its group; see [Client.reachesGroup].
	needsGroup bool
}

// commitRules returns the built-in rules. The first rule that matches applies. After an error that
// matches no rule, the outcome is unknown. The rules without Aborted document errors that look like
// aborts but are not. docs/reference/CLIENTS.md gives the sources.
func commitRules() []Rule {
	return []Rule{
		{Code: "40001", Message: "expired"}, // YugabyteDB has lost track of the transaction
		{Code: "40001", Aborted: true},      // serialization_failure
		{Code: "40P01", Aborted: true},      // deadlock_detected
		{Code: "23505", Aborted: true},      // unique_violation
		{Code: "40003"},                     // statement_completion_unknown
		{Code: "57P01"},                     // admin_shutdown, which may follow the local commit

		// A deadlock, or a failed certification in Galera.
		{Code: "1213", Aborted: true, needsGroup: true},
		{Code: "1020", Aborted: true}, // a write conflict in MariaDB
		{Code: "1062", Aborted: true}, // a duplicate key, which TiDB may find only at COMMIT
		{Code: "8002", Aborted: true}, // TiDB: a conflict of SELECT FOR UPDATE
		{Code: "8022", Aborted: true}, // TiDB: the commit was rolled back
		{Code: "8028", Aborted: true}, // TiDB: the schema has changed
		{Code: "9007", Aborted: true}, // TiDB: a write conflict
		{Code: "1180"},                // an error during COMMIT, as when Galera loses its group
		{Code: "3101"},                // Group Replication rolled back locally; others may commit
	}
}

// ruleFor returns the rule for an error of COMMIT. The user's rules come first.
func ruleFor(err error, userRules []Rule) Rule {
	if e, ok := errors.AsType[*Error](err); ok {
		for _, r := range slices.Concat(userRules, commitRules()) {
			if r.Code == e.Code && strings.Contains(e.Message, r.Message) {
				return r
			}
		}
	}
	return Rule{}
}

// clusterCode matches the errors that are about the node, the cluster or other transactions.
var clusterCode = regexp.MustCompile(`^(` +
	// The classes of SQLSTATE: connection, rollback, resources, operator, system, internal.
	`(08|40|53|57|58|XX)...|25006|55P03|` +
	// MySQL: disk, connections, shutdown, network, locks and timeouts; then Galera, NDB, Group
	// Replication and TiDB.
	`1020|1021|1030|1040|1053|115[89]|116[01]|1180|1205|1213|1290|1317|1792|1836|1927|1969|3024|` +
	`1047|1297|310[01]|8002|802[278]|900[1-7])$`)

// IsAboutStatement reports whether the statement and the data alone have caused e, so that any
// healthy node would send it.
func (e *Error) IsAboutStatement() bool { return !clusterCode.MatchString(e.Code) }

// HadNoEffect reports whether e proves that a statement outside a transaction has changed nothing:
// the node is read-only, or it has aborted the statement.
func (e *Error) HadNoEffect() bool {
	rule := ruleFor(e, nil)
	return rule.Aborted && !rule.needsGroup || hasCode(e, "25006", "1290", "1792", "1836")
}

// IsConfigError reports whether err suggests a wrong login or statement, rather than a node that
// is unable to serve.
func IsConfigError(err error) bool {
	return hasCode(err,
		"28000", "28P01", "1045", "1130", "1698", // the login was refused
		"42501", "1044", "1142", "1227", // a privilege is missing
		"42601", "1064", // syntax
		"3D000", "3F000", "42703", "42704", "42883", "1054", "1193", "1305", // an unknown name
		"22023", "1231", "8048", // an unsupported setting
	)
}

// HandshakeError reports that the port was open, but the server neither accepted nor refused the
// login.
type HandshakeError struct{ error }

func (e HandshakeError) Unwrap() error { return e.error }

// settingError annotates an error with the keys of the system file that the user should check.
type settingError struct {
	error
	keys string
}

func (e settingError) Unwrap() error { return e.error }

// withKeysToCheck annotates err with the keys of the system file that may have caused it; see
// [KeysToCheck]. It returns nil if err is nil.
func withKeysToCheck(err error, keys string) error {
	if err == nil {
		return nil
	}
	return settingError{err, keys}
}

// KeysToCheck returns a phrase that names the keys of the system file which may have caused err, or
// "".
func KeysToCheck(err error) string {
	e, _ := errors.AsType[settingError](err)
	return e.keys
}

// lacksTableOrColumn reports whether err says that a table or a column does not exist.
func lacksTableOrColumn(err error) bool { return hasCode(err, "42P01", "42703", "1146", "1054") }

// isUntrusted reports whether err says that the server's certificate was rejected.
func isUntrusted(err error) bool {
	_, ok := errors.AsType[*tls.CertificateVerificationError](err)
	return ok
}

// hasCode reports whether err is an [*Error] with one of the codes.
func hasCode(err error, codes ...string) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && slices.Contains(codes, e.Code)
}

// hostBlocked is the error with which MySQL refuses a host after many logins that timed out.
const hostBlocked = "1129"

// noHBAEntry is the error with which PostgreSQL refuses a login that pg_hba.conf does not allow,
// for example because it uses TLS or does not.
const noHBAEntry = "28000"
