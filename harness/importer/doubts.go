package importer

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// A Doubt is something in a file that was not understood and could change a verdict.
type Doubt struct {
	// Line is where it first appears, Text describes it, and Hint names the flag that resolves it.
	Line int
	Text string
	Hint string
	// Valid and Invalid say which verdicts it puts in doubt.
	Valid, Invalid bool

	file string // the name of the file with Line, if there are several
	rule string // the map rule that resolves it; FUNCTION stands for a function name
}

func (d Doubt) String() string {
	s := lineIn(d.file, d.Line) + ": " + d.Text
	if d.Hint != "" {
		s += "; " + d.Hint
	}
	return s
}

// Unclear describes everything that puts a verdict in doubt, and how to resolve it all at once. The
// verdict is valid, invalid or neither. Unclear returns "" if there are no such doubts.
func (r *Reading) Unclear(valid, invalid bool) string {
	var texts, rules, hints []string
	for _, d := range r.Doubts {
		if matters := valid && d.Valid || invalid && d.Invalid || d.Valid && d.Invalid; !matters {
			continue
		}
		texts = append(texts, lineIn(d.file, d.Line)+": "+d.Text)
		switch {
		case d.rule == "" && d.Hint != "":
			hints = append(hints, d.Hint)
		case d.rule != "" && !slices.Contains(rules, d.rule):
			rules = append(rules, d.rule)
		}
	}
	if texts == nil {
		return ""
	}
	if rules != nil {
		hint := "--map '" + strings.Join(rules, " ") + "'"
		if strings.Contains(hint, "FUNCTION") {
			hint += " with read, write, cas, enqueue or another function in place of FUNCTION, or " +
				"ignore to leave it out"
		}
		if strings.Contains(hint, "NAME") && r.unknownFields != "" {
			hint += "; fields of unknown meaning: " + r.unknownFields
		}
		hints = append([]string{hint}, hints...)
	}
	for _, q := range r.Questions { // they may matter once the doubts are resolved
		if !q.Valid && !slices.Contains(hints, q.Hint) {
			hints = append(hints, q.Text, q.Hint)
		}
	}
	return strings.Join(append(texts, hints...), "; ")
}

// A Question describes something that can be read in two ways. A verdict stands if reading the file
// with Else gives the same verdict.
type Question struct {
	// Text is a sentence without final punctuation. Hint names the flag that answers the question.
	Text, Hint string
	Else       Options
	// Invalid is set if only an INVALID verdict depends on the answer: a VALID one already explains
	// more than it would with Else.
	Invalid bool
	// Valid is set if only a VALID verdict depends on the answer, because Else checks more.
	Valid bool
	// Weaker is set if Else demands less of the store, so that an INVALID verdict with Else proves
	// more.
	Weaker bool
}

// doubt records d unless it is a duplicate.
func (r *Reading) doubt(d Doubt) {
	f, line := r.locate(d.Line)
	d.file, d.Line = f.name, line
	same := func(known Doubt) bool { return known.Text == d.Text }
	if !slices.ContainsFunc(r.Doubts, same) {
		r.Doubts = append(r.Doubts, d)
	}
}

// ask records q unless it is a duplicate.
func (r *Reading) ask(q Question) {
	same := func(known Question) bool { return known.Else == q.Else }
	if !slices.ContainsFunc(r.Questions, same) {
		r.Questions = append(r.Questions, q)
	}
}

// unknownFunction records a doubt about an unrecognised function. Its effect could change any
// verdict.
func (r *reader) unknownFunction(f *fact, line int) {
	where := f.field.source
	if mapped := r.sources["f"]; mapped != "" {
		where = "(" + mapped + ")"
	}
	name, value := nameOf(f.value), f.value
	if value[0] == '"' {
		value = quoted([]byte(name))
	}
	is := fmt.Sprintf("=%s==%.40s", where, value)
	r.out.doubt(Doubt{
		Line: line, Text: fmt.Sprintf("the function %.40q is not known", name), Valid: true,
		Invalid: true, rule: "FUNCTION" + is, Hint: fmt.Sprintf("--map 'read%s' if it reads, or another "+
			"function in place of read; --map 'ignore%[1]s' leaves it out", is),
	})
}

// withoutHost returns the path of a URL, which identifies the object rather than the server. It
// returns other values unchanged.
func withoutHost(value []byte) []byte {
	text := textOf(value)
	if _, rest, isURL := strings.Cut(text, "://"); isURL {
		_, path, _ := strings.Cut(rest, "/")
		text = "/" + path
	} else if !strings.HasPrefix(text, "/") {
		return value
	}
	path, _, _ := strings.Cut(text, "?")
	return quoted([]byte(path))
}

// maxValues limits how many distinct values of a field are counted.
const maxValues = 1 << 12

// countValue records a value of an unrecognised field.
func (r *reader) countValue(f *field, value []byte, line int) {
	if isNull(value) || isObject(value) {
		return
	}
	if f.values == nil {
		f.line, f.values = line, map[string]int{}
		r.unrecognised = append(r.unrecognised, f)
	}
	if !isScalar(value) {
		return
	}
	f.numbers = f.numbers || isInteger(value)
	path := string(withoutHost(value))
	if f.uses++; f.values[path] > 0 || len(f.values) < maxValues {
		if f.values[path]++; f.values[path] == 1 {
			r.out.doubtWeakGuarantee(f.path, value, line)
		}
	}
}

