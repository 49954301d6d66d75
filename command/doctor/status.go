package doctor

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/report/runreport"
)

// unknownLeader returns the name that the statuses give the leader, if no node was seen to lead.
func (b *behaviour) unknownLeader() (name string) {
	for _, st := range b.statuses {
		if topology.Leads(st.Role) {
			return ""
		}
		if st.Leader != "" && !slices.Contains(b.header.Nodes, string(st.Leader)) {
			name = string(st.Leader)
		}
	}
	return name
}

// namesOfLeaders returns, by node, what the store calls the nodes that led when they were killed.
// A node led if the others named another leader before it was back.
func (b *behaviour) namesOfLeaders(kills []runreport.Fault) map[string]string {
	names := map[string]string{}
	for _, f := range kills {
		var before sut.NodeID
		for _, st := range b.statuses {
			switch isKilled := slices.Contains(f.Nodes, string(st.ID)); {
			case st.at <= f.From && isKilled:
				before = st.Leader
			case st.at > f.From && st.at < f.To && !isKilled && before != "" && st.Leader != before:
				names[f.Nodes[0]] = string(before)
			}
		}
	}
	return names
}

var (
	singleAction = regexp.MustCompile(`^\{\{ *([^{}]+?) *\}\}$`)
	numberInName = regexp.MustCompile(`^(.*?)(\d{1,5})(\D*)$`)
	identifier   = regexp.MustCompile(`^[A-Za-z_]\w*$`)
)

// diagnoseLeaderName finds out how the status names the leader.
func (sc *SystemCheck) diagnoseLeaderName() {
	name := sc.unknownLeader()
	if name == "" {
		if st, ok := sc.firstStatus(0, func(s sut.Status) bool { return topology.Leads(s.Role) }); ok {
			sc.addFact("status", "it identifies the leader, which was %s at first", st.ID)
		}
		return
	}
	keys, status := []string{"status", "role"}, sc.file.At("status")
	if kinds := sc.file.At("kinds").List(); len(kinds) > 0 && kinds[0].Has("status") {
		keys, status = append([]string{"kinds", "0"}, keys...), kinds[0].At("status")
	}
	template, _ := status.At("leader").Text() // empty with a client program
	leader := singleAction.FindStringSubmatch(template)
	ownName, how := sc.ownName(sc.namesOfLeaders(sc.Report.Faults))
	if ownName == "" || leader == nil {
		sc.addProblem("status.leader gives %.80q, but no node has that name, so no fault can be aimed "+
			`at the leader; add a status.role that gives "leader" on the leader`, name)
		return
	}
	sc.addFact("status", "status.leader gives %.80q, which is %s", name, how)
	sc.edits = append(sc.edits, edit{keys: keys, reason: "so that faults can be aimed at the leader",
		value: yamldoc.Scalar(
			fmt.Sprintf("{{if eq (print (%s)) (%s)}}leader{{end}}", leader[1], ownName))})
}

// ownName returns the expression of a template that gives the name by which the store knows a node,
// and a description of that name. known has the names of some nodes. The results are empty if the
// names follow no rule.
func (sc *SystemCheck) ownName(known map[string]string) (expression, description string) {
	var rules [][2]string
	for node, name := range known {
		if field := sc.fieldWith(node, name); field != "" {
			return "print " + field, "the leader's " + field
		}
		m := numberInName.FindStringSubmatch(name)
		if m == nil {
			return "", ""
		}
		number, _ := strconv.Atoi(m[2])
		first := number - slices.Index(sc.header.Nodes, node)
		if first < 0 || first > 1 && len(known) < 2 {
			return "", ""
		}
		format := strings.ReplaceAll(m[1], "%", "%%") + "%d" + strings.ReplaceAll(m[3], "%", "%%")
		rules = collect.AppendUnique(rules, [2]string{
			fmt.Sprintf("printf %#q (add .Node.Number %d)", format, first-1),
			fmt.Sprintf("the leader's number, counted from %d", first)})
	}
	if len(rules) != 1 {
		return "", ""
	}
	return rules[0][0], rules[0][1]
}

// fieldWith returns a field of the status that differs on all nodes, and has a value on one node.
func (sc *SystemCheck) fieldWith(node, value string) string {
	fields := fieldsOf(sc.responses[node])
	for _, field := range collect.SortedKeys(fields) {
		var values []string
		for _, response := range sc.responses {
			values = collect.AppendUnique(values, fieldsOf(response)[field])
		}
		if fields[field] == value && len(values) == len(sc.responses) && !slices.Contains(values, "") {
			return field
		}
	}
	return ""
}

// fieldsOf returns the values in a JSON response by their paths, such as ".JSON.raft.term".
func fieldsOf(response string) map[string]string {
	_, body, _ := strings.Cut(response, "{")
	decoder := json.NewDecoder(strings.NewReader("{" + body))
	decoder.UseNumber()
	var root any
	_ = decoder.Decode(&root) // other responses have no fields
	fields := map[string]string{}
	var add func(path string, v any)
	add = func(path string, v any) {
		switch v := v.(type) {
		case string, json.Number:
			fields[path] = fmt.Sprint(v)
		case map[string]any:
			for key, child := range v {
				if identifier.MatchString(key) {
					add(path+"."+key, child)
				}
			}
		}
	}
	add(".JSON", root)
	return fields
}

// statusFields lists the keys of a status. words matches the usual names of their fields.
var statusFields = []struct {
	key, words, use string
	isIn            func(sut.Status) bool
}{
	{"role", "role|state", "target the leader", func(s sut.Status) bool { return s.Role != "" }},
	{"term", "term", "check elections", func(s sut.Status) bool { return s.Term > 0 }},
	{"applied", "applied", "find stuck nodes", func(s sut.Status) bool { return s.Applied > 0 }},
	{"commit", "commit", "hit a new leader early", func(s sut.Status) bool { return s.Commit > 0 }},
	{"digest", "digest|hash", "compare replicas", func(s sut.Status) bool { return s.Digest != "" }},
}

// diagnoseStatusFields lists the fields that no status had. It only suggests templates, since a
// field that is not exact causes false alarms.
func (sc *SystemCheck) diagnoseStatusFields() {
	if !sc.hasSystemFile || sc.spec.Capabilities.RolesByAccess { // SQL servers have no such fields
		return
	}
	for _, f := range statusFields {
		mixesGroups := sc.header.Sharded && len(sc.header.Groups) == 0
		if _, ok := sc.firstStatus(0, f.isIn); ok || mixesGroups && f.key != "role" {
			continue
		}
		words, advice := regexp.MustCompile(`(?i)(`+f.words+`)\w*$`), ""
		candidates := slices.DeleteFunc(collect.SortedKeys(fieldsOf(sc.responses["n1"])),
			func(field string) bool { return !words.MatchString(field) })
		if len(candidates) > 0 {
			advice = "; the response has " + strings.Join(candidates, ", ")
		}
		sc.addFact("status", "status.%s gave nothing, and is needed to %s%s", f.key, f.use, advice)
	}
}
