package program

// IsStaticGo reports whether a file is a Go program in which only Go code waits until a time.
//
// Deprecated: use [IsGo], which is the same function.
func IsStaticGo(path string) bool { return IsGo(path) }
