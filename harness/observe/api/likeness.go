package api

import (
	"bytes"
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// Likeness compares the responses of two clusters that get the same requests. Their IDs may differ,
// and so may the order of lists that are sorted by them. So it maps the IDs, and ignores the order
// of all lists.
type Likeness struct {
	idPairs
	words dataWords
}

// NewLikeness returns a Likeness for two clusters that have got no request yet.
func NewLikeness() *Likeness { return &Likeness{idPairs: newIDPairs(), words: dataWords{}} }

// Unlike is how two responses differ. A and B are the parts of each that the other lacks.
type Unlike struct {
	Fields []string
	A, B   string
	// Masks has the places that could not be compared in just these two responses.
	Masks Masks
}

// Compare compares two responses to one request, except for the masked places. A response that has
// come through a follower may have fields that the other lacks.
func (l *Likeness) Compare(a, b Result, masks Masks, aViaFollower, bViaFollower bool) Unlike {
	status, body := Field{statusField{}}, Place{Part: Shape}
	switch {
	case a.Refused != b.Refused && masks[Place{Part: Outcome}] != "":
		return Unlike{Masks: Masks{body: Varies, Place{Part: Status}: Varies}}
	case a.Status != b.Status && (a.Refused != b.Refused || masks[Place{Part: Status}] == ""):
		return Unlike{Fields: []string{StatusField}, A: status.ValueIn(a.Response),
			B: status.ValueIn(b.Response)}
	case a.Unread != "", b.Unread != "":
		return Unlike{Masks: Masks{body: cmp.Or(a.Unread, b.Unread)}}
	case isSameBody(a.Response, b.Response):
		return Unlike{}
	case a.Digest != "", b.Digest != "":
		return Unlike{Masks: Masks{body: TooLarge}}
	}
	e := echo{returned: capturedTexts(a)}
	for _, arg := range a.Args {
		e.sent = append(e.sent, Text(arg))
	}
	x, y, own := l.prepare(a, b, e)
	if aViaFollower {
		dropExtraFields(x, y)
	}
	if bViaFollower {
		dropExtraFields(y, x)
	}
	found := l.compareValues(x, y, masks, own)
	found.Masks = own
	return found
}

func isSameBody(a, b Response) bool {
	if a.Digest == "" && b.Digest == "" {
		return bytes.Equal(a.Body, b.Body)
	}
	return a.Digest != Unread && a.Limit(0).Digest == b.Limit(0).Digest
}

func capturedTexts(r Result) (texts []string) {
	for _, ids := range r.Captured {
		for _, id := range ids {
			texts = append(texts, Text(id))
		}
	}
	return texts
}

// prepare decodes two bodies, and maps the IDs in the first. own is [Unlike.Masks].
func (l *Likeness) prepare(a, b Result, e echo) (x, y any, own Masks) {
	x, y, own = Decode(a.Body), Decode(b.Body), Masks{}
	const secret = "[secret" // a history may hide a secret in only one of the responses
	if bytes.Contains(a.Body, []byte(secret)) || bytes.Contains(b.Body, []byte(secret)) {
		for at, texts := range l.textsBySpot([]any{x, y}) {
			if slices.ContainsFunc(texts, func(t string) bool { return strings.Contains(t, secret) }) {
				own[at.Place] = HasSecret
			}
		}
	}
	etag := HeaderPath("etag")
	if bytes.Contains(a.Body, []byte(etag)) &&
		!bytes.Equal(withoutHeaders(a.Body), withoutHeaders(b.Body)) {
		own[Place{string(etag), Values}] = OtherBody
	}
	return l.mapIDs(x, y, e, own), y, own
}

// compareValues compares two decoded bodies with the same IDs, and changes them.
func (l *Likeness) compareValues(x, y any, some, more Masks) Unlike {
	masks := Masks{}
	maps.Copy(masks, some)
	maps.Copy(masks, more)
	x, y = withoutCommon(sortLists(l.strip("", x, masks)), sortLists(l.strip("", y, masks)))
	if x == nil && y == nil {
		return Unlike{}
	}
	return Unlike{Fields: collect.Distinct(l.words.differences("", x, y)), A: string(encode(x)),
		B: string(encode(y))}
}

// Vary returns the places in which two calm clusters have responded differently to one request,
// each with the texts that only a has there. No number is taken for an ID just because the request
// had it: a position in the log may equal an ID on a calm cluster, but not after an election.
func (l *Likeness) Vary(a, b Result) (varied map[Place][]string) {
	varied = map[Place][]string{}
	switch {
	case a.Refused != b.Refused:
		return map[Place][]string{{Part: Outcome}: nil}
	case a.Status != b.Status:
		varied[Place{Part: Status}] = nil
	}
	if isSameBody(a.Response, b.Response) || a.Digest+b.Digest != "" || a.Unread+b.Unread != "" {
		return varied
	}
	x, y, masks := l.prepare(a, b, echo{returned: capturedTexts(a)})
	first, second := l.contents(x), l.contents(y)
	for _, at := range slices.AppendSeq(slices.Collect(maps.Keys(first)), maps.Keys(second)) {
		isSame := len(first[at]) == len(second[at]) && countMissing(first[at], second[at]) == 0
		if !isSame && masks[at] == "" {
			masks[at], varied[at] = Varies, slices.DeleteFunc(slices.Clone(first[at]),
				func(text string) bool { return slices.Contains(second[at], text) })
		}
	}
	// The same values may belong to other members of a list.
	for _, field := range l.compareValues(x, y, masks, nil).Fields {
		at := Place{strings.TrimPrefix(field, "."), Values}
		if first[at] == nil {
			at.Part = Shape
		}
		varied[at] = nil
	}
	return varied
}

// Places returns the places at which a response shows something, except for the masked ones.
func (l *Likeness) Places(r Response, masks Masks) (places []Place) {
	if status := (Place{Part: Status}); masks[status] == "" {
		places = append(places, status)
	}
	isTelling := func(shape string) bool { return shape != scalarShape && shape != objectShape }
	for at, texts := range l.contents(Decode(r.Body)) {
		if masks[at] == "" && !masks.removes(at.Path) &&
			(at.Part != Shape || slices.ContainsFunc(texts, isTelling)) {
			places = append(places, at)
		}
	}
	slices.SortFunc(places, ComparePlaces)
	return places
}

// Values returns the [Values] of a response as texts.
func (l *Likeness) Values(r Response) map[Place][]string {
	all := l.contents(Decode(r.Body))
	maps.DeleteFunc(all, func(at Place, _ []string) bool { return at.Part != Values })
	return all
}

// dropExtraFields removes from the object a the fields that b lacks.
func dropExtraFields(a, b any) {
	objectA, _ := a.(map[string]any)
	objectB, isObject := b.(map[string]any)
	for name, value := range objectA {
		if other, found := objectB[name]; found {
			dropExtraFields(value, other)
		} else if isObject {
			delete(objectA, name)
		}
	}
}

// sortLists sorts all lists in a value.
func sortLists(value any) any {
	switch v := value.(type) {
	case map[string]any:
		for _, member := range v {
			sortLists(member)
		}
	case []any:
		type element struct {
			text  []byte
			value any
		}
		sorted := make([]element, len(v))
		for i := range v {
			sorted[i] = element{encode(sortLists(v[i])), v[i]}
		}
		slices.SortFunc(sorted, func(a, b element) int { return bytes.Compare(a.text, b.text) })
		for i := range v {
			v[i] = sorted[i].value
		}
	}
	return value
}

// withoutCommon returns two values without the fields and the elements that both have. Both results
// are nil if the values are equal.
func withoutCommon(a, b any) (_, _ any) {
	objectA, isObjectA := a.(map[string]any)
	objectB, isObjectB := b.(map[string]any)
	listA, isListA := a.([]any)
	listB, isListB := b.([]any)
	switch {
	case reflect.DeepEqual(a, b):
		return nil, nil
	case isListA && isListB:
		return without(listA, listB), without(listB, listA)
	case isObjectA && isObjectB:
		for name, value := range objectA {
			other, found := objectB[name]
			if !found {
				continue
			}
			if objectA[name], objectB[name] = withoutCommon(value, other); objectA[name] == nil &&
				objectB[name] == nil {
				delete(objectA, name)
				delete(objectB, name)
			}
		}
	}
	return a, b
}
