package apidraft

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math"
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/observe/api"
)

const (
	// maxPoolValues bounds a pool. It fits most enums, each of whose values may be another command.
	maxPoolValues = 32
	// maxTextLength bounds a text that the draft makes up.
	maxTextLength = 200
)

var (
	// names are the texts that all requests share, so that they use the same objects.
	names = moreNames[:3]
	// moreNames are for a name that must be free.
	moreNames = []string{"alpha", "beta", "gamma", "delta", "epsilon", "zeta"}
)

// Choice is the value of a leaf. One of its fields is set.
type Choice struct {
	// Name stands for one of the names that a client chooses.
	Name Naming
	// ID stands for the latest value that a response had at that place.
	ID Source
	// JSON is the value itself.
	JSON string
}

// Naming says which name a leaf gets. A line takes both kinds from the same pool.
type Naming int

// A SharedName is the same in all requests with the same number, so that they use the same objects.
// No other request has an OwnName.
const (
	SharedName Naming = iota + 1
	OwnName
)

// Source is a place in the responses to a request.
type Source struct {
	Request string
	Path    api.Path
}

// Location is the path of the ID in that header.
const Location api.Path = "header:location"

func choicesOf[T any](values ...T) (all []Choice) {
	for _, v := range values {
		raw, _ := json.Marshal(v) // it has only JSON's types
		if c := (Choice{JSON: string(raw)}); !slices.Contains(all, c) {
			all = append(all, c)
		}
	}
	return all
}

// guessValues sets the guesses of a leaf, and the name of their pool. Leaves for names share a pool
// even if they have examples.
func (p *Part) guessValues() {
	isName := endsWithWord(p.name, nameWords) || p.in == inPath
	p.pool = poolName(p.name)
	switch {
	case len(p.enum) > 0:
		p.guesses = choicesOf(p.enum...)
	case p.kind == boolean:
		p.pool, p.guesses = "flag", choicesOf(true, false)
	case p.kind == number, p.kind == quotedNumber:
		p.guessNumbers()
	case len(p.examples) > 0 && !isName:
		p.guesses = choicesOf(p.examples...)
	case p.format == "date-time":
		p.pool, p.guesses = "time", choicesOf("2099-01-01T00:00:00Z", "2001-01-01T00:00:00Z")
	case p.format == "date":
		p.pool, p.guesses = "date", choicesOf("2099-01-01", "2001-01-01")
	default:
		p.guesses = []Choice{{Name: SharedName}}
		if p.nameAt(0) == names[0] {
			p.pool = "name"
		} else if p.format != "" {
			p.pool = poolName(p.format)
		}
	}
}

// guessNumbers is [Part.guessValues] for a number. A lifetime is long, so that nothing expires
// during a run.
func (p *Part) guessNumbers() {
	least, most := *cmp.Or(p.minimum, new(math.Inf(-1))), *cmp.Or(p.maximum, new(math.Inf(1)))
	pool, numbers := "number", []float64{1, 2, 5, 0, -1}
	switch {
	case p.IsLifetime():
		pool, numbers = "lifetime", []float64{3600}
	case least > 0:
		numbers = []float64{least, least + 1, least + 2, least + 5}
	}
	for _, n := range numbers {
		c, _ := p.Parse(strings.TrimSuffix(fmt.Sprintf("%f", max(min(n, most), least)), ".000000"))
		if !slices.Contains(p.guesses, c) {
			p.guesses = append(p.guesses, c)
		}
	}
	if p.minimum == nil && p.maximum == nil {
		p.pool = map[kind]string{quotedNumber: "quoted_"}[p.kind] + pool
	}
}

// IsLifetime reports whether a leaf seems to say when an object expires. Requests keep it, since
// its default may be short.
func (p *Part) IsLifetime() bool {
	return (p.kind == number || p.kind == quotedNumber) && hasWord(p.name, lifetimeWords)
}

// Guesses returns the values of a leaf that the description suggests, the likeliest first.
func (p *Part) Guesses() []Choice { return p.guesses }

// Fallbacks returns further values for a leaf, in case the store refuses the guesses.
func (p *Part) Fallbacks() (all []Choice) {
	if p.IsFixed || len(p.enum) > 0 || !p.kind.mayBeID() {
		return nil
	}
	all = choicesOf(p.examples...)
	words := []any{"1", "10", "100", "3600"}
	if p.kind <= text {
		all, words = append(all, Choice{Name: SharedName}), []any{"1", "1h", "Alpha", ""}
	}
	for _, word := range slices.Concat(p.hints, words) {
		if c, ok := p.Parse(fmt.Sprint(word)); ok {
			all = append(all, c)
		}
	}
	return all
}

var numberText = regexp.MustCompile(`^-?(0|[1-9]\d{0,17})(\.\d+)?$`)

// Parse returns a word as a value of a leaf. ok is false if it cannot be one, or may name a host.
func (p *Part) Parse(word string) (_ Choice, ok bool) {
	if p.kind == number {
		return Choice{JSON: word}, numberText.MatchString(word)
	}
	fits := p.kind <= text && p.format != "byte" || numberText.MatchString(word)
	return choicesOf(word)[0], fits && p.TakesID() && isSafe(word) && (word != "" || p.in != inPath)
}

// nameAt returns the name with the number n, in the form that a leaf needs. The first few are those
// of its pool.
func (p *Part) nameAt(n int) string {
	name := moreNames[n%len(moreNames)]
	for rest := n / len(moreNames); rest > 0; rest /= 26 {
		name = string(rune('a'+rest%26)) + name
	}
	switch p.format {
	case "byte":
		return base64.StdEncoding.EncodeToString([]byte(name))
	case "uuid":
		return fmt.Sprintf("00000000-0000-4000-8000-%012d", n+1)
	case "email":
		return name + "@example.invalid" // no host has such a name
	}
	name += strings.Repeat("x", max(p.minLength-len(name), 0))
	name = name[:min(len(name), cmp.Or(p.maxLength, len(name)))]
	if fits, err := regexp.MatchString(p.pattern, name); err == nil && !fits {
		pattern, _ := syntax.Parse(p.pattern, syntax.Perl) // it has just been compiled
		if other := matching(pattern.Simplify(), &n, max(p.minLength, 1)); isSafe(other) {
			return other
		}
	}
	return name
}

// matching returns a text that matches a pattern. The digits of n choose among the characters of
// classes, and each + is repeated until it has the given length.
func matching(re *syntax.Regexp, n *int, length int) (text string) {
	switch re.Op {
	case syntax.OpLiteral:
		return string(re.Rune)
	case syntax.OpAnyChar, syntax.OpAnyCharNotNL:
		return "a"
	case syntax.OpCharClass:
		var allowed []rune
		for _, c := range "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ1234567890_-+/ " {
			if i, found := slices.BinarySearch(re.Rune, c); found || i%2 == 1 {
				allowed = append(allowed, c)
			}
		}
		if len(allowed) > 0 {
			text, *n = string(allowed[*n%len(allowed)]), *n/len(allowed)
		}
	case syntax.OpPlus:
		text = matching(re.Sub[0], n, 1)
		text = strings.Repeat(text, max(length/max(len(text), 1), 1))
	case syntax.OpAlternate:
		return matching(re.Sub[0], n, length)
	case syntax.OpConcat, syntax.OpCapture:
		for i := 0; i < len(re.Sub) && len(text) < maxTextLength; i++ {
			text += matching(re.Sub[i], n, length)
		}
	}
	return text
}
