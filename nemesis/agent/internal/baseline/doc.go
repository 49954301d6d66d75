// Package baseline records the state of a container before its first process starts, and returns
// the container to that state after its processes have ended.
//
// It removes what was added and repairs directories. It can undo a change to a file only if it was
// told to save that file; it reports any other change, and the container must then be replaced.
package baseline
