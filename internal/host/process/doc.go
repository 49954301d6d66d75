// Package process has what raftcheck's processes share: they start nodes, and avoid needless
// wake-ups.
package process
