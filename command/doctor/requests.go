package doctor

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/command/doctor/internal/survey"
	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
)

// surveyRequests starts a cluster, and tries the store's own requests on it: those in the section
// "api" of the system file. If that fails, the result has no survey, and its Failure says why.
func (opts Options) surveyRequests(ctx context.Context, env run.Env) *SystemCheck {
	cfg := opts.Config
	cfg.Workload = api.Workload
	q, err := env.Request(run.Plan{Config: cfg})
	if err != nil {
		return &SystemCheck{Result: run.Result{Failure: err}}
	}
	var result *survey.Result
	q.InsteadOfWork = func(ctx context.Context, c cluster.Cluster, clients harness.Clients) error {
		serving := slices.DeleteFunc(c.Nodes(),
			func(n sut.Node) bool { return !q.Capabilities.Kinds.Of(n.ID).Serves })
		found, err := survey.Run(ctx, c, clients, capability.Of(q.System).API, serving)
		if err == nil {
			result = found
		}
		return err
	}
	sc := opts.run(ctx, q)
	sc.survey = result
	if result == nil {
		return sc
	}
	sc.proposeRules()
	if result.FatalWrite == nil {
		campaign.RemoveRun(sc.Result)
		return sc
	}
	sc.addProblem("A node stopped responding, so doctor could not try all requests. Its last write "+
		"was %q, and the logs are in %s. Fix the store, or make the write that stops it a comment",
		result.FatalWrite, sc.Dir)
	return sc
}

// proposeRules adds the edits that follow from the survey.
func (sc *SystemCheck) proposeRules() {
	if settle := sc.survey.Settle; settle > 0 {
		sc.edits = append(sc.edits, edit{keys: []string{"api", "settle"}, value: settle.String(),
			reason: "the state changes by itself after writes"})
	}
	for _, row := range sc.survey.Reads {
		sc.addRules([]string{"api", "reads", row.Name}, row.Rules)
	}
}

// addRules adds edits that append rules to the lists "ignore" and "unordered" at the path keys.
func (sc *SystemCheck) addRules(keys []string, rules api.Rules) {
	at := sc.file
	for _, key := range keys {
		at = at.At(key)
	}
	extend := func(key, reason string, added []api.Path) {
		var all []string
		_ = at.At(key).Decode(&all) // the system was opened from the file
		for _, path := range added {
			all = append(all, string(path))
		}
		if len(added) > 0 {
			sc.edits = append(sc.edits,
				edit{keys: append(slices.Clip(keys), key), value: yamldoc.List(all), reason: reason})
		}
	}
	extend("ignore", "varies by node or with time", rules.Ignore)
	extend("unordered", "the order varies", rules.Unordered)
}

// sawNodesDiffer reports whether a survey has left a difference between nodes without a rule.
func (sc *SystemCheck) sawNodesDiffer() bool {
	return sc.survey != nil && slices.ContainsFunc(sc.survey.Reads, func(row *survey.Row) bool {
		return len(row.AfterWrites.Ignore)+len(row.AfterWrites.Unordered)+len(row.TooWide) > 0
	})
}

// correctedText returns the system file with the edits that need no decision.
func (sc *SystemCheck) correctedText() string {
	text := strings.ReplaceAll(sc.spec.Config.SystemSpec, "\r\n", "\n")
	for _, e := range sc.edits {
		text, _ = e.apply(text) // WriteCorrections reports an edit that cannot be made
	}
	return text
}

// maxRefusalText bounds a refusal in the table.
const maxRefusalText = 70

// writeSurvey shows the results of the store's own requests, and what the user has to decide.
func (sc *SystemCheck) writeSurvey(w io.Writer) {
	fmt.Fprintln(w, "\nthe store's own requests")
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	writeRows := func(kind, question string, rows []*survey.Row) {
		fmt.Fprintf(table, "  %s\tsucceeded\t%s\ttypical refusal\n", kind, question)
		for _, row := range rows {
			refusal := strings.Join(strings.Fields(row.TypicalRefusal()), " ")
			if row.Sent == 0 {
				refusal = "(not sent: no response had the ID that it needs)"
			}
			fmt.Fprintf(table, "  %s\t%d of %d\t%s\t%s\n", row.Name, row.Succeeded, row.Sent, row.Alone,
				cmp.Or(terminal.Sanitize(phrase.Truncate(refusal, maxRefusalText)), "-"))
		}
	}
	writeRows("write", "", sc.survey.Writes)
	writeRows("read", "a follower answers alone", sc.survey.Reads)
	_ = table.Flush() // as for all output of doctor
	working := slices.DeleteFunc(slices.Clone(sc.survey.Writes),
		func(row *survey.Row) bool { return row.Succeeded == 0 })
	fmt.Fprintf(w, "%d of %s succeeded at least once\n", len(working),
		phrase.Count(len(sc.survey.Writes), "write"))
	writeList(w, "you decide: doctor leaves these reads as they are", sc.questionsAboutReads())
}

// questionsAboutReads returns each question once, prefixed with the names of the reads it is about.
func (sc *SystemCheck) questionsAboutReads() (all []string) {
	description, system := capability.Of(sc.spec.System).API, capability.Of(sc.spec.System)
	reads := map[string][]string{} // by question
	for _, row := range sc.survey.Reads {
		add := func(applies bool, format string, args ...any) {
			if applies {
				question := fmt.Sprintf(format, args...)
				all = collect.AppendUnique(all, question)
				reads[question] = append(reads[question], row.Name)
			}
		}
		const mayBeBug = "nodes differ after writes. That may be a bug; if it is not, add %q to %s"
		add(row.Varies, "repeated reads of one node differ, and no rule covers that. Move it to writes "+
			"if it changes the state, or else remove it. Until then, doctor learns nothing from "+
			"repeated reads")
		add(len(row.TooWide) > 0, "%q varies, but to ignore it would hide other fields, or everything "+
			"that writes change. Remove the read, or make the store put what varies in a field of its own",
			row.TooWide)
		add(len(row.AfterWrites.Ignore) > 0, mayBeBug, row.AfterWrites.Ignore, "ignore")
		add(len(row.AfterWrites.Unordered) > 0, mayBeBug, row.AfterWrites.Unordered, "unordered")
		answeredBy := description.AnsweredBy(row.Name)
		isCompared := answeredBy.HasFollowers(system.OnlyLeader && !system.ReadsStandbys)
		add(row.Alone == survey.Yes && !isCompared && answeredBy != api.OnlyLeader,
			"only the leader serves, but a follower answers this read. To compare the nodes, "+
				"add leader: false")
		add(row.Alone == survey.No && isCompared,
			"a follower needs the leader. If it forwards the read, add leader: true; if followers serve "+
				"no requests, add serves: leader")
	}
	for i, question := range all {
		all[i] = strings.Join(reads[question], ", ") + ": " + question
	}
	return all
}
