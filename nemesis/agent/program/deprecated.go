package program

// IsStaticGo is the former name of IsGo.
//
// Deprecated: use [IsGo], which is the same function.
func IsStaticGo(path string) bool { return IsGo(path) }