// doubtWeakGuarantee records a doubt if a field shows that an operation guarantees less than the
// models expect.
func (r *Reading) doubtWeakGuarantee(name string, value []byte, line int) {
	switch d := (Doubt{Line: line, Invalid: true}); {
	case mayBeStale(name, value):
		d.Text = fmt.Sprintf("the field %.40q is %.40s, so the answer may be old", name, value)
		d.Hint = fmt.Sprintf("--map 'ignore=.%s==%.40s' leaves such operations out", name, value)
		r.doubt(d)
	case mayExpire(name, value):
		d.Text = fmt.Sprintf("the field %.40q suggests an expiry, which no model supports", name)
		d.Hint = "remove the field from the file if nothing expired during the test"
		r.doubt(d)
	}
}

// with returns opts with rule added to the map and the rules named by instead removed.
func (opts Options) with(rule string, instead ...string) Options {
	all := slices.DeleteFunc(splitRules(opts.Map), func(old string) bool {
		name, _, _ := strings.Cut(old, "=")
		return slices.Contains(instead, strings.TrimSpace(name))
	})
	opts.Map = strings.TrimSpace(strings.Join(append(all, " "+rule), ""))
	return opts
}

// isPath reports whether the field's name suggests a URL path, which can identify the object.
func (f *field) isPath() bool {
	return slices.Contains([]string{"path", "url", "uri"}, lastWord(f.path))
}

// keysFromPaths uses URL paths as keys if reads return what was written to the same path. If the
// map marks such a field as unused, it asks a question instead.
func (p *callParser) keysFromPaths(all []*call) {
	for _, f := range p.unrecognised {
		unused := slices.Contains(p.unused, f.source)
		if p.hasKeyField || p.opts.Keyed == No || p.sources["key"] != "" || !f.isPath() ||
			p.uses(f) && !unused || len(f.values) < 2 {
			continue
		}
		same, others := f.countReads(all)
		switch {
		case same == 0 || others > 0:
		case unused:
			rest, rule := slices.Clone(p.unused), ""
			rest = slices.DeleteFunc(rest, func(source string) bool { return source == f.source })
			if len(rest) > 0 {
				rule = "unused=" + strings.Join(rest, ",")
			}
			p.out.ask(Question{Invalid: true, Weaker: true, Else: p.opts.with(rule, "unused"),
				Text: fmt.Sprintf("reads found only what was written with the same %s, which seems to be "+
					"the key", f.source),
				Hint: fmt.Sprintf("leave %s out of unused if it is, or say --keyed no", f.source)})
		default:
			p.hasKeyField, f.known = true, true
			for _, c := range all {
				c.key = p.keyTexts.of(f.of(c))
			}
		}
	}
}

// askKey asks whether an unrecognised field is the key. It skips fields that are constant, that
// have only one value on success, or that the user's map mentions. A field that differs almost
// every time, or that many requests lack, is a candidate only if all reads are consistent with it.
func (d *formatDetector) askKey(all []*call) {
	if d.sources["key"] != "" {
		return
	}
	var fields []*field
	for _, f := range d.unrecognised {
		if f.known || d.uses(f) || len(f.values) < 2 {
			continue
		}
		same, others := f.countReads(all)
		many := 2*len(f.values) > f.uses
		if (many || 4*f.uses < 3*len(all)) && (same < 2 || others > 0) {
			continue
		}
		proven := 0
		for value := range f.values {
			if d.evidence.isProven(f, []byte(value)) {
				proven++
			}
		}
		if others <= same && (many || proven > 1) {
			fields = append(fields, f)
		}
	}
	slices.SortStableFunc(fields, func(x, y *field) int {
		return cmp.Or(cmp.Compare(x.line, y.line), strings.Compare(x.path, y.path))
	})
	const most = 3
	for _, f := range fields[:min(most, len(fields))] {
		key := d.source(f)
		if known := all[0].facts.fact(partKey); known != nil {
			key = "[" + d.source(known.field) + "," + key + "]"
		}
		d.out.ask(Question{
			Text: fmt.Sprintf("%s: it is not known whether %s is the key of an operation: the name "+
				"of its register, lock or queue", d.out.where(f.line), d.source(f)),
			Hint: fmt.Sprintf("--map 'key=%s' if it is, --map 'unused=%s' if not", key, d.source(f)),
			Else: d.opts.with("key=" + key), Weaker: true, Invalid: d.hasKeyField,
		})
	}
}

// of returns the value of f in c, without the host of a URL, or nil if c lacks the field.
func (f *field) of(c *call) []byte {
	i := slices.IndexFunc(c.facts, func(said fact) bool { return said.field == f })
	if i < 0 {
		return nil
	}
	return withoutHost(c.facts[i].value)
}

// countReads counts the reads that returned a value written with the same value of f, and the reads
// that returned a value written only with other values of f.
func (f *field) countReads(all []*call) (same, others int) {
	written := map[string]bool{} // values, alone and prefixed with the value of f
	under := func(c *call, value []byte) string { return plainText(f.of(c)) + "\n" + plainText(value) }
	for _, c := range all {
		if value := c.written(); roleOf(c.f) != roleNoArg && !isNull(value) {
			written[plainText(value)], written[under(c, value)] = true, true
		}
	}
	for _, c := range all {
		switch {
		case !reads(c.f) || !written[plainText(c.answer)]:
		case written[under(c, c.answer)]:
			same++
		default:
			others++
		}
	}
	return same, others
}
