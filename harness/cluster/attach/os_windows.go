package attach

import "io/fs"

// isPrivate returns true: the files in a user's profile inherit its access control list.
func isPrivate(fs.FileInfo) bool { return true }

// syncDir does nothing, since Windows cannot sync a directory.
func syncDir(string) error { return nil }
