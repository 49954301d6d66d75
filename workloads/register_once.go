package workloads

const (
	// At first one write in writeOnceEvery goes to a key of its own.
	writeOnceEvery = 3
	// That share is halved after every keysPerHalving keys. So the final reads grow only with the
	// logarithm of the number of writes, and no part of a long run is without such keys.
	keysPerHalving = 2000
)

// writeOnceKeys chooses the writes that get a key of their own, which is never written again. On an
// ordinary register, the next write erases the evidence that a write was lost; on a write-once key,
// the final reads reveal the loss.
type writeOnceKeys struct {
	count       int // how many such keys there are
	writesSince int // the writes since the last such key
}

// next is called for each write. It reports whether the write gets a key of its own, and numbers
// these keys from 0.
func (o *writeOnceKeys) next() (number int, ok bool) {
	if o.writesSince++; o.writesSince < writeOnceEvery<<(o.count/keysPerHalving) {
		return 0, false
	}
	o.count, o.writesSince = o.count+1, 0
	return o.count - 1, true
}
