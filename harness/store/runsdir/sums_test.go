package runsdir

import (
	"os"
	"path/filepath"
	"testing"
)

// releasedSums is a part of a file that 1ddec42 wrote.
const releasedSums = `# raftcheck sums 1. Size and CRC-32 of the files that raftcheck wrote.
8:5465abcf nodes/n3.log
`

func TestReleasedSumsStillShowEdits(t *testing.T) {
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, SumsFile), []byte(releasedSums), 0o644))
	must(t, os.Mkdir(filepath.Join(dir, "nodes"), 0o755))
	for text, want := range map[string]bool{"started\n": true, "stopped\n": false} {
		must(t, os.WriteFile(filepath.Join(dir, "nodes", "n3.log"), []byte(text), 0o644))
		if got := IsUnchanged(dir, "nodes/n3.log"); got != want {
			t.Errorf("%q is unchanged: got %t, want %t", text, got, want)
		}
	}
}
