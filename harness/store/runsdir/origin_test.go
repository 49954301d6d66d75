package runsdir

import (
	"os"
	"path/filepath"
	"testing"
)

func TestARunIsOwnIfItWasMadeHere(t *testing.T) {
	t.Chdir(t.TempDir())
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	want := func(dir string, own bool) {
		t.Helper()
		if got := IsOwn(dir, "store", "config.json"); got != own {
			t.Errorf("%s: got %t, want %t", dir, got, own)
		}
	}
	check(os.MkdirAll("store/run", 0o755))
	check(os.WriteFile("store/run/config.json", []byte("mine"), 0o600))
	check(MarkOwn("store/run"))
	for _, dir := range []string{"copy", "edited", "store/unpacked"} {
		check(os.CopyFS(dir, os.DirFS("store/run")))
	}
	check(os.WriteFile("edited/config.json", []byte("theirs"), 0o600))
	check(os.Remove(filepath.Join("store/unpacked", originFile)))
	want("store/run", true)
	want("copy", true)
	want("edited", false)
	want("store/unpacked", false)

	// An archive of a whole runs directory brings marks, but no original.
	check(os.Rename("store/run", "moved"))
	check(os.CopyFS("store/run", os.DirFS("moved")))
	want("moved", true)
	want("store/run", false)
	want("copy", false)
}
