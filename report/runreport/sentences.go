package runreport

import "strings"

// sentences splits s into sentences, which are shown on separate lines: a sequence of events is
// easier to read that way.
func sentences(s string) (all []string) {
	for line := range strings.Lines(s) {
		line = strings.TrimSpace(line)
		for at := 0; at+2 < len(line); at++ {
			if strings.HasPrefix(line[at:], ". ") && (line[at+2] < 'a' || line[at+2] > 'z') {
				all = append(all, line[:at+1])
				line, at = line[at+2:], 0
			}
		}
		if line != "" {
			all = append(all, line)
		}
	}
	return all
}

// withoutQuote removes the lines that a text quotes at its end, and the sentence that introduces
// them. A narrow column has no space for a log or a stack trace.
func withoutQuote(s string) string {
	before, _, hasQuote := strings.Cut(s, ":\n")
	if end := strings.LastIndex(before, ". "); hasQuote && end >= 0 {
		return before[:end+1]
	}
	return s
}
