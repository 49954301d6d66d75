package exchange

import "fmt"

// MissedOwnWrite is the error of a transaction that committed, although one of its reads did not
// show its own earlier write. Checkers find it in the history by its text.
type MissedOwnWrite struct {
	Key string
	// Read and Expected are phrases, such as "no row".
	Read, Expected string
}

// missedOwnWriteFormat is a part of the format of histories, so it must not change.
const missedOwnWriteFormat = "missed own write: key %q, read %q, expected %q"

func (m MissedOwnWrite) Error() string {
	return fmt.Sprintf(missedOwnWriteFormat, m.Key, m.Read, m.Expected)
}

// ParseMissedOwnWrite is the inverse of [MissedOwnWrite.Error].
func ParseMissedOwnWrite(text string) (m MissedOwnWrite, ok bool) {
	_, err := fmt.Sscanf(text, missedOwnWriteFormat, &m.Key, &m.Read, &m.Expected)
	return m, err == nil
}
