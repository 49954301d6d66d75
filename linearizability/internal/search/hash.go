package search

import "math/bits"

// hash128 is a 128-bit hash. The constants in this file serve only to mix bits.
type hash128 [2]uint64

// mix hashes x to two words, differently for each kind.
func mix(kind, x uint64) hash128 {
	h1, l1 := bits.Mul64(x^0x9e3779b97f4a7c15, kind*2+0xd6e8feb86659fd93)
	h2, l2 := bits.Mul64(x+0xa0761d6478bd642f, kind*2+0xe7037ed1a0b428db)
	return hash128{avalanche(h1 ^ l1 + kind), avalanche(h2 ^ l2 - kind)}
}

// avalanche spreads each bit of x over the result. It is the finalizer of MurmurHash3.
func avalanche(x uint64) uint64 {
	x ^= x >> 33
	x *= 0xff51afd7ed558ccd
	x ^= x >> 33
	x *= 0xc4ceb9fe1a85ec53
	return x ^ x>>33
}

func (s hash128) plus(o hash128) hash128 { return hash128{s[0] + o[0], s[1] + o[1]} }

// chain hashes s together with two more words.
func (s hash128) chain(a, b uint64) hash128 {
	h1, l1 := bits.Mul64(s[0]^a^0x8ebc6af09c88c6e3, s[1]^b^0x589965cc75374cc3)
	h2, l2 := bits.Mul64(s[0]+b^0x1d8e4e27c47d124f, s[1]+a^0xeb44accab455d165)
	return hash128{avalanche(h1 ^ l1 ^ a), avalanche(h2 ^ l2 ^ b)}
}
