package importer

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/importer/internal/ednjson"
	"github.com/raftcheck/raftcheck/importer/internal/formats"
	"github.com/raftcheck/raftcheck/internal/text/shell"
)

// Jepsen's format says what an operation did, whatever other fields its records have. A private log
// does not: any field may be a condition, a retry count or a part of the key, even a field that
// never changes. So there is no verdict until the map names each field that no operation uses.

// isPrivate reports whether the records are in a format of the user's own.
func (r *reader) isPrivate(all []*call) bool {
	return !r.isJepsen() || !slices.ContainsFunc(all, func(c *call) bool {
		return c.functionField != nil && c.functionField.path == "f" && c.facts.has(partOutcome)
	})
}

// hasEnvelope reports whether a tool defines the outer fields of the records, as in porcupine's
// page and in the spans of a distributed trace. The user's own fields are then nested.
func (r *reader) hasEnvelope() bool {
	isSpan, hasAttributes := false, false
	for _, f := range r.rootField.children {
		isSpan = isSpan || plainWord(f.path) == "spanid"
		hasAttributes = hasAttributes || f.isAttributeList
	}
	return isSpan && hasAttributes || strings.HasPrefix(r.out.Form, formats.PorcupinePage)
}

// needsExplanation reports whether f, a fact that its operation c does not use, could change what c
// means. A recognised field may be empty, since programs fill every field of a struct.
func (c *call) needsExplanation(f fact) bool {
	switch {
	case f.isContainer():
		return false
	case f.part == partUnknown:
		return true
	case isEmpty(f.value):
		return false
	case isData(f.part) && (f.isReply || isRead(c.f)):
		return !isScalar(f.value) // a scalar may be a placeholder; see auditFields
	case f.part == partVersion:
		return !f.isReply && !isRead(c.f)
	}
	return f.part >= partFunction && f.part <= partAnswer
}

// unexplained is a field that the map has to name.
type unexplained struct {
	*field
	first *call  // the first operation that has the field
	rule  string // the rule that dismisses the field
	// onWrite is set if the field is in the record that ends a write, where a condition can test it.
	onWrite bool
}

// addUnexplained records that c does not use f. An answer needs no value.
func (a *fieldAudit) addUnexplained(c *call, f fact) {
	u := a.unexplained[f.field]
	if u == nil {
		u = &unexplained{field: f.field, first: c, rule: "unchecked"}
		if f.field.part == partUnknown {
			u.rule = "unused"
		}
		a.unexplained[f.field] = u
	}
	isAnswer := f.value == nil || f.isReply && isData(f.part)
	u.onWrite = u.onWrite || !isRead(c.f) && !isAnswer && (a.wholeRecords || f.isReply)
}

// checkUnexplained puts every verdict in doubt if a private log has unexplained fields. It offers
// maps in notes, which are not wrapped, so that they can be pasted.
func (a *fieldAudit) checkUnexplained() {
	declined, hasEnvelope := a.findSilentWrites(), a.hasEnvelope()
	all := slices.SortedFunc(maps.Values(a.unexplained), func(x, y *unexplained) int {
		return strings.Compare(a.source(x.field), a.source(y.field))
	})
	all = slices.DeleteFunc(all, func(u *unexplained) bool {
		return a.isExplained(u.field) || hasEnvelope && a.rootField.children[u.path] == u.field
	})
	if len(all) == 0 {
		return
	}
	var sources, doubtful []string
	dismissed, first := map[string][]string{}, all[0].first
	for _, u := range all {
		source := a.source(u.field)
		sources, dismissed[u.rule] = append(sources, source), append(dismissed[u.rule], source)
		if u.first.line < first.line {
			first = u.first
		}
		if u.onWrite {
			doubtful = append(doubtful, "unknown="+u.condition(source))
		}
	}
	var rules []string
	for _, name := range slices.Sorted(maps.Keys(dismissed)) {
		rules = append(rules, name+"="+strings.Join(dismissed[name], ","))
	}
	if declined != "" {
		a.addNote("if writes without an answer were declined: %s",
			a.offer(append(rules, "fail="+declined)...))
	}
	if doubtful != nil {
		a.addNote("if retries or conditional writes may or may not have taken effect: %s",
			a.offer(append(rules, doubtful...)...))
	}
	list := strings.Join(sources, ", ")
	a.addNote("if no result depends on %s: %s", list, a.offer(rules...))
	a.out.addDoubt(Doubt{Line: first.line, Valid: true, Invalid: true, Dropped: true,
		Text: "the meaning of " + list + " is not known",
		Hint: fmt.Sprintf("choose a --map from the notes, or say what a field holds, as in key=%s, "+
			"answer=%[1]s or ok=%[1]s==VALUE", sources[0])})
}

// condition selects the records that u marks. If u is a count, its lowest value marks nothing.
func (u *unexplained) condition(source string) string {
	var numbers []int64
	for value := range u.values {
		if n, ok := parseInteger([]byte(value)); ok {
			numbers = append(numbers, n)
		}
	}
	switch {
	case len(numbers) > 1:
		return fmt.Sprintf("%s>%d", source, slices.Min(numbers))
	case u.values["true"] > 0 && u.values["false"] > 0:
		return source + "==true"
	}
	return source + "!=null"
}

// findSilentWrites finds writes that count as successful although they have nothing in the field in
// which other writes report their success. Some stores decline a write in this way, so the field
// needs an explanation. It returns a condition for such writes, or "".
func (a *fieldAudit) findSilentWrites() (condition string) {
	reportsIn := map[string]*field{} // by function
	for _, c := range a.clientCalls {
		for _, f := range c.facts {
			isAnswer := f.field.part == partAnswer || f.field.part == partReply
			if !isRead(c.f) && isAnswer && isOutcome(orNull(f.value)) && outcomeOf(f.value) == happened {
				reportsIn[c.f] = f.field
			}
		}
	}
	for _, c := range a.clientCalls {
		f := reportsIn[c.f]
		if f == nil || c.outcome != happened || !isNull(f.valueIn(c)) || a.isExplained(f) {
			continue
		}
		a.addUnexplained(c, fact{field: f})
		if function := c.facts.find(partFunction, !a.wholeRecords); function != nil {
			return fmt.Sprintf("(%s)==%s and (%s)==null", a.source(c.functionField),
				ednjson.Quote([]byte(nameOf(function))), a.source(f))
		}
	}
	return ""
}

// offer returns the flag for the user's map with more rules. A second --map would replace the
// first.
func (r *reader) offer(rules ...string) string {
	all := append(splitRules(r.opts.Map), rules...)
	for i := range all {
		all[i] = strings.TrimSpace(all[i])
	}
	return "--map " + shell.Quote(strings.Join(all, " "))
}

// isExplained reports whether the map says what f means. A condition for an outcome is enough only
// if it leaves no value open: f has just two, or the rule "ok" decides about the rest.
func (a *fieldAudit) isExplained(f *field) bool {
	if f.fromMap { // a rule gives a value that the operation has no use for
		return a.isUnchecked(f) || names(a.mapRules["ok"], a.source(f))
	}
	distinct := len(f.values)
	if f.occurrences < len(a.clientCalls) {
		distinct++ // no value
	}
	return a.mapExplains(f) || slices.ContainsFunc(mapOutcomes, func(o [2]string) bool {
		return names(a.mapRules[o[0]], f.source) && (o[0] == "ok" || f.occurrences > 0 && distinct <= 2)
	})
}
