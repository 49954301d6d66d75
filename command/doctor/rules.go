package doctor

import (
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/command/doctor/internal/survey"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
)

// readSurvey adds the edits, the facts and the questions that follow from the survey.
func (rc *requestCheck) readSurvey(d *api.Description, system capability.Set) {
	if w := rc.survey.FatalWrite; w != nil {
		rc.addFinding("after the write %q, a node stopped responding, so doctor could not learn all "+
			"rules. The short run or a search should show that again", w)
	}
	if settle := rc.survey.Settle; settle > 0 {
		rc.edits = append(rc.edits, edit{keys: []string{"api", "settle"}, value: settle.String(),
			reason: "the state changes by itself after writes"})
	}
	file, _ := yamldoc.Parse("", rc.harmless) // the survey's system was opened from it
	for _, row := range rc.survey.Reads {
		answeredBy := d.AnsweredBy(row.Name)
		rc.addRules(file.At("api").At("reads"), row,
			answeredBy.HasFollowers(system.OnlyLeader && !system.ReadsStandbys))
		rc.askAbout(row)
	}
	var sent, accepted int
	for _, row := range rc.survey.Writes {
		sent, accepted = sent+row.Sent, accepted+row.Succeeded
	}
	rc.addFact("writes", "the store accepted %d %% of %d random writes", 100*accepted/max(sent, 1),
		sent)
}

// addRules adds the edits for a read. They only add to its line, which may be the user's.
// isCompared says that checkpoints send it to followers.
func (rc *requestCheck) addRules(reads yamldoc.Value, row *survey.Row, isCompared bool) {
	read := reads.At(row.Name)
	var added []string // as entries of a map
	set := func(key, value, reason string) {
		added = append(added, key+": "+value)
		rc.edits = append(rc.edits,
			edit{keys: []string{"api", "reads", row.Name, key}, value: value, reason: reason})
	}
	extend := func(key, reason string, paths []api.Path) {
		if len(paths) > 0 {
			set(key, extended(read.At(key), paths), reason)
		}
	}
	if len(row.NamesNode) > 0 {
		rc.edits = append(rc.edits, edit{keys: []string{"api", "reads", row.Name, "ignore"},
			value:      extended(read.At("ignore"), slices.Concat(row.Rules.Ignore, row.NamesNode)),
			reason:     "after writes, each node names itself; that is a bug if the name is stored",
			isQuestion: true})
	}
	extend("ignore", "varies by node or with time", row.Rules.Ignore)
	extend("unordered", "the order varies", row.Rules.Unordered)
	if name := row.Name + "-local"; row.AloneWith != nil && !reads.Has(name) {
		rc.edits = append(rc.edits, edit{keys: []string{"api", "reads", name},
			value:  withArgument(read, *row.AloneWith, append(added, "leader: false")),
			reason: "with this argument, a follower answers from its own state"})
	}
	switch {
	case read.Has("leader"):
	case row.Follower == survey.Answers && !isCompared:
		set("leader", "false", "a follower answers it, so the nodes can be compared")
	case row.Follower == survey.Declines && isCompared:
		set("leader", "true", "followers decline it; remove this if they should forward it")
	}
}

// extended returns a list of the system file with more paths, as YAML.
func extended(list yamldoc.Value, paths []api.Path) string {
	var all []string
	_ = list.Decode(&all) // the system was opened from the file
	for _, path := range paths {
		all = append(all, string(path))
	}
	return yamldoc.List(all)
}

// withArgument returns a read as a YAML map in which a parameter has a fixed value. entries replace
// its own with the same keys.
func withArgument(read yamldoc.Value, arg survey.Argument, entries []string) string {
	own, _ := read.Map() // it is a request
	var kept []string
	for _, entry := range own {
		raw, _ := entry.MarshalJSON() // it never fails
		text := strings.NewReplacer(`"$`+arg.Param+`?"`, string(arg.Value),
			`"$`+arg.Param+`"`, string(arg.Value)).Replace(string(raw))
		isReplaced := func(e string) bool { return strings.HasPrefix(e, entry.Key+":") }
		if !slices.ContainsFunc(entries, isReplaced) {
			kept = append(kept, entry.Key+": "+yamldoc.FromJSON([]byte(text)))
		}
	}
	return "{" + strings.Join(append(kept, entries...), ", ") + "}"
}

// askAbout adds what the user has to decide about a read.
func (rc *requestCheck) askAbout(row *survey.Row) {
	ask := func(applies bool, format string, args ...any) {
		if applies {
			rc.questions.add(fmt.Sprintf(format, args...), row.Name)
		}
	}
	ask(row.Varies, "repeated reads of one node differ, and no rule covers that. Move it to writes "+
		"if it changes the state, or else remove it. Until then, doctor learns nothing from "+
		"repeated reads")
	ask(len(row.TooWide) > 0, "%q varies, but to ignore it would hide other fields, or everything "+
		"that writes change. Remove the read, or make the store put what varies in a field of its own",
		row.TooWide)
	const mayBeBug = "nodes differ after writes: %s. That may be a bug"
	ask(len(row.AfterWrites) > 0 && row.Advice == "", mayBeBug, row.AfterWrites)
	ask(row.Advice != "", mayBeBug+"; if it is not, %s", row.AfterWrites, row.Advice)
}

// sawNodesDiffer reports whether the survey has left a difference between nodes without a rule.
func (rc *requestCheck) sawNodesDiffer() bool {
	return rc.survey != nil && slices.ContainsFunc(rc.survey.Reads, func(row *survey.Row) bool {
		return len(row.AfterWrites)+len(row.NamesNode)+len(row.TooWide) > 0
	})
}
