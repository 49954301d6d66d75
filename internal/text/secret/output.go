package secret

import (
	"bytes"
	"encoding/json"
	"io"
	"regexp"
	"strings"
	"sync"
)

// protected holds the secrets of this process, and only grows. It is global, against the usual
// rule, because a filter that had to be passed to each writer could be forgotten.
var protected = newRegistry()

// Sources has the secrets of a system, and the texts that are known not to be secret.
type Sources struct {
	// Declared are the values that the user has called secret. Inferred are values from files that
	// may also hold ordinary settings.
	Declared, Inferred []string
	// Settings is a JSON document. Whatever occurs in one of its strings stays in the output, since
	// names and paths must be read back unchanged.
	Settings []byte
}

// Protect makes [Output] and [Stream] hide more secrets, until the process exits.
func Protect(s Sources) { protected.add(s) }

// Output calls write, and passes what that writes on to w without the protected secrets. JSON stays
// valid. An archive or another file with zero bytes is not changed, since that would damage it.
func Output(w io.Writer, write func(io.Writer) error) error {
	if protected.isEmpty() {
		return write(w)
	}
	var whole bytes.Buffer
	if err := write(&whole); err != nil {
		return err
	}
	data := whole.Bytes()
	if bytes.IndexByte(data, 0) < 0 {
		data = protected.hide(data)
	}
	_, err := w.Write(data)
	return err
}

// Stream writes to To without the protected secrets. It does not buffer, so a secret that is split
// between two writes is treated like a truncated secret.
type Stream struct{ To io.Writer }

// Write implements [io.Writer].
func (s Stream) Write(p []byte) (int, error) {
	if _, err := s.To.Write(protected.hide(p)); err != nil {
		return 0, err
	}
	return len(p), nil
}

// registry has the secrets that are hidden in all output.
type registry struct {
	mu           sync.RWMutex // guards all fields
	filter       Filter
	added        map[string]bool // values, and whether they were declared
	alwaysHidden map[string]bool // forms that are hidden although they do not look random
	settings     map[string]bool // the strings of [Sources.Settings], which are never hidden
}

func newRegistry() *registry {
	return &registry{added: map[string]bool{}, alwaysHidden: map[string]bool{},
		settings: map[string]bool{}}
}

func (r *registry) isEmpty() bool {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return len(r.filter) == 0
}

func (r *registry) add(s Sources) {
	r.mu.Lock()
	defer r.mu.Unlock()
	mapStrings(s.Settings, true, func(text string) string {
		r.settings[text] = true
		return text
	})
	for _, value := range s.Declared {
		r.addValue(value, true)
	}
	for _, value := range s.Inferred {
		r.addValue(value, false)
	}
}

// shortestPassphrase is the length from which a declared secret is hidden even if it does not look
// random. A text of that length is unlikely to occur among raftcheck's own words.
const shortestPassphrase = 16

func (r *registry) addValue(value string, isDeclared bool) {
	if wasDeclared, found := r.added[value]; found && (wasDeclared || !isDeclared) {
		return
	}
	r.added[value] = isDeclared
	for _, p := range NewFilter(value) {
		isPassphrase := isDeclared && p.form == value && len(value) >= shortestPassphrase
		isNumber := strings.Trim(p.form, "0123456789") == ""
		if (isPassphrase || p.isExact() && len(value) >= distinctiveLength) && !isNumber {
			r.alwaysHidden[p.form] = true
		}
		if r.alwaysHidden[p.form] || looksRandom(p.form) {
			r.filter = append(r.filter, p)
		}
	}
}

// hide returns output without secrets.
func (r *registry) hide(b []byte) []byte {
	r.mu.RLock()
	defer r.mu.RUnlock()
	found := r.find(b)
	if len(found) == 0 || !json.Valid(b) {
		return hide(b, found)
	}
	return mapStrings(b, true, func(s string) string {
		return string(hide([]byte(s), r.find([]byte(s))))
	})
}

// markupChars are trimmed from the ends of a match, and so stay in the output. The markup after a
// truncated secret may happen to equal the secret's next character, and hiding it would break the
// document.
const markupChars = " \n\"'`<>/&;|\\"

// find returns the secrets and fragments of secrets in b that can be neither raftcheck's own text
// nor a setting.
func (r *registry) find(b []byte) (found []match) {
	for _, m := range r.filter.findWithFragments(b) {
		if (r.alwaysHidden[m.text] || looksRandom(m.text)) &&
			!r.isSetting(strings.Trim(m.text, markupChars)) {
			m.start = m.end - len(bytes.TrimLeft(b[m.start:m.end], markupChars))
			m.end = m.start + len(bytes.TrimRight(b[m.start:m.end], markupChars))
			found = append(found, m)
		}
	}
	return found
}

func (r *registry) isSetting(text string) bool {
	for setting := range r.settings {
		if strings.Contains(setting, text) {
			return true
		}
	}
	return false
}

var (
	longWord = regexp.MustCompile(`[[:alnum:]]{6,}`)
	wordPart = regexp.MustCompile(`\d+|[A-Z]+[a-z]*|[a-z]+`)
)

// looksRandom reports whether text has a word that alternates between digits and letters, or
// between cases, as generated tokens do and names do not.
func looksRandom(text string) bool {
	const parts = 4
	for _, word := range longWord.FindAllString(text, -1) {
		if len(wordPart.FindAllString(word, parts)) == parts {
			return len(text) >= distinctiveLength
		}
	}
	return false
}
