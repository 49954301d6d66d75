package damagedruns

import (
	"bytes"
	"encoding/json"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/workloads/models"
)

// provenCheckers returns the checkers that find a damage, as [source.checkers] names them.
func provenCheckers(t *testing.T) map[string]bool {
	proven := map[string]bool{}
	prove := func(d *draft, v *check.Verdict) {
		checkers := d.checkers(t)
		for i, res := range v.Results {
			if res.Validity == check.Invalid {
				addCheckers(proven, reflect.ValueOf(checkers[i]))
			}
		}
	}
	rows := workloadDamages()
	rows["register"] = append(rows["register"], nodeDamages()...)
	for workload, damages := range rows {
		for _, damage := range damages {
			base := baseOf(t, workload, 1)
			if d := base.copy(0); damage.apply(d) { // it may change the header, and so the checkers
				prove(d, base.verdictWith(t, damage, 0))
			}
		}
	}
	for _, row := range modelRows() {
		d := row.draft(true)
		prove(d, d.judge(t))
	}
	// TestNoOddityHidesABug shows that each of these finds its bugs.
	for _, c := range baseOf(t, api.Workload, 1).checkers(t) {
		if slices.ContainsFunc(shopBugs(), func(b shopBug) bool { return b.seenBy == c.Name() }) {
			addCheckers(proven, reflect.ValueOf(c))
		}
	}
	return proven
}

// addCheckers adds the types in v, which include the checkers that it wraps. A type with the
// field ID is also added with the value of that field.
func addCheckers(all map[string]bool, v reflect.Value) {
	switch v.Kind() {
	case reflect.Interface, reflect.Pointer:
		addCheckers(all, v.Elem())
	case reflect.Struct:
		all[v.Type().String()] = true
		if id := v.FieldByName("ID"); id.Kind() == reflect.String {
			all[v.Type().String()+" "+id.String()] = true
		}
		for _, field := range v.Fields() {
			if field.Kind() != reflect.Pointer {
				addCheckers(all, field)
			}
		}
	}
}

// modelRow is a history of another tool: operations such as "read null -> 5", which follow each
// other. "2: " names another client. "<a|b>" is a in a correct store, and b in a buggy one.
type modelRow struct{ model, ops string }

func modelRows() []modelRow {
	const (
		register = "write 1; write 2; read null -> <2|1>"
		set      = "add 1; add 2; read null -> <[1,2]|[2]>"
		counter  = "add 2; add 3; read null -> <5|2>"
		bank     = `read null -> {"0":50,"1":50}; read null -> {"0":40,"1":<60|70>}`
		lock     = "acquire null; <release|2: acquire> null"
		queue    = "enqueue 1; dequeue null -> <1|2>"
		txn      = `txn [["w",1,1]]; txn [["w",1,2]]; txn [["r",1,null]] -> [["r",1,<2|1>]]`
	)
	return []modelRow{
		{"register", register}, {"cas-register", register}, {"register/sequential", register},
		{"register/eventual", "write 1; read null -> 1; write 2; final read null -> <2|1>"},
		{"set", set}, {"set-full", set}, {"eventual-set", set}, {"set/eventual", set},
		{"counter", counter}, {"eventual-counter", counter}, {"counter/sequential", counter},
		{"bank", bank}, {"bank-total", bank},
		{"mutex", lock}, {"reentrant-mutex", lock}, {"semaphore", "permit 1; " + lock},
		{"fifo-queue", queue}, {"unordered-queue", queue},
		{"rw-register", txn}, {"multi-register", txn},
		{"list-append", `txn [["append",1,1]]; txn [["append",1,2]]; ` +
			`txn [["r",1,null]] -> [["r",1,<[1,2]|[2,1]>]]`},
		{"long-fork", `write [["w",1,7]]; write [["w",2,8]]; ` +
			`read [["r",1,null],["r",2,null]] -> [["r",1,7],["r",2,null]]; ` +
			`read [["r",1,null],["r",2,null]] -> [["r",1,<7|null>],["r",2,8]]`},
		{"kv", `put "a"; append "b"; get null -> <"ab"|"a">`},
		{"log", `append 5 -> 0; append 6 -> 1; read {"from":0} -> [[0,5],[1,<6|7>]]`},
		{"unique-ids", "generate null -> 1; generate null -> <2|1>"},
		{"etcd", etcdPut + `{"Revision":2,"Txn":{"Results":[{}]}}; ` +
			etcdPut + `{"Revision":<3|2>,"Txn":{"Results":[{}]}}`},
	}
}

const etcdPut = `etcd {"Type":"txn","Txn":{"OperationsOnSuccess":` +
	`[{"Type":"put-operation","Put":{"Key":"k","Value":{"Value":"v"}}}]}} -> `

func (row modelRow) draft(isDamaged bool) *draft {
	choice := map[bool]string{false: "$1", true: "$2"}[isDamaged]
	ops := regexp.MustCompile(`<(.*?)\|(.*?)>`).ReplaceAllString(row.ops, choice)
	d := &draft{Header: history.Header{Model: row.model, Imported: true}}
	for i, text := range strings.Split(ops, "; ") {
		op := history.Op{Type: history.Invoke, Time: time.Duration(2*i) * time.Second}
		if rest, ok := strings.CutPrefix(text, "2: "); ok {
			text, op.Process = rest, 2
		}
		if rest, ok := strings.CutPrefix(text, "final "); ok {
			text, op.Extra = rest, map[string]json.RawMessage{"final": []byte("true")}
		}
		op.F, text, _ = strings.Cut(text, " ")
		value, result, hasResult := bytes.Cut([]byte(text), []byte(" -> "))
		op.Value = value
		d.ops = append(d.ops, op)
		if op.Type, op.Time = history.Ok, op.Time+time.Second; hasResult {
			op.Value = result
		}
		d.ops = append(d.ops, op)
	}
	return d
}

func TestNoLimitHidesADamageFromAModel(t *testing.T) {
	lacking := map[string]bool{}
	for _, m := range models.Models() {
		lacking[m.Name] = true
	}
	for _, row := range modelRows() {
		delete(lacking, row.model)
		for isDamaged, want := range map[bool]check.Validity{false: check.Valid, true: check.Invalid} {
			if v := row.draft(isDamaged).judge(t); v.Validity != want {
				t.Errorf("%s: got %v (%s), want %v", row.model, v.Validity, v.Reason, want)
			}
			for _, e := range loweredLimits() {
				d := row.draft(isDamaged)
				e.add(d)
				if v := d.judge(t); v.Validity != want && v.Validity != check.Unknown {
					t.Errorf("%s with %s: got %v, want %v or unknown", row.model, e.name, v.Validity, want)
				}
			}
		}
	}
	if len(lacking) > 0 {
		t.Errorf("modelRows lacks %q", slices.Sorted(maps.Keys(lacking)))
	}
}
