package secret

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// Pattern finds one form of a secret, such as its plain text or its Base64 encoding, even if some
// of the characters are escaped.
type Pattern struct {
	form string
	// whole is nil for the forms of a binary secret, which must occur exactly.
	whole *regexp.Regexp
	// first and last find the first and the last shortestSecret characters.
	first, last *regexp.Regexp
	chars       []charPattern
}

// charPattern finds a character at the start and at the end of a text.
type charPattern struct{ atStart, atEnd *regexp.Regexp }

// newPattern returns the pattern of a form. compiled caches the patterns of characters.
func newPattern(form string, compiled map[rune]charPattern) *Pattern {
	p := &Pattern{form: form}
	var charExprs []string
	for _, r := range form {
		spelled := spellings(r)
		if _, found := compiled[r]; !found {
			compiled[r] = charPattern{regexp.MustCompile("^" + spelled), regexp.MustCompile(spelled + "$")}
		}
		charExprs, p.chars = append(charExprs, spelled), append(p.chars, compiled[r])
	}
	join := func(parts []string) *regexp.Regexp { return regexp.MustCompile(strings.Join(parts, "")) }
	n := min(shortestSecret, len(charExprs))
	p.whole, p.first, p.last = join(charExprs), join(charExprs[:n]), join(charExprs[len(charExprs)-n:])
	return p
}

// Match reports whether b contains the whole form.
func (p *Pattern) Match(b []byte) bool { return p.find(b) != nil }

func (p *Pattern) isExact() bool { return p.whole == nil }

// match is an occurrence of a form, or of a fragment of it.
type match struct {
	start, end int
	text       string // without escapes
}

// find returns the matches of the whole form in b.
func (p *Pattern) find(b []byte) (all []match) {
	if !p.isExact() {
		for _, at := range p.whole.FindAllIndex(b, -1) {
			all = append(all, match{at[0], at[1], p.form})
		}
		return all
	}
	for end := 0; len(b)-end >= len(p.form); {
		i := bytes.Index(b[end:], []byte(p.form))
		if i < 0 {
			break
		}
		end += i + len(p.form)
		all = append(all, match{end - len(p.form), end, p.form})
	}
	return all
}

const (
	// distinctiveLength is the length from which a fragment of a secret is hidden anywhere in a
	// message. A shorter fragment may be an ordinary word, and is hidden only where quoted text may
	// have been truncated.
	distinctiveLength = 8
	// shortestQuotation is the smallest length to which messages cut the text that they quote.
	shortestQuotation = 40
	// longestSpelling bounds the bytes of an escaped character.
	longestSpelling = 64
)

// findPrefixes returns the matches of the secret in text, including matches whose end is cut off.
func (p *Pattern) findPrefixes(text []byte) (all []match) {
	for _, at := range p.first.FindAllIndex(text, -1) {
		end, n := at[0], 0
		for _, c := range p.chars {
			found := c.atStart.Find(text[end:min(len(text), end+longestSpelling)])
			if found == nil {
				break
			}
			end, n = end+len(found), n+1
		}
		atCut := end >= shortestQuotation &&
			(end == len(text) || bytes.ContainsAny(text[end:end+1], `"\:`))
		if n >= distinctiveLength || atCut {
			all = append(all, match{at[0], end, string([]rune(p.form)[:n])})
		}
	}
	return all
}

// findSuffixes returns the matches of the secret in text, including matches whose start is cut off.
func (p *Pattern) findSuffixes(text []byte) (all []match) {
	for _, at := range p.last.FindAllIndex(text, -1) {
		start, n := at[1], 0
		for _, c := range slices.Backward(p.chars) {
			found := c.atEnd.Find(text[max(0, start-longestSpelling):start])
			if found == nil {
				break
			}
			start, n = start-len(found), n+1
		}
		atCut := len(text)-start >= shortestQuotation &&
			quotationStart.Match(text[max(0, start-2):start])
		if n >= distinctiveLength || atCut {
			all = append(all, match{start, at[1], string([]rune(p.form)[len(p.chars)-n:])})
		}
	}
	return all
}

// quotationStart matches what messages put before the last output of a program.
var quotationStart = regexp.MustCompile(`(?:^|"|\n|: |  )$`)

// spellings returns a pattern for a character, as it is or escaped for a string literal, a URL or
// HTML. Programs differ in which characters they escape, except for ASCII letters and digits.
func spellings(r rune) string {
	if r < utf8.RuneSelf && (unicode.IsLetter(r) || unicode.IsDigit(r)) {
		return string(r)
	}
	var units, octets string
	for _, u := range utf16.Encode([]rune{r}) {
		units += fmt.Sprintf(`\\+u%04x`, u)
	}
	for _, b := range []byte(string(r)) {
		octets += fmt.Sprintf(`(?:%%(?:25)*|\\+x)%02x`, b)
	}
	escapes := []string{units, octets, fmt.Sprintf(`&#0*%d;|&#x0*%[1]x;`, r)}
	if name, ok := escapeNames[r]; ok {
		escapes = append(escapes, name)
	}
	return `(?:(?i:` + strings.Join(escapes, "|") + `)|\\*` + regexp.QuoteMeta(string(r)) + `)`
}

// escapeNames has patterns for the escapes that are not made of a character's code.
var escapeNames = map[rune]string{' ': `\+`, '\n': `\\+n`, '\r': `\\+r`, '\t': `\\+t`,
	'&': "&amp;", '<': "&lt;", '>': "&gt;", '"': "&quot;", '\'': "&apos;"}
