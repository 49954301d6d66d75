package described

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// statusParser parses the fields of a status one by one, so that a field that cannot be parsed does
// not discard the others.
type statusParser struct {
	unparsed []string
	err      error // of the first template that failed
}

// text returns the result of a field's template, or "".
func (p *statusParser) text(field string, t tmpl.Text, response any) string {
	text, err := t.RenderOptional(response)
	if err != nil {
		p.err = cmp.Or(p.err, err)
		p.unparsed = append(p.unparsed, fmt.Sprintf("%s (%.200s)", field, err))
	}
	return text
}

// number returns the number in the text of a field, or 0.
func (p *statusParser) number(field, text string) uint64 {
	n, err := strconv.ParseUint(cmp.Or(text, "0"), 10, 64)
	if err != nil {
		p.unparsed = append(p.unparsed, fmt.Sprintf("%s %.40q", field, text))
		return 0
	}
	return n
}

// finish returns st with the names of the fields that could not be parsed. It drops the digest if
// the applied index to which it belongs may be among those fields.
func (p *statusParser) finish(st sut.Status) sut.Status {
	st.Unparsed = strings.Join(p.unparsed, ", ")
	digestNamesState := strings.Contains(st.Digest, " at ") // see [sut.Status.Digest]
	if st.Unparsed != "" && st.Applied == 0 && !digestNamesState {
		st.Digest = "" // it would be compared with other digests at index 0
	}
	return st
}
