package history

import (
	"encoding/binary"
	"encoding/json"
	"iter"
	"math"
	"time"
)

// Ops is a list of operations in order. A run may have tens of millions, so they are packed into
// less than a third of the memory of as many [Op]s. The zero value is empty. Goroutines may read it
// concurrently, but not during [Ops.Append].
type Ops struct {
	n      int
	blocks []block
	texts  *texts
	others []int32 // positions of operations of non-client processes
	extra  map[int]map[string]json.RawMessage
	end    time.Duration
}

// blockOps is the number of operations in a block. Each operation takes at most [MaxLine] bytes, so
// 32 bits suffice for an offset in a block.
const blockOps = 256

// block has operations one after the other:
//
//	flags, time in 8 bytes, process, function, key, node, [start], [version], [error], value
//
// All fields but the flags, the time and the value are varints. A string is stored as its number in
// [texts].
type block struct {
	data []byte
	at   []uint32 // where each operation begins
}

// Flags of a packed operation, in the bits above its type.
const (
	typeBits  = 0x07
	hasStart  = 0x08
	hasVer    = 0x10
	hasError  = 0x20
	hasValue  = 0x40
	hasExtras = 0x80 // Extra, ServedBy, Redirects or FromRead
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
			b.at = make([]uint32, 0, blockOps)
			b.data = make([]byte, 0, len(o.blocks[k-1].data)*17/16)
		} else {
			o.texts = newTexts()
		}
		o.blocks = append(o.blocks, b)
	}
	b := &o.blocks[len(o.blocks)-1]
	b.at = append(b.at, uint32(len(b.data)))
	b.data = o.pack(b.data, op)
	if !op.Process.IsClient() {
		o.others = append(o.others, int32(o.n))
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
		flags |= hasVer
	}
	if op.Error != "" {
		flags |= hasError
	}
	if op.Extra != nil || op.ServedBy != "" || op.FromRead || len(op.Redirects) > 0 {
		flags |= hasExtras
	}
	b = binary.LittleEndian.AppendUint64(append(b, flags), uint64(op.Time))
	b = binary.AppendVarint(b, int64(op.Process))
	b = binary.AppendUvarint(b, o.texts.number(op.F))
	b = binary.AppendUvarint(b, o.texts.number(op.Key))
	b = binary.AppendUvarint(b, o.texts.number(op.Node))
	if op.Start != 0 {
		b = binary.AppendVarint(b, int64(op.Time-op.Start))
	}
	if op.Version != 0 {
		b = binary.AppendUvarint(b, op.Version)
	}
	if op.Error != "" {
		b = binary.AppendUvarint(b, o.texts.number(op.Error))
	}
	if flags&hasExtras != 0 {
		origin := o.texts.number(op.ServedBy) << 1
		if op.FromRead {
			origin |= 1
		}
		b = binary.AppendUvarint(binary.AppendUvarint(b, origin), uint64(len(op.Redirects)))
		for _, r := range op.Redirects {
			for _, text := range []string{r.From, r.To, r.Error} {
				b = binary.AppendUvarint(b, o.texts.number(text))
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
	if k+1 < len(b.at) {
		end = int(b.at[k+1])
	}
	p := packed(b.data[b.at[k]:end:end])
	flags := p[0]
	op := Op{
		Index: int64(i), Type: Type(flags & typeBits),
		Time: time.Duration(binary.LittleEndian.Uint64(p[1:])),
	}
	p = p[9:]
	op.Process = Process(p.signed())
	op.F, op.Key, op.Node = o.texts.all[p.next()], o.texts.all[p.next()], o.texts.all[p.next()]
	if flags&^(typeBits|hasValue) != 0 {
		o.rare(&op, flags, &p)
	}
	if flags&hasValue != 0 {
		op.Value = json.RawMessage(p)
	}
	return op
}

// rare reads the fields that few operations have.
func (o *Ops) rare(op *Op, flags byte, p *packed) {
	if flags&hasStart != 0 {
		op.Start = op.Time - time.Duration(p.signed())
	}
	if flags&hasVer != 0 {
		op.Version = p.next()
	}
	if flags&hasError != 0 {
		op.Error = o.texts.all[p.next()]
	}
	if flags&hasExtras != 0 {
		origin := p.next()
		op.ServedBy, op.FromRead = o.texts.all[origin>>1], origin&1 != 0
		op.Extra = o.extra[int(op.Index)]
		for range p.next() {
			all := o.texts.all
			op.Redirects = append(op.Redirects, Redirect{all[p.next()], all[p.next()], all[p.next()]})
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

// Others returns an iterator over the operations of the nemesis and the observer. They are few, and
// found quickly.
func (o *Ops) Others() iter.Seq[Op] {
	return func(yield func(Op) bool) {
		for _, i := range o.others {
			if !yield(o.At(int(i))) {
				return
			}
		}
	}
}

// packed is the unread rest of an operation.
type packed []byte

func (p *packed) next() uint64 {
	if b := *p; b[0] < 0x80 {
		*p = b[1:]
		return uint64(b[0])
	}
	v, n := binary.Uvarint(*p)
	*p = (*p)[n:]
	return v
}

// signed reads a number that [binary.AppendVarint] wrote.
func (p *packed) signed() int64 {
	v := p.next()
	return int64(v>>1) ^ -int64(v&1)
}

// texts assigns numbers to strings, and caches the numbers of frequent strings.
type texts struct {
	all     []string
	numbers map[string]uint64
	recent  [recentTexts]uint64
}

// recentTexts is the number of texts that are found without a map.
const recentTexts = 256

// slot returns the position of a non-empty string in the cache of recent strings.
func slot[T string | []byte](s T) int {
	return (int(s[0])*5 + int(s[len(s)/2])*17 + int(s[len(s)-1])) % recentTexts
}

func newTexts() *texts { return &texts{all: []string{""}, numbers: map[string]uint64{}} }

func (t *texts) number(s string) uint64 {
	if s == "" {
		return 0
	}
	recent := &t.recent[slot(s)]
	if t.all[*recent] == s {
		return *recent
	}
	n, known := t.numbers[s]
	if !known {
		n = uint64(len(t.all))
		t.all = append(t.all, s)
		if len(t.numbers) < internMax && len(s) <= internLen {
			t.numbers[s] = n
		}
	}
	*recent = n
	return n
}

// maxOps bounds how many operations a history may have: positions take 32 bits.
const maxOps = math.MaxInt32
