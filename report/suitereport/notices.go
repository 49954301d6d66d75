package suitereport

import (
	"fmt"

	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/triage/night"
)

// describeNotice returns a line such as "persistent error in 4 runs of etcd: take snapshot".
func describeNotice(n night.Notice) string {
	text := fmt.Sprintf("%s in %s%s: %s", n.Kind(), phrase.Count(n.Runs, "run"),
		render.Prefixed(" of ", n.System), n.Example)
	if n.New {
		return "NEW " + text
	}
	return text
}

// notices writes the night's notices.
func (b *textWriter) notices(all []night.Notice) {
	var lines []string
	for _, n := range all {
		lines = append(lines, describeNotice(n))
	}
	b.list("noticed", lines)
}

// notices writes the night's notices.
func (b *markdownWriter) notices(all []night.Notice) {
	const maxListed = 20
	if len(all) == 0 {
		return
	}
	b.heading("Persistent errors and exempt crashes")
	for _, n := range all[:min(len(all), maxListed)] {
		b.line("- ", describeNotice(n))
	}
	if len(all) > maxListed {
		b.line("- ", fmt.Sprintf("and %d more on the page", len(all)-maxListed))
	}
	b.WriteString("\n")
}
