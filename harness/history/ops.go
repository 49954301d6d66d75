package history

import (
	"encoding/binary"
	"encoding/json"
	"iter"
	"math"
	"time"
)

// Ops is a list of operations in order. A run may have tens of millions, so they are stored in a
// packed form that takes less than a third of the memory of a slice of [Op]. The zero value is
// empty. Goroutines may read it concurrently, but not during [Ops.Append].
type Ops struct {
	n         int
	blocks    []block
	strings   *stringTable
	nonClient []int32                            // positions of operations of non-client processes
	extra     map[int]map[string]json.RawMessage // Op.Extra, by position
	end       time.Duration                      // the latest Op.Time
}

// blockOps is the number of operations in a block. Each operation takes at most [MaxLine] bytes, so
// 32 bits suffice for an offset in a block.
const blockOps = 256

// block holds up to blockOps packed operations, each with this layout:
//
//	flags, time in 8 bytes, process, function, key, node,
//	[start], [version], [error], [extras], value
//
// Fields in brackets are present only if their flag is set. All fields but the flags, the time and
// the value are varints. A string is stored as its ID in the [stringTable].
type block struct {
	data    []byte
	offsets []uint32 // where each operation begins
}

// Flags of a packed operation, in the bits above its type.
const (
	typeBits   = 0x07
	hasStart   = 0x08
	hasVersion = 0x10
	hasError   = 0x20
	hasValue   = 0x40
	hasExtras  = 0x80 // Extra, Group, ServedBy, Redirects, FromRead or SilentEnd
)

// List returns a list of these operations.
func List(ops ...Op) Ops {
	var o Ops
	o.Append(ops...)
	return o
}

// Len returns the number of operations.
func (o *Ops) Len() int { return o.n }

// End returns the time of the last operation.
func (o *Ops) End() time.Duration { return o.end }

// Append adds copies of operations. Their Index becomes their position.
func (o *Ops) Append(ops ...Op) {
	for i := range ops {
		o.add(&ops[i])
	}
}

func (o *Ops) add(op *Op) {
	if o.n%blockOps == 0 {
		var b block
		if k := len(o.blocks); k > 0 { // the new block will be about as large as the last
			b.offsets = make([]uint32, 0, blockOps)
			b.data = make([]byte, 0, len(o.blocks[k-1].data)*17/16)
		} else {
			o.strings = newStringTable()
		}
		o.blocks = append(o.blocks, b)
	}
	b := &o.blocks[len(o.blocks)-1]
	b.offsets = append(b.offsets, uint32(len(b.data)))
	b.data = o.pack(b.data, op)
	if !op.Process.IsClient() {
		o.nonClient = append(o.nonClient, int32(o.n))
	}
	if op.Extra != nil {
		if o.extra == nil {
			o.extra = map[int]map[string]json.RawMessage{}
		}
		o.extra[o.n] = op.Extra
	}
	o.end = max(o.end, op.Time)
	o.n++
}

func (o *Ops) pack(b []byte, op *Op) []byte {
	flags := byte(op.Type) & typeBits
	if op.Value != nil {
		flags |= hasValue
	}
	if op.Start != 0 {
		flags |= hasStart
	}
	if op.Version != 0 {
		flags |= hasVersion
	}
	if op.Error != "" {
		flags |= hasError
	}
	if op.Extra != nil || op.Group != "" || op.ServedBy != "" || op.FromRead || op.SilentEnd ||
		len(op.Redirects) > 0 {
		flags |= hasExtras
	}
	b = binary.LittleEndian.AppendUint64(append(b, flags), uint64(op.Time))
	b = binary.AppendVarint(b, int64(op.Process))
	b = binary.AppendUvarint(b, o.strings.idOf(op.F))
	b = binary.AppendUvarint(b, o.strings.idOf(op.Key))
	b = binary.AppendUvarint(b, o.strings.idOf(op.Node))
	if op.Start != 0 {
		b = binary.AppendVarint(b, int64(op.Time-op.Start))
	}
	if op.Version != 0 {
		b = binary.AppendUvarint(b, op.Version)
	}
	if op.Error != "" {
		b = binary.AppendUvarint(b, o.strings.idOf(op.Error))
	}
	if flags&hasExtras != 0 {
		b = binary.AppendUvarint(b, o.strings.idOf(op.Group))
		// ServedBy shares one varint with SilentEnd and FromRead, which have the lowest bits.
		origin := o.strings.idOf(op.ServedBy) << 2
		if op.FromRead {
			origin |= 1
		}
		if op.SilentEnd {
			origin |= 2
		}
		b = binary.AppendUvarint(binary.AppendUvarint(b, origin), uint64(len(op.Redirects)))
		for _, r := range op.Redirects {
			for _, text := range []string{r.From, r.To, r.Error} {
				b = binary.AppendUvarint(b, o.strings.idOf(text))
			}
		}
	}
	return append(b, op.Value...)
}

