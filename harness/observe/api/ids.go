package api

import (
	"bytes"
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// idPairs has the IDs that two clusters have returned for the same requests. It writes a response
// of the first cluster with the IDs of the second.
//
// Most IDs can be recognized anywhere. A small number cannot: if a write that is applied twice
// shifts the IDs by one, it shifts a count likewise. So such an ID is mapped only where an ID is
// known to stand; see [idPairs.standsAt].
type idPairs struct {
	partners map[pooledID]json.RawMessage // by an ID of the first cluster, that of the second
	isTaken  map[pooledID]bool            // the IDs of the second cluster that have a partner
	differs  map[string]bool              // the pools in which some partners differ
	texts    map[string]*textMap          // partners as texts, by pool, and under anyPool
	// isAmbiguous has the texts that two pools map differently. orphans has the IDs of the second
	// cluster whose partners were in responses that got lost.
	isAmbiguous map[string]bool
	orphans     textMap
	names       map[string]bool // of the fields in which requests send IDs or capture them
	writes      int
}

type pooledID struct{ pool, id string }

// anyPool is the name of no pool.
const anyPool = ""

func newIDPairs() idPairs {
	return idPairs{partners: map[pooledID]json.RawMessage{}, isTaken: map[pooledID]bool{},
		differs: map[string]bool{}, texts: map[string]*textMap{anyPool: {}},
		isAmbiguous: map[string]bool{}, names: map[string]bool{}}
}

// Pair makes partners of the IDs that the clusters have returned for the same request. It returns
// false if one has returned a new ID, and the other an ID that it had returned before.
func (l *Likeness) Pair(a, b Result) (isConsistent bool) {
	l.writes++
	for param, arg := range a.Args {
		l.words.add(Decode(arg))
		if l.texts[strings.TrimRight(param, "0123456789")] != nil {
			l.learnNamesInRequest(a.Sent, Text(arg))
		}
	}
	isConsistent = true
	for _, pool := range slices.Sorted(maps.Keys(b.Captured)) {
		for i, id := range b.Captured[pool] {
			var own json.RawMessage // nil if the first cluster's response got lost
			if i < len(a.Captured[pool]) {
				own = a.Captured[pool][i]
			}
			first, second := pooledID{pool, string(own)}, pooledID{pool, string(id)}
			switch partner := l.partners[first]; {
			case partner != nil || l.isTaken[second]:
				isConsistent = isConsistent && (own == nil || bytes.Equal(partner, id))
			case own == nil:
				l.words.add(Decode(id))
				l.orphans.add(Text(id), "")
			default:
				l.words.add(Decode(encode([]json.RawMessage{own, id})))
				l.partners[first], l.isTaken[second] = id, true
				l.differs[pool] = l.differs[pool] || first != second
				l.addTexts(pool, Text(own), Text(id))
				l.learnNamesInResponse(b.Body, Text(id))
			}
		}
	}
	return isConsistent
}

// Partner returns the ID of the second cluster for one of the first, or nil. Without a partner,
// isSafe says that the same text should mean the same to both.
func (p *idPairs) Partner(pool string, id json.RawMessage) (_ json.RawMessage, isSafe bool) {
	return p.partners[pooledID{pool, string(id)}], !p.differs[pool]
}

// IsTaken reports whether an ID of the second cluster has a partner.
func (p *idPairs) IsTaken(pool string, id json.RawMessage) bool {
	return p.isTaken[pooledID{pool, string(id)}]
}

var idWord = regexp.MustCompile(`[\w-]+`)

// addTexts adds two partners, and their words: the ID "shelves/1/books/f3a" may also show as "f3a".
func (p *idPairs) addTexts(pool, from, to string) {
	if p.texts[pool] == nil {
		p.texts[pool], p.names[pool] = &textMap{}, true
	}
	delete(p.orphans.to, to)
	x, y := idWord.FindAllString(from, -1), idWord.FindAllString(to, -1)
	add := func(from, to string) {
		p.texts[pool].add(from, to)
		p.texts[anyPool].add(from, to)
		p.isAmbiguous[from] = p.isAmbiguous[from] || p.texts[anyPool].to[from] != to
	}
	add(from, to)
	for i := range x {
		if len(x) == len(y) && x[i] != y[i] {
			add(x[i], y[i])
		}
	}
}

var assignment = regexp.MustCompile(`(\w+)"?[:=] ?"?(\d+)`)

func (p *idPairs) learnNamesInRequest(sent, id string) {
	for _, m := range assignment.FindAllStringSubmatch(sent, -1) {
		p.names[m[1]] = p.names[m[1]] || m[2] == id
	}
}

// learnNamesInResponse learns the field in which a response has returned a new ID. Beside a field
// that is known to hold it, another field may be a count.
func (l *Likeness) learnNamesInResponse(body json.RawMessage, id string) {
	var names []string
	l.walk("", Decode(body), false, func(at spot, text string) string {
		if at.Part == Values && text == id {
			names = append(names, at.name())
		}
		return text
	})
	if !slices.ContainsFunc(names, l.isIDName) {
		for _, name := range names {
			l.names[name] = true
		}
	}
}

var idName = regexp.MustCompile(`(^|[_-])(?i:id)$|[a-z]I[Dd]$`)

func (p *idPairs) isIDName(name string) bool { return p.names[name] || idName.MatchString(name) }

// minGap is the distance up to which two numbers may always be counts.
const minGap = 10

// mayBeCounts reports whether lost or repeated writes can turn one number into the other.
func (p *idPairs) mayBeCounts(from, to string) bool {
	x, errX := strconv.ParseInt(from, 10, 64)
	y, errY := strconv.ParseInt(to, 10, 64)
	return errX == nil && errY == nil && max(x-y, y-x) <= int64(max(p.writes, minGap))
}

// echo has the IDs of one request and of its response.
type echo struct{ sent, returned []string }

// standsAt reports whether an ID stands in a text at a spot, where from has been found at an index.
func (p *idPairs) standsAt(at spot, e echo, text string, index int, from, to string) bool {
	switch {
	case !p.mayBeCounts(from, to), at.Part == Keys, p.isIDName(at.name()),
		slices.Contains(e.sent, from):
		return true
	case text == from:
		return at.isElement
	}
	isPartOfName := index > 0 && strings.ContainsRune("/-_#", rune(text[index-1]))
	return isPartOfName || slices.Contains(e.returned, from)
}

// mapIDs returns a with the IDs of the second cluster, whose response is b. It adds the places
// whose IDs cannot be mapped to masks. Each place takes the pool that suits it best, or none.
func (l *Likeness) mapIDs(a, b any, e echo, masks Masks) any {
	if !slices.Contains(slices.Collect(maps.Values(l.differs)), true) && len(l.orphans.to) == 0 {
		return a
	}
	mapText := func(pool string, at spot, text string) string {
		return l.texts[pool].replace(text, func(index int, from, to string) bool {
			return l.standsAt(at, e, text, index, from, to)
		})
	}
	want, pools := l.textsBySpot(b), map[spot]string{}
	for at, texts := range l.textsBySpot(a) {
		fewest := countMissing(texts, want[at])
		for _, pool := range slices.Sorted(maps.Keys(l.texts)) {
			mapped := make([]string, len(texts))
			for i, text := range texts {
				mapped[i] = mapText(pool, at, text)
			}
			_, hasPool := pools[at]
			if n := countMissing(mapped, want[at]); n < fewest || n == fewest && !hasPool {
				fewest, pools[at] = n, pool
			}
		}
		if fewest > 0 && l.isUnclear(at, e, texts, want[at]) {
			masks[at.Place] = UnknownID
		}
	}
	return l.walk("", a, false, func(at spot, text string) string {
		if pool, hasPool := pools[at]; hasPool {
			return mapText(pool, at, text)
		}
		return text
	})
}

// isUnclear reports whether the first cluster has an ID of two pools at a spot, or the second an ID
// without a partner.
func (p *idPairs) isUnclear(at spot, e echo, first, second []string) (isUnclear bool) {
	for _, text := range first {
		p.texts[anyPool].replace(text, func(index int, from, to string) bool {
			isUnclear = isUnclear || p.isAmbiguous[from] && p.standsAt(at, e, text, index, from, to)
			return false
		})
	}
	for _, text := range second {
		p.orphans.replace(text, func(index int, id, _ string) bool {
			isUnclear = isUnclear || p.standsAt(at, e, text, index, id, id)
			return false
		})
	}
	return isUnclear
}

// countMissing returns the number of texts for which others has no equal left.
func countMissing(texts, others []string) (n int) {
	left := map[string]int{}
	for _, text := range others {
		left[text]++
	}
	for _, text := range texts {
		if left[text]--; left[text] < 0 {
			n++
		}
	}
	return n
}

// textMap replaces texts where no letter or digit is next to them. The zero value replaces none.
type textMap struct {
	to      map[string]string
	lengths []int // of the keys of to, in ascending order
}

// add adds a replacement, unless the text has one.
func (m *textMap) add(from, to string) {
	if m.to == nil {
		m.to = map[string]string{}
	}
	if _, has := m.to[from]; !has && from != "" {
		m.to[from] = to
		if i, found := slices.BinarySearch(m.lengths, len(from)); !found {
			m.lengths = slices.Insert(m.lengths, i, len(from))
		}
	}
}

// replace makes those replacements in a text that may allows, the longest first.
func (m *textMap) replace(text string, may func(index int, from, to string) bool) string {
	isWord := func(i int) bool {
		return i >= 0 && i < len(text) &&
			('0' <= text[i] && text[i] <= '9' || 'a' <= text[i]|0x20 && text[i]|0x20 <= 'z')
	}
	var out strings.Builder
	done := 0
	for i := range len(text) {
		for _, n := range slices.Backward(m.lengths) {
			if i < done || isWord(i-1) || i+n > len(text) || isWord(i+n) {
				continue
			}
			if to, found := m.to[text[i:i+n]]; found && may(i, text[i:i+n], to) {
				out.WriteString(text[done:i] + to)
				done = i + n
			}
		}
	}
	return out.String() + text[done:]
}
