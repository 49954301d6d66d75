package edn

import "bytes"

// Is reports whether a file that begins with head looks like a Jepsen history, EDN or text.
//
// Deprecated: [importer.Read] detects the format itself.
func Is(head []byte) bool {
	head = bytes.TrimLeft(head, " \t\r\n,")
	return bytes.HasPrefix(head, []byte("{:")) || bytes.HasPrefix(head, []byte("[{:")) ||
		bytes.HasPrefix(head, []byte("#")) || bytes.HasPrefix(head, []byte("INFO "))
}
