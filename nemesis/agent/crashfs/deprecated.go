//go:build linux

package crashfs

// Ills is the former name of Faults.
//
// Deprecated: use [Faults].
type Ills = Faults
