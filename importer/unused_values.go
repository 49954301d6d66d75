package importer

import (
	"fmt"
	"slices"
)

// checkLeftovers examines the arguments and answers that no operation uses. Even if the format or
// the map names its field, such a value could change a verdict: it may name an object, or show the
// state of one.
func (a *fieldAudit) checkLeftovers() {
	for _, l := range a.leftovers {
		if a.isUnchecked(l.field) || !isData(l.part) {
			continue
		}
		source, first := a.source(l.field), l.samples[0]
		d := Doubt{Line: first.endLocation().line, Valid: true,
			Hint: a.offer("unchecked="+source) + " checks the history without that field"}
		switch {
		case a.mayBeKey(l):
			d.Valid, d.Invalid = false, true
			d.Text = fmt.Sprintf("a %s has an argument in %s, which may be the key", l.function, source)
			d.Hint = fmt.Sprintf("--map 'key=%s' if it is, --map 'unchecked=%[1]s' if not", source)
		case a.contradictsArgument(l):
			d.Invalid = true
			d.Text = fmt.Sprintf("a %s has different values of %s at its start and its end",
				l.function, source)
		case a.holdsWrittenValues(l):
			// The value may be the real answer of a read, or show that a cas was refused.
			d.Invalid = isRead(l.function) || l.function == "cas" && first.outcome == happened
			d.Text = fmt.Sprintf("%s of a %s has values that were written before, and no model checks "+
				"them", source, l.function)
		default:
			a.addUnexplained(first.call, fact{field: l.field})
			continue
		}
		a.out.addDoubt(d)
	}
}

// mayBeKey reports whether l holds the arguments of a function that takes only a key, in a file
// without keys.
func (a *fieldAudit) mayBeKey(l *leftover) bool {
	return roleOf(l.function) == roleNoArg && !l.isReply && l.samples[0].key == "" && l.differs &&
		(l.part == partValue || l.part == partArgument) && a.opts.Keyed != No
}

// contradictsArgument reports whether l holds answers that differ from their arguments, in a
// history of Jepsen in which the completion of a write usually repeats the argument.
func (a *fieldAudit) contradictsArgument(l *leftover) bool {
	first := l.samples[0]
	if !a.isJepsen() || !l.isReply || l.part != partValue || roleOf(l.function) == roleNoArg ||
		isNull(first.arg) || kindOf(first.value) != kindOf(first.arg) {
		return false
	}
	repeats := 0
	for _, c := range a.clientCalls {
		if c.f == l.function && c.outcome == happened && sameValue(c.answer, c.arg) {
			repeats++
		}
	}
	return repeats >= l.n
}

// holdsWrittenValues reports whether at least half of the values of l were written to the key of
// their call.
func (a *fieldAudit) holdsWrittenValues(l *leftover) bool {
	if !IsRegister(l.function) || isRead(l.function) && !l.isReply {
		return false
	}
	written, n := map[[2]string]bool{}, 0
	for _, c := range a.clientCalls {
		written[[2]string{c.key, canonicalText(orNull(c.writtenValue()))}] = true
	}
	for _, s := range l.samples {
		if written[[2]string{s.key, canonicalText(s.value)}] {
			n++
		}
	}
	return 2*n >= len(l.samples)
}

// askSecondKey asks whether a second field that is named like a key is a part of the key. It does
// not ask if the key determines the value of the second field.
func (a *fieldAudit) askSecondKey() {
	byKey := map[*field]map[string]string{}
	for _, l := range a.leftovers {
		if l.part != partKey || a.isUnchecked(l.field) {
			continue
		}
		if byKey[l.field] == nil {
			byKey[l.field] = map[string]string{}
		}
		for _, s := range l.samples {
			firstValue, known := byKey[l.field][s.key]
			if !known {
				byKey[l.field][s.key] = canonicalText(s.value)
			} else if firstValue != canonicalText(s.value) {
				second := a.source(l.field)
				key := fmt.Sprintf("key=[%s,%s]", a.source(s.facts.fact(partKey).field), second)
				a.out.addQuestion(Question{Else: a.opts.withRule(key, "key"), Weaker: true,
					Text: fmt.Sprintf("%s: it is not known whether %s is a part of the key",
						a.out.where(s.line), second),
					Hint: fmt.Sprintf("--map '%s' if it is, --map 'unused=%s' if not", key, second)})
				break
			}
		}
	}
}

// askEmptyDeletes asks whether deletes that found nothing are correct. The models accept every
// delete, so the alternative reading treats such a delete as a read that found nothing.
func (r *reader) askEmptyDeletes(all []*call) {
	for _, c := range all {
		at := slices.IndexFunc(c.facts, func(f fact) bool {
			return c.f == "delete" && c.outcome == absent && f.isReply &&
				(f.part == partFound || outcomeOf(f.value) == absent)
		})
		switch {
		case at < 0 || r.isUnchecked(c.facts[at].field):
		case r.opts.emptyDeletesRead:
			c.f, c.arg, c.answer = "read", nil, nil
		default:
			q := Question{Else: r.opts, Valid: true,
				Text: fmt.Sprintf("%s: some deletes found nothing, and no model checks that the key "+
					"was absent", r.out.where(c.endLocation().line)),
				Hint: fmt.Sprintf("--map 'read=CONDITION' checks them as reads, --map 'unchecked=%s' "+
					"accepts them", r.source(c.facts[at].field))}
			q.Else.emptyDeletesRead = true
			r.out.addQuestion(q)
			return
		}
	}
}

// askSecondTime asks which of two fields gives the start, or the end, of operations. other is the
// zero fact if the record has only one such field.
func (r *reader) askSecondTime(c *call, other, chosen fact) {
	if other.field == nil || other.field == chosen.field || other.field.inferred ||
		sameValue(other.value, chosen.value) {
		return
	}
	other.field.inferred = true
	name := map[part]string{partStart: "start", partEnd: "end"}[chosen.part]
	r.out.addQuestion(Question{Else: r.opts.withRule(name + "=" + other.field.source),
		Text: fmt.Sprintf("%s: either %s or %s can be the %s of an operation", r.out.where(c.line),
			other.field.source, chosen.field.source, name),
		Hint: fmt.Sprintf("--map '%s=%s' selects the field", name, chosen.field.source)})
}
