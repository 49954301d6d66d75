package linearizability

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/linearizability/register"
	"github.com/raftcheck/raftcheck/linearizability/unique"
)

// byRules decides the operations on an object in which no element is added twice. It checks this
// condition, and returns Undecided if it does not hold.
func (m *Model) byRules(
	ctx context.Context, ops []objectOp, budget register.Budget,
) Decision {
	if m.matchesSubstrings {
		return byPrefixes(ctx, ops, budget)
	}
	if m.rules == nil {
		return Decision{}
	}
	in := make([]unique.Op, len(ops))
	for i := range ops {
		o := &ops[i]
		u := unique.Op{
			Call: o.call, Ret: o.ret, Maybe: o.ret == register.Never,
			Adds: o.adds(), Takes: o.F == "dequeue",
		}
		switch {
		case u.Adds:
			u.Element = o.Arg
		case u.Takes && o.Answer != "null":
			u.Element = o.Answer
		case u.Takes: // the queue was empty
		default:
			u.Seen = o.sortedElements()
		}
		in[i] = u
	}
	return Decision{m.rules(in), "rules"}
}

// adds reports whether an operation adds its argument to a queue or a set.
func (op *Operation) adds() bool { return op.F == "enqueue" || op.F == "add" }

// byPrefixes decides put, append and get of texts. If the result of a get can be split into puts
// and appends in one way only, it shows the text to which each of these appends was applied. So
// such an append is a compare-and-set from one text to a longer one. An append that no get saw
// produces a text that no get saw, so it is a plain write. The result is a history of a register.
func byPrefixes(ctx context.Context, ops []objectOp, budget register.Budget) Decision {
	p := newPrefixes(ops)
	if p == nil {
		return Decision{}
	}
	out := make([]register.Op, len(ops))
	for i := range ops {
		o := &ops[i]
		out[i] = register.Op{
			Kind: register.Read, Call: o.call, Ret: o.ret, ID: int32(i),
			Maybe: o.ret == register.Never,
		}
		if o.observer {
			v, ok := p.read(o.Answer)
			if !ok {
				return Decision{}
			}
			out[i].A = v
		}
	}
	if p.appliedTwice {
		return Decision{register.Decision{Answer: register.Illegal}, "prefixes"}
	}
	for i := range ops {
		o, r := &ops[i], &out[i]
		switch t := p.tokens[p.texts[i]]; {
		case o.observer:
		case o.F == "append" && t.seen:
			r.Kind, r.A, r.B = register.CAS, t.parent, t.value
		default:
			r.Kind, r.B = register.Write, t.value
		}
	}
	d := Decide(ctx, out, budget)
	if d.Answer == register.Undecided {
		return Decision{}
	}
	d.Engine = "prefixes"
	return d
}

// prefixes holds the texts that were put and appended to one key.
type prefixes struct {
	texts     []string          // what each operation puts or appends
	tokens    map[string]*token // by text
	puts      []*token
	lengths   []int                     // the distinct lengths of appended texts
	known     map[string]register.Value // the value number of each response seen so far
	lastValue register.Value            // the last value number that was assigned
	// appliedTwice reports that an append was seen after two different texts.
	appliedTwice bool
}

// token is the text that one operation puts or appends.
type token struct {
	text string
	put  bool
	// value numbers the whole text right after the operation. parent numbers the text that the token
	// was appended to, and is valid only if seen is set.
	value, parent register.Value
	seen          bool // a get returned the appended text
}

// newPrefixes collects the texts that are put and appended. It returns nil if a text is empty or
// appended more than once.
func newPrefixes(ops []objectOp) *prefixes {
	p := &prefixes{
		texts: make([]string, len(ops)), tokens: make(map[string]*token, len(ops)),
		known: map[string]register.Value{"null": register.Absent},
	}
	lengths := map[int]bool{}
	for i := range ops {
		o := &ops[i]
		if o.observer {
			continue
		}
		text := textOf(o.Arg)
		p.texts[i] = text
		if t := p.tokens[text]; t != nil && t.put && o.F == "put" {
			continue
		} else if t != nil || text == "" {
			return nil
		}
		t := &token{text: text, put: o.F == "put", value: p.newValue()}
		p.tokens[text] = t
		switch {
		case t.put:
			p.puts = append(p.puts, t)
		case !lengths[len(text)]:
			lengths[len(text)] = true
			p.lengths = append(p.lengths, len(text))
		}
	}
	return p
}

// textOf decodes a canonical JSON string. It returns "" for any other value.
func textOf(value string) (text string) {
	if n := len(value); n > 1 && value[0] == '"' && !strings.Contains(value, `\`) {
		return value[1 : n-1]
	}
	if json.Unmarshal([]byte(value), &text) != nil {
		return ""
	}
	return text
}

func (p *prefixes) newValue() register.Value {
	p.lastValue++
	return p.lastValue
}

// read returns the value number of a get's response, or false if the response can be split in
// several ways.
func (p *prefixes) read(response string) (register.Value, bool) {
	if v, known := p.known[response]; known {
		return v, true
	}
	if response == `""` { // no client wrote that
		p.known[response] = p.newValue()
		return p.known[response], true
	}
	text := textOf(response)
	if text == "" {
		return 0, false
	}
	parts, ways := p.split(text)
	if ways > 1 {
		return 0, false
	}
	v := register.Absent
	if ways == 0 {
		v = p.newValue() // no client wrote that
	}
	for _, t := range parts {
		switch {
		case t.put:
		case !t.seen:
			t.seen, t.parent = true, v
		case t.parent != v:
			p.appliedTwice = true
		}
		v = t.value
	}
	p.known[response] = v
	return v, true
}

// split splits a text into puts and appends. ways is the number of possible splits, capped at 2;
// parts is set only if ways is 1.
func (p *prefixes) split(text string) (parts []*token, ways int) {
	type step struct {
		last *token
		ways int
	}
	splitsAt := make([]step, len(text)+1)
	splitsAt[0].ways = 1
	for _, t := range p.puts {
		if strings.HasPrefix(text, t.text) {
			splitsAt[len(t.text)] = step{t, splitsAt[len(t.text)].ways + 1}
		}
	}
	for i := range text {
		if splitsAt[i].ways == 0 {
			continue
		}
		for _, n := range p.lengths {
			if i+n > len(text) {
				continue
			}
			if t := p.tokens[text[i:i+n]]; t != nil && !t.put {
				splitsAt[i+n] = step{t, min(2, splitsAt[i+n].ways+splitsAt[i].ways)}
			}
		}
	}
	if ways = min(2, splitsAt[len(text)].ways); ways != 1 {
		return nil, ways
	}
	for i := len(text); i > 0; {
		t := splitsAt[i].last
		parts = append(parts, t)
		if t.put {
			break // a put starts the text
		}
		i -= len(t.text)
	}
	slices.Reverse(parts)
	return parts, 1
}
