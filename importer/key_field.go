package importer

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/importer/internal/ednjson"
)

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
	return ednjson.Quote([]byte(path))
}

// isPath reports whether the field's name suggests a URL path, which can identify the object.
func (f *field) isPath() bool {
	return slices.Contains([]string{"path", "url", "uri"}, lastWord(f.path))
}

// keysFromPaths uses URL paths as keys if reads return what was written to the same path. If the
// map marks such a field as unused, it asks a question instead.
func (p *callParser) keysFromPaths(all []*call) {
	for _, f := range p.unrecognised {
		unused := slices.Contains(p.unusedFields, f.source)
		if p.hasKeyField || p.opts.Keyed == No || p.mapRules["key"] != "" || !f.isPath() ||
			p.mapUses(f) && !unused || len(f.values) < 2 {
			continue
		}
		sameKey, otherKey := f.countReads(all)
		switch {
		case sameKey == 0 || otherKey > 0:
		case unused:
			rest, rule := slices.Clone(p.unusedFields), ""
			rest = slices.DeleteFunc(rest, func(source string) bool { return source == f.source })
			if len(rest) > 0 {
				rule = "unused=" + strings.Join(rest, ",")
			}
			p.out.addQuestion(Question{Invalid: true, Weaker: true, Else: p.opts.withRule(rule, "unused"),
				Text: fmt.Sprintf("reads returned only values that were written with the same %s, which "+
					"seems to be the key", f.source),
				Hint: fmt.Sprintf("leave %s out of unused if it is, or pass --keyed no", f.source)})
		default:
			p.hasKeyField, f.inferred = true, true
			for _, c := range all {
				c.key = p.keyTexts.of(f.valueIn(c))
			}
		}
	}
}

// askKey adds a [Question] about whether an unrecognised field is the key. It skips fields that are
// constant, that have only one value on success, or that the user's map mentions. A field that
// differs almost every time, or that many requests lack, needs more evidence: each read must agree
// in that field with a write of the value that it returned.
func (d *formatDetector) askKey(all []*call) {
	if d.mapRules["key"] != "" {
		return
	}
	var fields []*field
	for _, f := range d.unrecognised {
		if f.inferred || d.mapUses(f) || len(f.values) < 2 {
			continue
		}
		sameKey, otherKey := f.countReads(all)
		mostlyDistinct := 2*len(f.values) > f.occurrences
		oftenMissing := 4*f.occurrences < 3*len(all)
		if (mostlyDistinct || oftenMissing) && (sameKey < 2 || otherKey > 0) {
			continue
		}
		successValues := 0
		for value := range f.values {
			if d.evidence.meansSuccess(f, []byte(value)) {
				successValues++
			}
		}
		if otherKey <= sameKey && (mostlyDistinct || successValues > 1) {
			fields = append(fields, f)
		}
	}
	slices.SortStableFunc(fields, func(x, y *field) int {
		return cmp.Or(cmp.Compare(x.firstLine, y.firstLine), strings.Compare(x.path, y.path))
	})
	const maxQuestions = 3
	for _, f := range fields[:min(maxQuestions, len(fields))] {
		key := d.source(f)
		if known := all[0].facts.fact(partKey); known != nil {
			key = "[" + d.source(known.field) + "," + key + "]"
		}
		d.out.addQuestion(Question{
			Text: fmt.Sprintf("%s: it is not known whether %s is the key of an operation: the name "+
				"of its register, lock or queue", d.out.where(f.firstLine), d.source(f)),
			Hint: fmt.Sprintf("--map 'key=%s' if it is, --map 'unused=%s' if not", key, d.source(f)),
			Else: d.opts.withRule("key=" + key), Weaker: true, Invalid: d.hasKeyField,
		})
	}
}

// countReads tests the assumption that f is the key. sameKey counts the reads that would then have
// returned a value written to their own key. otherKey counts the reads that would have returned a
// value written only to other keys.
func (f *field) countReads(all []*call) (sameKey, otherKey int) {
	written := map[string]bool{} // each written value, both with and without its key
	withKey := func(c *call, value []byte) string {
		return canonicalText(f.valueIn(c)) + "\n" + canonicalText(value)
	}
	for _, c := range all {
		if value := c.writtenValue(); roleOf(c.f) != roleNoArg && !isNull(value) {
			written[canonicalText(value)], written[withKey(c, value)] = true, true
		}
	}
	for _, c := range all {
		switch {
		case !isRead(c.f) || !written[canonicalText(c.answer)]:
		case written[withKey(c, c.answer)]:
			sameKey++
		default:
			otherKey++
		}
	}
	return sameKey, otherKey
}
