package importer

import (
	"fmt"
	"strconv"
)

// versionedValues holds the value of each version of each key, to convert writes that name the
// version they replace to compare-and-set operations. The value is paired with its version, because
// the same value can be written again.
type versionedValues map[[2]string]versionedValue // by key and version

type versionedValue struct {
	value []byte
	seen  bool
	from  int64
}

// newVersionedValues returns nil if writes name no versions or reads return none.
func newVersionedValues(all []*call) versionedValues {
	g := versionedValues{}
	named, returned := false, false
	for _, c := range all {
		version := c.facts.inRequest(partVersion)
		switch {
		case version == nil:
		case reads(c.f):
			returned = returned || c.facts.inReply(partVersion) != nil
			g.setValue(c.key, c.facts.inReply(partVersion), versionedValue{c.answer, true, c.from})
		case c.ended == happened || c.ended == unsure:
			named = named || string(version) != "0"
			g.setValue(c.key, nextVersion(version), versionedValue{c.arg, c.ended == happened, c.from})
		}
	}
	if !named || !returned {
		return nil
	}
	return g
}

// nextVersion returns the following version.
func nextVersion(version []byte) []byte {
	n, _ := integer(version)
	return strconv.AppendInt(nil, n+1, 10)
}

// setValue records the value of a version. It prefers a value that is known to have been stored,
// and otherwise keeps the earliest value.
func (g versionedValues) setValue(key string, version []byte, v versionedValue) {
	at := [2]string{key, string(version)}
	old, known := g[at]
	if !known || v.seen && !old.seen || v.seen == old.seen && v.from < old.from {
		g[at] = v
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
func (g versionedValues) apply(c *call) {
	for _, f := range c.facts {
		f.field.used = f.field.used || f.part == partVersion
	}
	version := c.facts.inRequest(partVersion)
	switch roleOf(c.f) {
	case roleNoArg:
		c.answer = withVersion(c.answer, c.facts.inReply(partVersion))
	case roleWrite:
		c.rewrite()
		old := g[[2]string{c.key, string(version)}].value
		c.f, c.arg = "cas", fmt.Appendf(nil, "[%s,%s]", withVersion(old, version),
			withVersion(c.arg, nextVersion(version)))
	}
}
