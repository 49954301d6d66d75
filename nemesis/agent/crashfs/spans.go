//go:build linux

package crashfs

import (
	"slices"
	"sort"
)

// span is the byte range [from, to) of a file.
type span struct{ from, to int64 }

func (s span) size() int64 { return s.to - s.from }

// blocks returns the span of all blocks that s touches.
func (s span) blocks() span {
	if s.size() <= 0 {
		return span{}
	}
	return span{s.from / blockSize * blockSize, (s.to + blockSize - 1) / blockSize * blockSize}
}

// spans is a set of bytes. Its spans are sorted, not empty, and do not touch each other.
type spans []span

// touching returns the indexes [first, end) of the spans that overlap or adjoin s.
func (set spans) touching(s span) (first, end int) {
	first = sort.Search(len(set), func(i int) bool { return set[i].to >= s.from })
	end = sort.Search(len(set), func(i int) bool { return set[i].from > s.to })
	return first, end
}

func (set *spans) add(s span) {
	if s.size() <= 0 {
		return
	}
	first, end := set.touching(s)
	if first < end {
		s = span{min(s.from, (*set)[first].from), max(s.to, (*set)[end-1].to)}
	}
	*set = slices.Replace(*set, first, end, s)
}

func (set *spans) remove(s span) {
	first, end := set.touching(s)
	if s.size() <= 0 || first == end {
		return
	}
	left := slices.DeleteFunc(spans{{(*set)[first].from, s.from}, {s.to, (*set)[end-1].to}},
		func(part span) bool { return part.size() <= 0 })
	*set = slices.Replace(*set, first, end, left...)
}

// missing returns the parts of s that are not in the set.
func (set spans) missing(s span) (gaps spans) {
	if s.size() <= 0 {
		return nil
	}
	first, end := set.touching(s)
	for _, has := range set[first:end] {
		gaps.add(span{s.from, has.from})
		s.from = has.to
	}
	gaps.add(s)
	return gaps
}
