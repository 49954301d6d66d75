package importer

import (
	"regexp"
	"slices"
	"strings"
)

// A map, the value of --map, defines the meaning of some fields of a file. The other fields still
// count: each is recognised by its name or treated as unrecognised. No field is dropped just
// because the map names a neighbouring field.

// use says how a map uses a field.
type use uint8

const (
	useNotComputed use = iota
	useNone            // no rule mentions it
	usePartial         // a rule extracts part of it, such as a value from a URL
	useAsResult        // a read result or cas operand; it may also hold written values
	useVerbatim        // a rule uses it unchanged
)

// Patterns for field names in expressions: .tags["kv.key"] is .tags."kv.key", and ."op" is .op.
var (
	innerName  = regexp.MustCompile(`([\w"\]?])\["([^"\\]+)"\]`)
	outerName  = regexp.MustCompile(`\.\["([^"\\]+)"\]`)
	quotedName = regexp.MustCompile(`\."([A-Za-z_][A-Za-z0-9_]*)"`)
	pathInText = regexp.MustCompile(`(?:\.(?:\w+|"[^"\\]+"))+`)
)

// normalizePaths rewrites the field names in an expression to the notation of [field].source.
func normalizePaths(expression string) string {
	expression = outerName.ReplaceAllString(strings.TrimSpace(expression), `."$1"`)
	expression = innerName.ReplaceAllString(expression, `$1."$2"`)
	return quotedName.ReplaceAllString(expression, ".$1")
}

// pathsIn returns the fields that an expression names.
func pathsIn(expression string) (paths []string) {
	expression = normalizePaths(expression)
	for _, at := range pathInText.FindAllStringIndex(expression, -1) {
		if at[0] == 0 || strings.IndexByte(" (|+-*/[{,:=<>!", expression[at[0]-1]) >= 0 {
			paths = append(paths, expression[at[0]:at[1]])
		}
	}
	return paths
}

// mentions reports whether an expression names a field or an object that contains it.
func mentions(expression, source string) bool {
	return slices.ContainsFunc(pathsIn(expression), func(path string) bool {
		return source == path || strings.HasPrefix(source, path+".")
	})
}

// names reports whether an expression uses the field that source selects, or a member of it.
func names(expression, source string) bool {
	inner := func(path string) bool { return strings.HasPrefix(path, source+".") }
	return mentions(expression, source) || slices.ContainsFunc(pathsIn(expression), inner) ||
		pathOf(source) == nil && strings.Contains(expression, source)
}

// useOf returns how the map uses a field.
func (r *reader) useOf(f *field) use {
	if f.use != useNotComputed {
		return f.use
	}
	f.use = useNone
	for _, name := range mapFields {
		switch expression := r.mapRules[name]; {
		case !mentions(expression, f.source):
		case name == "final" && f.part != partUnknown: // a condition, as in final=.client==9
		case name == "duration" && len(pathsIn(expression)) == 1: // "\(.request_time)ms"
			f.use = useVerbatim
		case pathOf(expression) == nil && isTime(partOf(name)) && isTime(f.part):
			// In end=.startTime+.duration, both fields keep the meaning of their names.
		case pathOf(expression) == nil:
			f.use = max(f.use, usePartial)
		case name == "answer" || name == "old" || name == "new":
			f.use = max(f.use, useAsResult)
		default:
			f.use = useVerbatim
		}
	}
	return f.use
}

// equivalentPart maps a fallback part to the main part that it stands in for. If --map defines the
// main part, the file's own fields supply neither of the two.
var equivalentPart = [numParts]part{partArgument: partValue, partContent: partValue,
	partWorker: partProcess}

// mergeWithMap merges a record's own facts with those from the map. A field that the map uses is
// not interpreted again by its name. If --map takes the key from field A, a field named key loses
// that meaning; the same holds for the other parts.
func (r *reader) mergeWithMap(record facts) facts {
	if r.mapping == nil {
		return record
	}
	var mapped [numParts]bool
	for _, f := range record {
		mapped[f.part] = mapped[f.part] || f.field.fromMap
	}
	n := 0
	for _, f := range record {
		use := useNone
		if !f.field.fromMap {
			use = r.useOf(f.field)
		}
		overridden := !f.field.fromMap &&
			(mapped[f.part] || mapped[equivalentPart[f.part]] && equivalentPart[f.part] != partUnknown)
		isValue := f.part == partValue || equivalentPart[f.part] == partValue
		isPhase := !f.field.fromMap && (f.part == partFunction || f.part == partUnknown) &&
			mentions(r.mapRules["invoke"], f.field.source)
		switch isOperationPart := f.part >= partFunction && f.part <= partAnswer; {
		case isPhase && isOutcome(f.value):
			f.part = partState // it gives both the phase and the outcome
		case isPhase:
			f.part = partUnknown
		case use == useVerbatim && f.part != partNode, use == useAsResult && !isValue:
			continue
		case (use == usePartial || overridden) && isOperationPart:
			f.part = partUnknown
		case (use == usePartial || overridden) && f.part != partUnknown:
			f.part = partIrrelevant
		}
		record[n] = f
		n++
	}
	return record[:n]
}

// mapUses reports whether the map defines the meaning of a field. A field from which the map only
// extracts a value, such as a URL, can still be the key, and so can a field used to ignore records.
func (r *reader) mapUses(f *field) bool {
	for name, expression := range r.mapRules {
		if name != "fields" && name != "ignore" && mentions(expression, f.source) &&
			(pathOf(expression) != nil || name != "value" && name != "answer") {
			return true
		}
	}
	return false
}

// mapExplains reports whether a rule of the map, other than an outcome condition, gives f a
// meaning. Such a field is not suspected of holding the outcome.
func (r *reader) mapExplains(f *field) bool {
	for name, expression := range r.mapRules {
		ofOutcome := func(o [2]string) bool { return o[0] == name }
		if name != "fields" && name != "ignore" && names(expression, f.source) &&
			!slices.ContainsFunc(mapOutcomes, ofOutcome) {
			return true
		}
	}
	return false
}