// At returns the operation at position i. Its Value must not be changed, since it belongs to the
// list.
func (o *Ops) At(i int) Op {
	b := &o.blocks[i/blockOps]
	k := i % blockOps
	end := len(b.data)
	if k+1 < len(b.offsets) {
		end = int(b.offsets[k+1])
	}
	p := packedReader(b.data[b.offsets[k]:end:end])
	flags := p[0]
	op := Op{
		Index: int64(i), Type: Type(flags & typeBits),
		Time: time.Duration(binary.LittleEndian.Uint64(p[1:])),
	}
	p = p[1+8:] // skip the flags and the time
	op.Process = Process(p.varint())
	byID := o.strings.byID
	op.F, op.Key, op.Node = byID[p.uvarint()], byID[p.uvarint()], byID[p.uvarint()]
	if flags&^(typeBits|hasValue) != 0 {
		o.unpackOptional(&op, flags, &p)
	}
	if flags&hasValue != 0 {
		op.Value = json.RawMessage(p)
	}
	return op
}

// unpackOptional reads the fields that are present only if their flag is set.
func (o *Ops) unpackOptional(op *Op, flags byte, p *packedReader) {
	if flags&hasStart != 0 {
		op.Start = op.Time - time.Duration(p.varint())
	}
	if flags&hasVersion != 0 {
		op.Version = p.uvarint()
	}
	if flags&hasError != 0 {
		op.Error = o.strings.byID[p.uvarint()]
	}
	if flags&hasExtras != 0 {
		op.Group = o.strings.byID[p.uvarint()]
		origin := p.uvarint()
		op.ServedBy, op.SilentEnd, op.FromRead = o.strings.byID[origin>>2], origin&2 != 0, origin&1 != 0
		op.Extra = o.extra[int(op.Index)]
		for range p.uvarint() {
			all := o.strings.byID
			op.Redirects = append(op.Redirects,
				Redirect{all[p.uvarint()], all[p.uvarint()], all[p.uvarint()]})
		}
	}
}

// All returns an iterator over all operations in order.
func (o *Ops) All() iter.Seq[Op] {
	return func(yield func(Op) bool) {
		for i := range o.n {
			if !yield(o.At(i)) {
				return
			}
		}
	}
}

// Others returns an iterator over the non-client operations: those of the nemesis and the observer.
// It uses an index, and does not scan the client operations.
func (o *Ops) Others() iter.Seq[Op] {
	return func(yield func(Op) bool) {
		for _, i := range o.nonClient {
			if !yield(o.At(int(i))) {
				return
			}
		}
	}
}

// packedReader holds the bytes of a packed operation that have not been read yet.
type packedReader []byte

func (p *packedReader) uvarint() uint64 {
	if b := *p; b[0] < 0x80 {
		*p = b[1:]
		return uint64(b[0])
	}
	v, n := binary.Uvarint(*p)
	*p = (*p)[n:]
	return v
}

// varint reads a number that [binary.AppendVarint] wrote.
func (p *packedReader) varint() int64 {
	v := p.uvarint()
	return int64(v>>1) ^ -int64(v&1)
}

// stringTable assigns IDs to strings. ID 0 is the empty string.
type stringTable struct {
	byID   []string
	ids    map[string]uint64  // bounded by internMax and internLen
	recent [cacheSlots]uint64 // a faster cache in front of ids, indexed by [cacheSlot]
}

// cacheSlots is the size of a cache of recent strings, which saves most map lookups.
const cacheSlots = 256

// cacheSlot returns the position of a non-empty string in a cache of recent strings. For speed, it
// hashes only three bytes.
func cacheSlot[T string | []byte](s T) int {
	return (int(s[0])*5 + int(s[len(s)/2])*17 + int(s[len(s)-1])) % cacheSlots
}

func newStringTable() *stringTable {
	return &stringTable{byID: []string{""}, ids: map[string]uint64{}}
}

// idOf returns an ID for s, and adds s to the table if it is not found.
func (t *stringTable) idOf(s string) uint64 {
	if s == "" {
		return 0
	}
	recent := &t.recent[cacheSlot(s)]
	if t.byID[*recent] == s {
		return *recent
	}
	n, known := t.ids[s]
	if !known {
		n = uint64(len(t.byID))
		t.byID = append(t.byID, s)
		if len(t.ids) < internMax && len(s) <= internLen {
			t.ids[s] = n
		}
	}
	*recent = n
	return n
}

// maxOps bounds how many operations a history may have: positions take 32 bits.
const maxOps = math.MaxInt32
