package linearizability

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"html"
	"io"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/history"
)

// The dimensions of a picture, in pixels.
const (
	pictureWidth, pictureLeft = 960, 150
	rowHeight                 = 40
	letterWidth               = 8 // a generous estimate of the average width of a character
)

// Picture draws the operations of a finding on a time line, one per row, with the faults of that
// time below, as a self-contained SVG. It returns an error if the finding names no operations.
func Picture(h *history.History, f *check.Finding, w io.Writer) error {
	calls, err := h.Calls()
	if err != nil {
		return err
	}
	var core []history.Call
	for _, c := range calls {
		if c.IsAmong(f.Ops) {
			core = append(core, c)
		}
	}
	if len(core) == 0 {
		return errors.New("the finding has no client operations to draw")
	}
	slices.SortStableFunc(core, func(a, b history.Call) int { return cmp.Compare(a.From, b.From) })
	p := newPicture(core)
	for i := range core {
		wrong := core[i].From == f.Time
		if f.Wrong != nil {
			wrong = int64(core[i].Invoke) == f.Wrong.Op
		}
		p.drawCall(h, &core[i], wrong)
	}
	p.drawFaults(h.Faults())
	p.drawAxis()
	out := bufio.NewWriter(w)
	fmt.Fprintf(out, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" `+
		`font-family="sans-serif" font-size="13" role="img">`+"\n<title>%s</title>\n"+
		`<rect width="100%%" height="100%%" fill="#fff"/>`+"\n%s</svg>\n",
		pictureWidth, p.y+30, html.EscapeString(cause.Title(f.Class, f.Node, f.Summary())), p.b.String())
	return out.Flush()
}

// picture is an SVG that is drawn from top to bottom.
type picture struct {
	b        strings.Builder
	from, to time.Duration
	y        int
}

// newPicture returns a picture with a time axis for the calls. Calls without an end reach the right
// edge.
func newPicture(core []history.Call) *picture {
	p := &picture{from: core[0].From, to: core[0].From, y: 10}
	for _, c := range core {
		p.to = max(p.to, c.From)
		if c.Outcome != history.Info {
			p.to = max(p.to, c.To)
		}
	}
	margin := max((p.to-p.from)/16, time.Microsecond)
	p.from, p.to = p.from-margin, p.to+margin
	return p
}

// x returns the horizontal position of a time.
func (p *picture) x(t time.Duration) int {
	t = min(max(t, p.from), p.to)
	const width = pictureWidth - pictureLeft - 10
	return pictureLeft + int(float64(t-p.from)/float64(p.to-p.from)*width)
}

// drawRow draws a bar with a label to its left and a text on it. attributes are extra SVG
// attributes of the bar.
func (p *picture) drawRow(label, text, colour, attributes string, from, to time.Duration) {
	left, right := p.x(from), max(p.x(to), p.x(from)+3)
	fmt.Fprintf(&p.b, `<text x="%d" y="%d" text-anchor="end" fill="#444">%s</text>`+"\n",
		pictureLeft-10, p.y+20, html.EscapeString(label))
	fmt.Fprintf(&p.b, `<rect x="%d" y="%d" width="%d" height="24" rx="3" fill="%s"%s/>`+"\n",
		left, p.y+4, right-left, colour, attributes)
	// Put the text on its bar if it fits there or fits nowhere, and next to the bar otherwise.
	textWidth := utf8.RuneCountInString(text)*letterWidth + 10
	at, anchor := left+5, "start"
	switch {
	case textWidth <= right-left, left-textWidth < pictureLeft && right+textWidth > pictureWidth:
	case right+textWidth <= pictureWidth:
		at = right + 5
	default:
		at, anchor = left-5, "end"
	}
	fmt.Fprintf(&p.b, `<text x="%d" y="%d" text-anchor="%s" fill="#111">%s</text>`+"\n",
		at, p.y+21, anchor, html.EscapeString(text))
	p.y += rowHeight
}

// drawCall draws an operation. The impossible step gets a red border.
func (p *picture) drawCall(h *history.History, c *history.Call, wrong bool) {
	begin, answer := h.Served(c), h.Completion(c).Value
	text := begin.F
	if len(begin.Value) > 0 {
		text += " " + short(begin.Value)
	}
	colour, attributes := "#8fbcec", ""
	switch {
	case c.Outcome == history.Info:
		text += " – outcome unknown"
		colour, attributes = "#f6e3b4", ` stroke="#b8860b" stroke-dasharray="4 3"`
	case c.Outcome == history.Fail:
		text += " – failed"
		colour = "#ddd"
	case len(answer) > 0 && !bytes.Equal(answer, begin.Value):
		text += " → " + short(answer)
	}
	if wrong && attributes == "" {
		attributes = ` stroke="#c0261c" stroke-width="2"`
	}
	label := "process " + begin.Process.String()
	if begin.Node != "" {
		label += " on " + begin.Node
	}
	if begin.Process == history.Initial {
		label, text = "initial state", short(begin.Value)
	}
	p.drawRow(label, text, colour, attributes, c.From, c.To)
}

// short shortens a value so that it fits on a bar.
func short(raw []byte) string {
	const most = 40
	if s := []rune(string(raw)); len(s) > most {
		return string(s[:most]) + "…"
	}
	return string(raw)
}

func (p *picture) drawFaults(all []history.Fault) {
	for _, f := range all {
		if f.From <= p.to && f.To >= p.from {
			p.drawRow("fault", strings.TrimSpace(f.Name+" "+strings.Join(f.Nodes, ", ")), "#f5c6c0", "",
				f.From, f.To)
		}
	}
}

func (p *picture) drawAxis() {
	const ticks = 4
	for i := range ticks + 1 {
		t := p.from + (p.to-p.from)*time.Duration(i)/ticks
		anchor := "middle"
		if i == ticks {
			anchor = "end"
		}
		fmt.Fprintf(&p.b, `<path d="M%d 8V%d" stroke="#888" stroke-opacity=".35"/>`+
			`<text x="%d" y="%d" text-anchor="%s" fill="#666">%s</text>`+"\n",
			p.x(t), p.y, p.x(t), p.y+18, anchor, formatSeconds(t))
	}
}
