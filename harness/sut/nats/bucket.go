package nats

import (
	"strconv"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/system/topology"
)

// maxBuckets is small because each node is polled for the status of each bucket.
const maxBuckets = 16

// bucket identifies a bucket by the name of its Raft group, which is "" if there is one bucket.
type bucket string

// bucketOf returns the bucket that stores a key, given the number of buckets.
func bucketOf(key string, buckets int) bucket {
	if buckets <= 1 {
		return ""
	}
	return bucket(strconv.Itoa(topology.KeyNumber(key) % buckets))
}

func (b bucket) stream() string { return "KV_raftcheck" + string(b) }

func (b bucket) subject(key string) string { return "$KV.raftcheck" + string(b) + "." + key }

var _ sut.Grouped = (*System)(nil)

// Groups implements [sut.Grouped]: each bucket is a Raft group, and they are numbered from 0.
func (s *System) Groups() []string {
	if s.buckets <= 1 {
		return nil
	}
	names := make([]string, s.buckets)
	for i := range names {
		names[i] = strconv.Itoa(i)
	}
	return names
}

// GroupOf implements [sut.Grouped].
func (s *System) GroupOf(key string) string { return string(bucketOf(key, s.buckets)) }
