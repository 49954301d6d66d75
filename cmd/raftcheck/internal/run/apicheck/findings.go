package apicheck

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/observe/api"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

const (
	// maxValueText bounds a value in the text of a finding. The HTML report shows whole responses.
	maxValueText = 160
	// maxPastFaults is how many of a node's latest faults a finding names.
	maxPastFaults = 4
)

// newFinding returns a finding about a reading. summary is its first line.
func (c *checkpoint) newFinding(
	in *check.Input, of class.Class, r reading, summary string,
) check.Finding {
	text := summary + "\nThe read was:\n  " + oneLine(r.Sent, r.String())
	f := check.Finding{Class: string(of), Request: r.Name, Time: c.Began, Text: text}
	writes, _ := readRequests(in)
	for _, w := range writes {
		if w.begin.Time < c.ended {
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
			value, whole = field.ValueIn(reply.Response), describeResponse(reply.Response)
		}
		f.Text += "\n  " + label + ": " + oneLine(phrase.Truncate(value, maxValueText), "")
		f.Responses = append(f.Responses, check.Response{From: label, Text: whole})
	}
}

// describeResponse returns a response with one field on each line.
func describeResponse(r api.Response) string {
	var body bytes.Buffer
	if r.Body == nil || json.Indent(&body, []byte(api.Field{}.ValueIn(r)), "", "  ") != nil {
		body.WriteString("a large body with the digest " + r.Digest)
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

// describePasts returns lines that say which faults had hit each node before the checkpoint.
func (c *checkpoint) describePasts(h *history.History, nodes []string) (text string) {
	var untouched []string
	for _, node := range nodes {
		faults := faultsBetween(h, 0, c.Began, node)
		if node == c.Leader {
			node += " (the leader)"
		}
		if len(faults) == 0 {
			untouched = append(untouched, node)
			continue
		}
		past := phrase.List(faults[max(len(faults)-maxPastFaults, 0):])
		if len(faults) > maxPastFaults {
			past = phrase.Count(len(faults), "fault") + ", most recently " + past
		}
		text += fmt.Sprintf("\n%s had been through %s.", node, past)
	}
	if len(untouched) > 0 {
		text += "\nNo fault had hit " + phrase.List(untouched) + "."
	}
	return text
}

// faultsBetween describes the faults that began in a period, and hit a node. If node is empty, it
// describes the faults of all nodes.
func faultsBetween(h *history.History, from, to time.Duration, node string) (all []string) {
	for _, f := range h.Faults() {
		if f.Asked < from || f.Asked > to {
			continue
		}
		switch {
		case node == "":
			all = append(all, f.Name+" of "+phrase.List(f.Nodes))
		case slices.Contains(f.Nodes, node):
			all = append(all, f.Name+" at "+phrase.Time(f.Asked))
		}
	}
	return all
}
