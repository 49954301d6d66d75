package nats

import (
	"strconv"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
)

// maxBuckets is small because each node is polled for the status of each bucket.
const maxBuckets = 16

// bucket identifies a bucket by the name of its Raft group, which is "" if there are no groups.
type bucket string

// bucketOf returns the bucket that stores a key, given [System.groupCount].
func bucketOf(key string, groups int) bucket {
	if groups == 0 {
		return ""
	}
	return bucket(strconv.Itoa(topology.KeyNumber(key) % groups))
}

func (b bucket) stream() string { return "KV_raftcheck" + string(b) }

func (b bucket) subject(key string) string { return "$KV.raftcheck" + string(b) + "." + key }

var _ sut.Grouped = (*System)(nil)

// SetClusterSize says how many nodes the cluster has. Call it before any other method.
func (s *System) SetClusterSize(nodes int) { s.nodes = nodes }

// groupCount returns the number of buckets, or 0 if a single bucket is on all nodes. A bucket on
// fewer nodes is a Raft group with its own majority, which a majority of the nodes may lack.
func (s *System) groupCount() int {
	if s.buckets == 1 && s.nodes <= s.replicas {
		return 0
	}
	return s.buckets
}

// Groups implements [sut.Grouped]: each bucket is a Raft group, and they are numbered from 0.
func (s *System) Groups() (names []string) {
	for i := range s.groupCount() {
		names = append(names, strconv.Itoa(i))
	}
	return names
}

// GroupOf implements [sut.Grouped].
func (s *System) GroupOf(key string) string { return string(bucketOf(key, s.groupCount())) }
