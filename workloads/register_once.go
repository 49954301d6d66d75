package workloads

const (
	// At first one write in onceEvery goes to a key of its own.
	onceEvery = 3
	// That share is halved after every onceKeysPerShare keys. So the final reads grow only with the
	// logarithm of the number of writes, and no part of a long run is without such keys.
	onceKeysPerShare = 2000
)

// onceKeys chooses the writes that get a key of their own. The next write of a register erases the
// evidence that a write was lost, but these keys are never written again.
type onceKeys struct {
	count   int // how many such keys there are
	skipped int // the writes since the last such key
}

// next is called for each write. It reports whether the write gets a key of its own, and numbers
// these keys from 0.
func (o *onceKeys) next() (number int, ok bool) {
	if o.skipped++; o.skipped < onceEvery<<(o.count/onceKeysPerShare) {
		return 0, false
	}
	o.count, o.skipped = o.count+1, 0
	return o.count - 1, true
}
