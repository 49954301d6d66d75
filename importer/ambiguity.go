package importer

import (
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/importer/internal/ednjson"
)

// A Doubt is an ambiguity: something in a file that the importer did not understand, and that could
// change a verdict.
type Doubt struct {
	// Line is where the doubt first arises, Text describes the doubt, and Hint names the flag that
	// resolves it.
	Line int
	Text string
	Hint string
	// Valid is set if the ambiguity makes a VALID verdict unreliable, and Invalid if it makes an
	// INVALID verdict unreliable.
	Valid, Invalid bool
	// Dropped is set if the history lacks what is in doubt, so that a converted file hides the doubt.
	Dropped bool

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

// Unclear describes all doubts about a verdict, and how to resolve them at once. The arguments say
// whether the verdict is valid, invalid or neither. Unclear returns "" if there are no such doubts.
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
		hints = append([]string{hint}, hints...)
	}
	for _, q := range r.Questions {
		// The questions may matter once the doubts are resolved, so their hints are given too.
		if !q.Valid && !slices.Contains(hints, q.Hint) {
			hints = append(hints, q.Text, q.Hint)
		}
	}
	return strings.Join(append(texts, hints...), "; ")
}

// A Question describes something in a file that can be read in two ways. A verdict stands if
// reading the file with the options in Else gives the same verdict.
type Question struct {
	// Text is a sentence without final punctuation. Hint names the flag that answers the question.
	Text, Hint string
	Else       Options
	// Invalid is set if only an INVALID verdict depends on the answer, because a history that is VALID
	// as it was read is also acceptable with Else.
	Invalid bool
	// Valid is set if only a VALID verdict depends on the answer, because Else checks more.
	Valid bool
	// Weaker is set if Else demands less of the store, so that an INVALID verdict with Else proves
	// more.
	Weaker bool
}

// addDoubt records d unless it is a duplicate.
func (r *Reading) addDoubt(d Doubt) {
	f, line := r.locate(d.Line)
	d.file, d.Line = f.name, line
	isDuplicate := func(known Doubt) bool { return known.Text == d.Text }
	if !slices.ContainsFunc(r.Doubts, isDuplicate) {
		r.Doubts = append(r.Doubts, d)
	}
}

// addQuestion records q unless it is a duplicate.
func (r *Reading) addQuestion(q Question) {
	isDuplicate := func(known Question) bool { return known.Else == q.Else }
	if !slices.ContainsFunc(r.Questions, isDuplicate) {
		r.Questions = append(r.Questions, q)
	}
}

// reportUnknownFunction records a doubt about an unrecognised function. Its effect could change any
// verdict.
func (r *reader) reportUnknownFunction(f *fact, line int) {
	where := f.field.source
	if mapped := r.mapRules["f"]; mapped != "" {
		where = "(" + mapped + ")"
	}
	name, value := nameOf(f.value), f.value
	if value[0] == '"' {
		value = ednjson.Quote([]byte(name))
	}
	condition := fmt.Sprintf("=%s==%.40s", where, value)
	r.out.addDoubt(Doubt{
		Line: line, Text: fmt.Sprintf("the function %.40q is not known", name), Valid: true,
		Invalid: true, rule: "FUNCTION" + condition,
		Hint: fmt.Sprintf("--map 'read%s' if it reads, or another "+
			"function in place of read; --map 'ignore%[1]s' leaves it out", condition),
	})
}

// maxValues limits how many distinct values of a field are counted.
const maxValues = 1 << 12

// countValue counts a value of an unrecognised field.
func (r *reader) countValue(f *field, value []byte, line int) {
	if isNull(value) || isObject(value) {
		return
	}
	if f.values == nil {
		f.firstLine, f.values = line, map[string]int{}
		r.unrecognised = append(r.unrecognised, f)
	}
	if !isScalar(value) {
		return
	}
	f.hasIntegers = f.hasIntegers || isInteger(value)
	path := string(withoutHost(value))
	f.occurrences++
	if f.values[path] > 0 || len(f.values) < maxValues {
		f.values[path]++
		if f.values[path] == 1 {
			r.out.checkWeakGuarantee(f.path, value, line)
		}
	}
}

// checkWeakGuarantee records a doubt if a field shows that an operation guarantees less than the
// models expect.
func (r *Reading) checkWeakGuarantee(name string, value []byte, line int) {
	switch d := (Doubt{Line: line, Invalid: true}); {
	case mayBeStale(name, value):
		d.Text = fmt.Sprintf("the field %.40q is %.40s, so the result may be stale", name, value)
		d.Hint = fmt.Sprintf("--map 'ignore=.%s==%.40s' leaves such operations out", name, value)
		r.addDoubt(d)
	case mayExpire(name, value):
		d.Text = fmt.Sprintf("the field %.40q suggests an expiry, which no model supports", name)
		d.Hint = "remove the field from the file if nothing expired during the test"
		r.addDoubt(d)
	}
}

// withRule returns opts with rule added to the map, and without the rules whose names are in
// replaced.
func (opts Options) withRule(rule string, replaced ...string) Options {
	all := slices.DeleteFunc(splitRules(opts.Map), func(old string) bool {
		name, _, _ := strings.Cut(old, "=")
		return slices.Contains(replaced, strings.TrimSpace(name))
	})
	opts.Map = strings.TrimSpace(strings.Join(append(all, " "+rule), ""))
	return opts
}

// valueIn returns the value of f in c, without the host of a URL, or nil if c lacks the field.
func (f *field) valueIn(c *call) []byte {
	i := slices.IndexFunc(c.facts, func(item fact) bool { return item.field == f })
	if i < 0 {
		return nil
	}
	return withoutHost(c.facts[i].value)
}
