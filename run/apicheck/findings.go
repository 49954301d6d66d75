package apicheck

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

const (
	// maxValueText bounds a value in the text of a finding. The HTML report shows whole responses,
	// up to maxShownBody bytes.
	maxValueText, maxShownBody = 160, 64 << 10
	// maxShownFields bounds the fields in the text of a finding.
	maxShownFields = 8
)

// findings returns a finding for each read and checkpoint with a new difference of one kind, which
// of selects. describe returns the finding for the first row that shows it.
func (t *table) findings(
	of func(*row) api.Comparison, describe func(*row) check.Finding,
) (all []check.Finding) {
	known := map[string][]string{} // by read, the fields of its findings
	for _, r := range t.rows() {
		fields := of(r).Fields
		if !r.isLasting || collect.ContainsAll(known[r.Name], fields) {
			continue
		}
		known[r.Name] = append(known[r.Name], fields...)
		if n := len(all); n == 0 || all[n-1].Request != r.Name || all[n-1].Time != r.at.Began {
			all = append(all, describe(r))
		}
		f := &all[len(all)-1]
		f.Fields = collect.Distinct(append(f.Fields, fields...))
	}
	for i, f := range all {
		if n := len(f.Fields); n > 1 {
			all[i].Text += fmt.Sprintf("\nThese fields differ (%d in all):", n)
			for _, field := range f.Fields[:min(n, maxShownFields)] {
				all[i].Text += "\n  " + oneLine(phrase.Truncate(field, maxValueText), "")
			}
		}
	}
	return all
}

// newFinding returns a finding about a row. summary is its first line.
func (t *table) newFinding(of class.Class, r *row, summary string) check.Finding {
	if r.IsRepeat {
		summary += "\nAn earlier run of this build has shown that this lasts, so this run waited less."
	}
	text := summary + "\nThe read was:\n  " + oneLine(r.Sent, r.String())
	f := check.Finding{Class: string(of), Request: r.Name, Time: r.at.Began, Text: text}
	for _, w := range t.writes {
		if w.begin.Time < r.at.ended {
			f.Writes = collect.AppendUnique(f.Writes, w.Name)
		}
	}
	return f
}

// addReplies adds replies to a finding: the value of field to its text, and the whole responses to
// f.Responses. when is a label such as "before" or "after", or "".
func addReplies(f *check.Finding, replies []api.Reply, field api.Field, when string) {
	for _, reply := range replies {
		label := strings.TrimSpace(strings.Join(reply.Nodes, ", ") + " " + when)
		value, whole := reply.Error, reply.Error
		if reply.Error == "" {
			value = field.ValueIn(reply.Response)
			whole = describeResponse(reply.Response, value)
		}
		f.Text += "\n  " + label + ": " + oneLine(phrase.Truncate(value, maxValueText), "")
		f.Responses = append(f.Responses, check.Response{From: label, Text: whole})
	}
}

// asOneBuild returns the replies without the fields that an upgrade has added, if any of others
// comes from the old build.
func (t *table) asOneBuild(r *row, replies, others []api.Reply) []api.Reply {
	if slices.ContainsFunc(others, func(other api.Reply) bool { return !other.Upgraded }) {
		for i := range replies {
			replies[i] = t.comparer.AsOldBuild(r.Reading, replies[i])
		}
	}
	return replies
}

// describeResponse returns a response with one field on each line. Of a large response it returns
// only value, which is the part that differs.
func describeResponse(r api.Response, value string) string {
	var body bytes.Buffer
	isLarge := r.Body == nil || len(r.Body) > maxShownBody
	if isLarge || json.Indent(&body, []byte(api.Field{}.ValueIn(r)), "", "  ") != nil {
		body.WriteString("a large body, which differs in:\n" + phrase.Truncate(value, maxValueText))
	}
	return fmt.Sprintf("status %d\n%s", r.Status, &body)
}

// oneLine returns text without line breaks, or fallback if text is empty.
func oneLine(text, fallback string) string {
	if text == "" {
		return fallback
	}
	return strings.NewReplacer("\n", `\n`, "\r", `\r`).Replace(text)
}
