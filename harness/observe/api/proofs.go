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
	mu  sync.Mutex // guards the fields below
	all []Proof
	lag time.Duration
}

// Proof is a finding in a read. Any other difference in that read is the same failure, and counts
// as proved too, unless a known issue has accepted the finding: a difference that the issue does
// not cover would then turn a night red.
type Proof struct {
	Read string
	// KnownAs names the known issue, if any. It surely covers a difference in some of Fields that
	// follows all of Writes.
	KnownAs        string
	Fields, Writes []string
}

// Add records a finding.
func (p *Proofs) Add(found Proof) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	kept := collect.FindOrAdd(&p.all, found,
		func(o Proof) bool { return o.Read == found.Read && o.KnownAs == found.KnownAs })
	kept.Fields = collect.AppendUnique(kept.Fields, found.Fields...)
	kept.Writes = slices.DeleteFunc(kept.Writes,
		func(write string) bool { return !slices.Contains(found.Writes, write) })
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

// All returns a copy of the findings, and the longest lag.
func (p *Proofs) All() (all []Proof, lag time.Duration) {
	if p == nil {
		return nil, 0
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, found := range p.all {
		found.Fields, found.Writes = slices.Clone(found.Fields), slices.Clone(found.Writes)
		all = append(all, found)
	}
	return all, p.lag
}

// HasFailed reports whether a read has had a finding that no known issue accepts.
func (p *Proofs) HasFailed(read string) bool {
	if p == nil {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.ContainsFunc(p.all, func(o Proof) bool { return o.Read == read && o.KnownAs == "" })
}

// Wait returns how long a difference in some fields of a read must last after the requests in sent,
// which is at least shortest. ok is false unless the difference is proved.
func (p *Proofs) Wait(
	read string, fields, sent []string, shortest time.Duration,
) (_ time.Duration, ok bool) {
	if p == nil {
		return 0, false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return max(shortest, lagMargin*p.lag), slices.ContainsFunc(p.all, func(o Proof) bool {
		isCovered := collect.ContainsAll(o.Fields, fields) && collect.ContainsAll(sent, o.Writes)
		return o.Read == read && (o.KnownAs == "" || isCovered)
	})
}
