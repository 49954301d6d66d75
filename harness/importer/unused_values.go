package importer

import (
	"fmt"
	"slices"
)

// A value that no operation uses could change a verdict if it names an object, or if it shows the
// state of an object: a value that was written, or the sum of a counter. Other values, such as
// latencies and the numbers of requests, only get a note.

// checkLeftovers records a doubt for each unused value that could change a verdict.
func (a *fieldAudit) checkLeftovers() {
	for _, l := range a.leftovers {
		// Skip an unrecognised field that reads have too: it describes the request, not the state of an
		// object.
		if a.isUnchecked(l.field) || !isData(l.part) &&
			(l.part != partUnknown || a.isInMap(l.field) || a.isInReads(l.field)) {
			continue
		}
		source := a.source(l.field)
		d := Doubt{Line: l.samples[0].endLocation().line, Valid: true,
			Hint: fmt.Sprintf("--map 'unchecked=%s' checks the history without that field", source)}
		switch {
		case a.mayBeKey(l):
			d.Valid, d.Invalid = false, true
			d.Text = fmt.Sprintf("a %s has an argument in %s, which may be the key", l.function, source)
			d.Hint = fmt.Sprintf("--map 'key=%s' if it is, --map 'unchecked=%[1]s' if not", source)
		case a.contradictsArgument(l):
			d.Invalid = true
			d.Text = fmt.Sprintf("a %s has different values of %s at its start and its end",
				l.function, source)
		case a.holdsSums(l):
			d.Text = fmt.Sprintf("%s seems to be the sum after each %s", source, l.function)
			d.Hint = fmt.Sprintf("--map 'answer=%s' if it is, --map 'unchecked=%[1]s' if not", source)
		case a.holdsWrittenValues(l):
			// The value may be the real answer of a read, or show that a cas was refused.
			d.Invalid = isRead(l.function) || l.function == "cas" && l.samples[0].outcome == happened
			d.Text = fmt.Sprintf("%s of a %s has values that were written before, and no model checks "+
				"them", source, l.function)
		default:
			continue
		}
		a.out.addDoubt(d)
	}
}

// isInReads reports whether a read has the field f.
func (a *fieldAudit) isInReads(f *field) bool {
	return slices.ContainsFunc(a.clientCalls, func(c *call) bool {
		return isRead(c.f) && f.valueIn(c) != nil
	})
}

// mayBeKey reports whether l holds the arguments of a function that takes only a key, in a file
// without keys. The name of the client, as the owner of a lock, is not a key.
func (a *fieldAudit) mayBeKey(l *leftover) bool {
	if roleOf(l.function) != roleNoArg || l.isReply || l.samples[0].key != "" || !l.differs ||
		l.part != partValue && l.part != partArgument || a.opts.Keyed == No {
		return false
	}
	return slices.ContainsFunc(l.samples, func(s sample) bool {
		return !sameValue(s.value, s.facts.client())
	})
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

// holdsSums reports whether the values of l look like the sums of a counter. For most calls, the
// value minus the amount that the call added must be a previous sum: zero, or another value of l.
func (a *fieldAudit) holdsSums(l *leftover) bool {
	if !a.changesCounter(l.function) || !l.differs {
		return false
	}
	sums := map[keyedValue]bool{}
	for _, s := range l.samples {
		sums[keyedValue{s.key, "0"}], sums[keyedValue{s.key, canonicalText(s.value)}] = true, true
	}
	return l.mostSamples(func(s sample) bool {
		sum, ok := parseInteger([]byte(canonicalText(s.value)))
		return ok && sums[keyedValue{s.key, fmt.Sprint(sum - s.counterDelta())}]
	})
}

// keyedValue is a value of the object with a key.
type keyedValue struct{ key, value string }

// holdsWrittenValues reports whether most values of l were written to the key of their call by a
// write that began before the call ended. In a field of unknown meaning, where small numbers could
// match by chance, a value must be the value of the preceding write.
func (a *fieldAudit) holdsWrittenValues(l *leftover) bool {
	if !IsRegister(l.function) || isRead(l.function) && !l.isReply {
		return false
	}
	firstWrite := map[keyedValue]int{}
	lastWritten, writtenBefore := map[string][]byte{}, map[*call][]byte{}
	order := map[*call]int{}
	for i, c := range a.clientCalls {
		order[c], writtenBefore[c] = i, lastWritten[c.key]
		if roleOf(c.f) == roleNoArg || c.outcome == failed ||
			c.outcome == refused {
			continue
		}
		lastWritten[c.key] = c.writtenValue()
		at := keyedValue{c.key, canonicalText(orNull(c.writtenValue()))}
		if _, seen := firstWrite[at]; !seen {
			firstWrite[at] = i
		}
	}
	return l.mostSamples(func(s sample) bool {
		if l.part == partUnknown {
			return sameValue(s.value, writtenBefore[s.call])
		}
		i, written := firstWrite[keyedValue{s.key, canonicalText(s.value)}]
		return written && (i < order[s.call] ||
			s.endTime != missing && a.clientCalls[i].startTime <= s.endTime)
	})
}

// mostSamples reports whether at least half of the samples of l have a property.
func (l *leftover) mostSamples(has func(sample) bool) bool {
	n := 0
	for _, s := range l.samples {
		if has(s) {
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
