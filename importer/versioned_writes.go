package importer

import (
	"fmt"
	"strconv"
)

// In some histories a write names the version that it replaces. Such a write is checked as a
// compare-and-set, whose operands pair each value with its version, because the same value can be
// written again.

// versionedValues holds the value of each version of each key.
type versionedValues map[[2]string]versionedValue // by key and version

// versionedValue is the value of one version, according to one operation.
type versionedValue struct {
	value     []byte
	confirmed bool  // a read returned the value, or its write succeeded
	startTime int64 // when that operation began
}

// newVersionedValues collects the versions that the calls wrote or read. It returns nil unless
// writes name versions and reads return versions.
func newVersionedValues(all []*call) versionedValues {
	versions := versionedValues{}
	writesHaveVersions, readsHaveVersions := false, false
	for _, c := range all {
		version := c.facts.inRequest(partVersion)
		switch {
		case version == nil:
		case isRead(c.f):
			readsHaveVersions = readsHaveVersions || c.facts.inReply(partVersion) != nil
			versions.setValue(c.key, c.facts.inReply(partVersion),
				versionedValue{c.answer, true, c.startTime})
		case c.outcome == happened || c.outcome == indeterminate:
			writesHaveVersions = writesHaveVersions || string(version) != "0"
			versions.setValue(c.key, nextVersion(version),
				versionedValue{c.arg, c.outcome == happened, c.startTime})
		}
	}
	if !writesHaveVersions || !readsHaveVersions {
		return nil
	}
	return versions
}

// nextVersion returns the following version.
func nextVersion(version []byte) []byte {
	n, _ := parseInteger(version)
	return strconv.AppendInt(nil, n+1, 10)
}

// setValue records the value of a version. It prefers a value that is known to have been stored,
// and otherwise keeps the earliest value.
func (versions versionedValues) setValue(key string, version []byte, v versionedValue) {
	at := [2]string{key, string(version)}
	old, known := versions[at]
	if !known || v.confirmed && !old.confirmed ||
		v.confirmed == old.confirmed && v.startTime < old.startTime {
		versions[at] = v
	}
}

// withVersion returns the content of a key at a version, which is null for version 0.
func withVersion(value, version []byte) []byte {
	if isNull(version) || string(version) == "0" {
		return []byte("null")
	}
	return fmt.Appendf(nil, `{"value":%s,"version":%s}`, orNull(value), version)
}

// apply rewrites c to operate on versioned values.
func (versions versionedValues) apply(c *call) {
	version := c.facts.inRequest(partVersion)
	switch roleOf(c.f) {
	case roleNoArg:
		c.answer = withVersion(c.answer, c.facts.inReply(partVersion))
	case roleWrite:
		c.saveOriginal()
		old := versions[[2]string{c.key, string(version)}].value
		c.f, c.arg = "cas", fmt.Appendf(nil, "[%s,%s]", withVersion(old, version),
			withVersion(c.arg, nextVersion(version)))
	}
}
