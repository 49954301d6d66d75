package executable

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestNeedsOfDynamicProgram(t *testing.T) {
	shell, err := exec.LookPath("sh")
	if err != nil {
		t.Skip("no shell here")
	}
	n, err := Of(shell)
	if err != nil {
		t.Fatal(err)
	}
	if n.Loader == "" {
		t.Skip("this machine's shell is static")
	}
	for _, file := range append(n.Libraries, n.Loader) {
		if _, err := os.Stat(file); err != nil || !filepath.IsAbs(file) {
			t.Errorf("it needs %q: %v", file, err)
		}
	}
	// The program must run with only these files.
	root := t.TempDir()
	for _, file := range append(n.Libraries, n.Loader, shell) {
		to := filepath.Join(root, file)
		content, err := os.ReadFile(file)
		if err == nil {
			err = os.MkdirAll(filepath.Dir(to), 0o755)
		}
		if err == nil {
			err = os.WriteFile(to, content, 0o755)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	cmd := exec.Command("chroot", root, shell, "-c", "echo it runs")
	cmd.Env = []string{"LD_LIBRARY_PATH=" + strings.Join(n.Dirs(), ":")}
	if os.Geteuid() != 0 {
		t.Skip("only root can try it")
	}
	if out, err := cmd.CombinedOutput(); err != nil || string(out) != "it runs\n" {
		t.Errorf("alone: got %q, %v", out, err)
	}
}

func TestParseLoaderOutput(t *testing.T) {
	const loader, musl = "/lib64/ld-linux-x86-64.so.2", "/lib/ld-musl-x86_64.so.1"
	for _, c := range []struct {
		name, loader, list string
		want               []string
		missing            string
	}{
		{"glibc", loader, "\tlinux-vdso.so.1 (0x00007ffd)\n\tlibc.so.6 => /lib/x/libc.so.6 (0x1)\n\t" +
			loader + " (0x00007f1c)\n", []string{"/lib/x/libc.so.6"}, ""},
		{"musl", musl, "\t" + musl + " (0x7f)\n\tlibc.so => " + musl + " (0x7f)\n", nil, ""},
		{"one is missing", loader,
			"\tlibrocks.so.9 => not found\n\tlibc.so.6 => /lib/libc.so.6 (0x1)\n", nil,
			"this machine lacks librocks.so.9"},
	} {
		got, err := parseLibraries([]byte(c.list), c.loader)
		if !slices.Equal(got, c.want) || (err == nil) != (c.missing == "") ||
			err != nil && err.Error() != c.missing {
			t.Errorf("%s: got %q, %v, want %q, %q", c.name, got, err, c.want, c.missing)
		}
	}
}
