package api

import (
	"slices"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// lagMargin is how many times as long as the longest lag a proved difference must last again.
const lagMargin = 4

// Proofs remembers what the runs of one build have shown about its reads: which differences last,
// and for how long replicas merely lag. Only the first run with a difference then has to wait until
// no lag can explain it.
//
// The zero value is ready for use, also by concurrent runs. A nil Proofs remembers nothing.
type Proofs struct {
	mu     sync.Mutex          // guards the fields below
	reads  []string            // those in which any field counts as proved
	fields map[string][]string // by read
	lag    time.Duration
}

// Add records that a run had a finding in some fields of a read. A difference in other fields is
// the same failure, and counts as proved too, unless a known issue has accepted the finding: other
// fields would then turn a night red.
func (p *Proofs) Add(read string, fields []string, isKnown bool) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if !isKnown {
		p.reads = collect.AppendUnique(p.reads, read)
	}
	if p.fields == nil {
		p.fields = map[string][]string{}
	}
	p.fields[read] = collect.AppendUnique(p.fields[read], fields...)
}

// AddLag records that replies which differed came to agree after the time lag.
func (p *Proofs) AddLag(lag time.Duration) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lag = max(p.lag, lag)
}

// HasFailed reports whether a read has had a finding that no known issue accepts.
func (p *Proofs) HasFailed(read string) bool {
	if p == nil {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Contains(p.reads, read)
}

// Wait returns how long a difference in some fields of a read must last, which is at least
// shortest. ok is false unless the difference is proved.
func (p *Proofs) Wait(
	read string, fields []string, shortest time.Duration,
) (_ time.Duration, ok bool) {
	if p == nil {
		return 0, false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	ok = slices.Contains(p.reads, read) || collect.ContainsAll(p.fields[read], fields)
	return max(shortest, lagMargin*p.lag), ok
}
