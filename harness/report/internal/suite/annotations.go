package suite

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/internal/failure"
	"github.com/raftcheck/raftcheck/internal/phrase"
)

// WriteAnnotations writes annotations for a GitHub workflow: a line for each failure, the worst
// first, since GitHub shows only ten of a kind.
func (s *Suite) WriteAnnotations(w io.Writer) error {
	var b strings.Builder
	for _, f := range s.failing() {
		if f.isUnresolved() {
			annotate(&b, "warning", f.Label()+", not shown to be fixed: "+f.Name(),
				f.Facts()+f.searchDetails())
			continue
		}
		level := "error"
		switch {
		case f.Known != "" && len(f.tracked().NewSymptoms) == 0:
			level = "notice"
		case f.Known != "", f.Outcome == failure.Unknown:
			level = "warning"
		}
		lines := []string{fmt.Sprintf("%s: %s (%s)", f.Runs[0], f.Text, f.Facts()),
			cmp.Or(f.Replay, f.Repeat)}
		for _, n := range f.tracked().NewSymptoms {
			lines = append(lines, "new symptom in "+n.Run+": "+n.Text)
		}
		annotate(&b, level, f.Label()+render.Prefixed(", ", f.news())+": "+f.Name(),
			strings.Join(lines, "\n")+f.searchDetails())
	}
	for _, miss := range s.Results().ControlDoubts() {
		annotate(&b, "warning", "UNKNOWN: controls", miss)
	}
	if s.Lost != "" {
		annotate(&b, "warning", "UNKNOWN: open failures are lost", s.Lost)
	}
	var leftOut []render.Reason
	for _, l := range s.Results().Lines() {
		switch {
		case l.Outcome == failure.NotRun:
			leftOut = render.ByReason(leftOut, strings.Join(l.Reasons(), "; "), l.Name)
		case l.Search && l.Outcome == failure.Unknown:
			annotate(&b, "warning", l.Outcome.String()+": "+l.Name,
				brief(l)+"\n"+strings.Join(l.Undecided(), "\n"))
		}
	}
	for _, r := range leftOut {
		annotate(&b, "warning", fmt.Sprintf("NOT RUN: %d %s", len(r.Names),
			render.Plural(len(r.Names), "run")),
			r.Why+": "+phrase.Truncate(render.List(r.Names), 600))
	}
	for _, part := range s.Missing {
		annotate(&b, "warning", "raftcheck suite", "shard "+part+" is missing")
	}
	for _, note := range s.AllNotes() {
		annotate(&b, "warning", "raftcheck suite", note)
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// annotate writes one workflow command. The texts are escaped, so that they cannot end the command
// or start another command.
func annotate(b *strings.Builder, level, title, text string) {
	data := []string{"%", "%25", "\r", "%0D", "\n", "%0A"}
	property := append(data[:len(data):len(data)], ":", "%3A", ",", "%2C")
	fmt.Fprintf(b, "::%s title=%s::%s\n", level,
		strings.NewReplacer(property...).Replace(render.Visible(title)),
		strings.NewReplacer(data...).Replace(strings.Map(func(r rune) rune {
			if r != '\n' && render.Visible(string(r)) != string(r) {
				return -1
			}
			return r
		}, strings.TrimSpace(text))))
}
