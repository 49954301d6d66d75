package workloads

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/harness/history"
)

// Load changes what clients do. For zero fields the workload uses its own defaults.
type Load struct {
	// Keys is how many objects are in use at once.
	Keys int
	// Skew makes some keys hot: the use of keys follows Zipf's law with this exponent, which must be
	// larger than 1. With zero all keys are used equally.
	Skew float64
	// Reads is the share of operations that read, above 0 and below 1.
	Reads float64
	// ValueBytes is the size of the largest value, for workloads whose values can be padded. Half of
	// the values have this size; the next smaller size is half as large and half as frequent, and so
	// on.
	ValueBytes int
	// Volume limits the total size of padded values, in bytes. Once it is reached, all further values
	// are short. Zero means no limit. Each part of [Mixed] has its own total.
	Volume int
	// AllParts adds watches and leases to [Mixed]. They need linearizable reads.
	AllParts bool
	// Focus is the first letter of the keys to which [Mixed] sends most operations, or empty.
	Focus string
	// AllWrites makes a run send each of the store's own writes, and not only a random subset.
	AllWrites bool
}

// picker returns a function that picks a random index below n.
func (l Load) picker(rng *rand.Rand, n int) func() int {
	if l.Skew <= 1 || n < 2 {
		return func() int { return rng.IntN(n) }
	}
	zipf := rand.NewZipf(rng, l.Skew, 1, uint64(n-1))
	return func() int { return int(zipf.Uint64()) }
}

// workingSet chooses the objects that operations use. Generators of operations embed it.
type workingSet struct {
	rng       *rand.Rand
	n         int        // how many objects are in use at once
	pick      func() int // chooses the index of an object
	readShare float64    // the share of operations that read

	prefix     string // begins the key of each object
	lastNumber int64  // the last number that was generated
	// used[i] is true if an operation was generated for object i, which then gets a final read.
	// used[0] is always true, so that a part of [Mixed] appears in the history even if the run ended
	// before its first turn.
	used []bool
}

// workingSet returns the objects of a run, whose keys begin with prefix. n and reads are the
// defaults of the workload.
func (l Load) workingSet(rng *rand.Rand, prefix string, n int, reads float64) workingSet {
	if l.Keys > 0 {
		n = l.Keys
	}
	if l.Reads > 0 {
		reads = l.Reads
	}
	return workingSet{rng: rng, n: n, pick: l.picker(rng, n), readShare: reads, prefix: prefix,
		used: []bool{true}}
}

// key returns the key of object i, and adds the object to the final reads.
func (w *workingSet) key(i int) string {
	for len(w.used) <= i {
		w.used = append(w.used, false)
	}
	w.used[i] = true
	return w.name(i)
}

// name returns the key of object i, without adding the object to the final reads.
func (w *workingSet) name(i int) string { return w.prefix + strconv.Itoa(i) }

// nextNumber returns the next number. Each operation gets a unique number.
func (w *workingSet) nextNumber() int64 {
	w.lastNumber++
	return w.lastNumber
}

// nextValue returns the next number as JSON.
func (w *workingSet) nextValue() json.RawMessage {
	return strconv.AppendInt(nil, w.nextNumber(), 10)
}

// Update implements [generator.Generator] for workloads that do not depend on outcomes.
func (workingSet) Update(history.Op) {}

// Final implements [Operations] for workloads whose objects are all read with "read".
func (w *workingSet) Final() []history.Op { return w.onEachKey("read") }

// onEachKey returns an operation with function f on each object that was used.
func (w *workingSet) onEachKey(f string) (ops []history.Op) {
	for i, used := range w.used {
		if used {
			ops = append(ops, history.Op{F: f, Key: w.key(i)})
		}
	}
	return ops
}

// growingObjects tracks the lists or sets that clients currently add to. Each occupies a slot. When
// an object is full, a new object takes over its slot.
type growingObjects struct {
	current  []int // by slot, the number of the object
	size     []int // by slot, how many elements the object has
	count    int   // how many objects have been created
	capacity int   // how many elements an object gets before it is replaced
}

func newGrowingObjects(n, capacity int) growingObjects {
	g := growingObjects{current: make([]int, n), size: make([]int, n), count: n, capacity: capacity}
	for i := range n {
		g.current[i] = i
	}
	return g
}

// grow adds an element to the i-th growing object and returns the object's number.
func (g *growingObjects) grow(i int) (number int) {
	number = g.current[i]
	g.size[i]++
	if g.size[i] == g.capacity {
		g.current[i], g.size[i] = g.count, 0
		g.count++
	}
	return number
}

// sizeSampler returns a function that chooses the size of a value, as the base-2 logarithm of its
// bytes; 0 means that the value is not padded.
func (l Load) sizeSampler(rng *rand.Rand) func() int {
	largest := 0
	for 2<<largest <= l.ValueBytes {
		largest++
	}
	if largest == 0 {
		return func() int { return 0 }
	}
	total := 0 // bytes
	return func() int {
		if l.Volume > 0 && total >= l.Volume {
			return 0
		}
		size := largest
		for size > 1 && rng.IntN(2) == 0 {
			size--
		}
		total += 1 << size
		return size
	}
}

// A padded value is an integer that encodes its own size, so the stored text can be computed from
// the value alone; see [encodeSize]. Padded values are larger than all other values, and also
// increase from one operation to the next.
const (
	minPaddedValue   = 1 << 50 // the smallest padded value
	sizeModulus      = 32      // a value modulo this number is the base-2 logarithm of its size
	paddedValueLimit = 1 << 53 // padded values are below this limit, so a float64 holds them exactly
)

// encodeSize returns the n-th value, marked so that [padded] extends it to 2^size bytes. If size is
// 0, it returns n, which is not padded.
func encodeSize(n int64, size int) int64 {
	if size == 0 {
		return n
	}
	return minPaddedValue + n*sizeModulus + int64(size)
}

// padded returns the text that is stored for a value: JSON ignores the blanks at its end.
func padded(text string) string {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || n < minPaddedValue || n >= paddedValueLimit {
		return text
	}
	size := 1 << (n % sizeModulus)
	return text + strings.Repeat(" ", max(0, size-len(text)))
}

// describeAltered describes a stored text that no client wrote. If only its trailing spaces are
// wrong, the description says so, since they are not visible.
func describeAltered(data string) string {
	text := strings.TrimRight(data, " ")
	if want := len(padded(text)) - len(text); want > 0 {
		return fmt.Sprintf("%s with %d blanks at its end instead of %d", text, len(data)-len(text), want)
	}
	return data
}
