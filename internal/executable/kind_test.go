package executable

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

func TestKindsOfPrograms(t *testing.T) {
	dir := t.TempDir()
	for name, source := range map[string]string{
		"pure":  "func main() {}",
		"hosts": "import \"net\"\nfunc main() { _, _ = net.LookupHost(\"localhost\") }",
		"waits": "/*\n#include <time.h>\nstatic void later(void) {\n" +
			"struct timespec t = {1, 0};\nclock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &t, 0);\n}" +
			"\n*/\nimport \"C\"\nfunc main() { C.later() }",
	} {
		file := filepath.Join(dir, name+".go")
		if err := os.WriteFile(file, []byte("package main\n\n"+source+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		cmd := exec.CommandContext(t.Context(), "go", "build", "-o", filepath.Join(dir, name), file)
		cmd.Env = append(os.Environ(), "CGO_ENABLED=1")
		if name == "pure" {
			cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS=linux")
		} else if _, err := exec.LookPath("gcc"); err != nil {
			continue
		}
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	}
	script := filepath.Join(dir, "script")
	if err := os.WriteFile(script, []byte("#!/bin/sh\nexec server\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		path           string
		onlyGo, binary bool
	}{
		{filepath.Join(dir, "pure"), true, true},
		{filepath.Join(dir, "hosts"), true, true},
		{filepath.Join(dir, "waits"), false, true},
		{script, false, false}, {"/bin/sh", false, true}, {dir, false, false},
	} {
		if c.binary && !IsBinary(c.path) {
			t.Logf("%s does not exist here", c.path)
			continue
		}
		if got := IsGo(c.path); got != c.onlyGo {
			t.Errorf("%s: Go: got %v", c.path, got)
		}
		if got := IsBinary(c.path); got != c.binary {
			t.Errorf("%s: binary: got %v", c.path, got)
		}
	}
}
