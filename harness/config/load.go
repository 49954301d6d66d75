package config

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// Load shapes the operations of the clients. Zero fields leave the choice to the workload.
type Load struct {
	// Keys is how many objects are in use at once.
	Keys int `json:"keys,omitempty"`
	// Skew makes some keys hot: their frequencies follow Zipf's law with this exponent, more than 1
	// and at most 10. Zero uses all keys equally.
	Skew float64 `json:"skew,omitempty"`
	// Reads is the share of operations that read, more than 0 and less than 1.
	Reads float64 `json:"reads,omitempty"`
	// ValueBytes is the size of the largest value, for workloads whose values can be padded.
	ValueBytes int `json:"value_bytes,omitempty"`
	// Volume bounds the total size of padded values in bytes. Once it is reached, values are no
	// longer padded. Zero means no limit.
	Volume int `json:"volume,omitempty"`
	// Burst multiplies the rate in the last fifth of every BurstEvery; the average rate does not
	// change. Zero means no bursts.
	Burst      float64       `json:"burst,omitempty"`
	BurstEvery time.Duration `json:"burst_every_ns,omitempty"`
	// Lull is the length of write pauses, in which clients only read. They alternate with periods of
	// ordinary work of the same length. Zero means no write pauses.
	Lull time.Duration `json:"lull_ns,omitempty"`
	// Clients says which clients switch to another node when an operation does not succeed: half of
	// them ("half" or empty), all ("roaming") or none ("pinned"). With "rotating", all clients also
	// use every node in turn while no fault is active.
	Clients string `json:"clients,omitempty"`
	// Readers configures additional read-only clients: one for each node ("each"), or none ("none" or
	// empty).
	Readers string `json:"readers,omitempty"`
	// Parts says whether the workload "mixed" includes watches and leases ("all") or not ("basic").
	// Empty means all in a search, and basic otherwise.
	Parts string `json:"parts,omitempty"`
	// Focus is the first letter of the keys to which the workload "mixed" sends most operations.
	Focus string `json:"focus,omitempty"`
	// Writes says whether a run sends all of the store's own writes ("all"), or leaves out a subset
	// that its seed chooses ("some"). Empty means some, so that saved runs keep their requests; the
	// commands that make new runs outside a search fill in all.
	Writes string `json:"writes,omitempty"`
}

// The values of Writes in a [Load].
const (
	AllWrites  = "all"
	SomeWrites = "some"
)

// The values of Readers in a [Load].
const (
	ReadEach = "each"
	ReadNone = "none"
)

// property is a field of a [Load] with the name that [Load.Set] accepts for it.
type property struct {
	name  string
	field any // a pointer
}

func (l *Load) properties() []property {
	return []property{{"keys", &l.Keys}, {"skew", &l.Skew}, {"reads", &l.Reads},
		{"value-bytes", &l.ValueBytes}, {"volume", &l.Volume}, {"burst", &l.Burst},
		{"burst-every", &l.BurstEvery}, {"lull", &l.Lull}, {"clients", &l.Clients},
		{"readers", &l.Readers}, {"parts", &l.Parts}, {"focus", &l.Focus}, {"writes", &l.Writes}}
}

// LoadNames returns the names that [Load.Set] accepts.
func LoadNames() (names []string) {
	for _, p := range new(Load).properties() {
		names = append(names, p.name)
	}
	return names
}

// Set parses "name=value", or several of them separated by commas.
func (l *Load) Set(text string) error {
	for part := range strings.SplitSeq(text, ",") {
		name, value, found := strings.Cut(strings.TrimSpace(part), "=")
		all := l.properties()
		i := slices.IndexFunc(all, func(p property) bool { return p.name == name })
		switch {
		case i < 0:
			return fmt.Errorf("unknown %q%s", name, phrase.Suggest(name, LoadNames()))
		case !found:
			return fmt.Errorf("%q: want name=value", name)
		}
		if err := all[i].set(value); err != nil {
			return fmt.Errorf("%s=%s: want a number "+
				`("burst-every" and "lull" take a duration such as 5s)`, name, value)
		}
	}
	if l.Burst > 0 && l.BurstEvery == 0 {
		l.BurstEvery = 5 * time.Second
	}
	return nil
}

func (p property) set(value string) (err error) {
	switch field := p.field.(type) {
	case *int:
		*field, err = strconv.Atoi(value)
	case *float64:
		*field, err = strconv.ParseFloat(value, 64)
	case *time.Duration:
		*field, err = time.ParseDuration(value)
	case *string:
		*field = value
	}
	return err
}

// String returns l in the form that [Load.Set] accepts.
func (l Load) String() string {
	l.Readers = cmp.Or(l.Readers, ReadNone)
	var parts []string
	for _, p := range l.properties() {
		if value := reflect.ValueOf(p.field).Elem(); !value.IsZero() {
			parts = append(parts, fmt.Sprintf("%s=%v", p.name, value))
		}
	}
	return strings.Join(parts, ",")
}

// maxKeys and maxValueBytes keep a typing error from filling the memory. Stores accept about 1 MiB,
// and more if configured to.
const (
	maxKeys       = 1_000_000
	maxValueBytes = 16 << 20
)

func (l Load) validate() error {
	var errs []error
	reject := func(bad bool, format string, args ...any) {
		if bad {
			errs = append(errs, fmt.Errorf("load: "+format, args...))
		}
	}
	reject(l.Keys < 0 || l.Keys > maxKeys, "keys %d: want at most %d", l.Keys, maxKeys)
	reject(l.Skew != 0 && !(l.Skew > 1 && l.Skew <= 10),
		"skew %v: want more than 1 and at most 10, or 0 for none", l.Skew)
	reject(l.Reads != 0 && !(l.Reads > 0 && l.Reads < 1),
		"reads %v: want more than 0 and less than 1", l.Reads)
	reject(l.ValueBytes < 0 || l.ValueBytes > maxValueBytes,
		"value bytes %d: want at most %d", l.ValueBytes, maxValueBytes)
	reject(l.Volume < 0, "volume %d: want a number of bytes, or 0 for no limit", l.Volume)
	reject(l.Burst != 0 && !(l.Burst > 1 && l.Burst <= 1000),
		"burst %v: want more than 1 and at most 1000, or 0 for none", l.Burst)
	reject(l.BurstEvery < 0 || l.BurstEvery > 0 && l.BurstEvery < 10*time.Millisecond,
		"burst every %v: want at least 10ms", l.BurstEvery)
	reject(l.Lull != 0 && l.Lull < time.Millisecond,
		"lull %v: want at least 1ms, or 0 for none", l.Lull)
	switch l.Clients {
	case "", "half", "pinned", "roaming", "rotating":
	default:
		reject(true, "clients %q: want half, pinned, roaming or rotating", l.Clients)
	}
	switch l.Readers {
	case "", ReadEach, ReadNone:
	default:
		reject(true, "readers %q: want each or none", l.Readers)
	}
	reject(l.Parts != "" && l.Parts != "all" && l.Parts != "basic",
		"parts %q: want all or basic", l.Parts)
	reject(l.Writes != "" && l.Writes != AllWrites && l.Writes != SomeWrites,
		"writes %q: want all or some", l.Writes)
	const keyLetters = "acdeklprsvw" // the first letters of the keys of the workload "mixed"
	reject(len(l.Focus) > 1 || !strings.Contains(keyLetters, l.Focus),
		"focus %q: want the first letter of a key, which is one of %q", l.Focus, keyLetters)
	return errors.Join(errs...)
}
