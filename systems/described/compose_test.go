package described

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/sut"
)

func TestNameAndNodesHaveDefaults(t *testing.T) {
	const (
		pair = "a1: {image: s}, a2: {image: s}, "
		job  = "setup: {image: s, command: form a1}"
	)
	for _, c := range []struct{ name, services, keys, want string }{
		{"a single service", "db: {image: s}", "", "shop [db] 0"},
		{"a job starts, and a proxy does not", pair + job + ", lb: {image: p, depends_on: [a1]}", "",
			"shop [a1 a2] 1"},
		{"the file turns the job off", pair + job, "services: []", "shop [a1 a2] 0"},
		{"variables count", `a: {image: s, scale: "${SIZE:-0}"}`, "env: {SIZE: 2}", "shop [a-1 a-2] 0"},
		{"profiles count", pair + "a3: {image: s, profiles: [p]}", "profiles: p", "shop [a1 a2 a3] 0"},
		{"two clusters", pair + "b: {image: t, scale: 2}", "", "[a1, a2] or [b]"},
		{"listed services are no nodes", pair + "b: {image: t, scale: 2}", "services: b",
			"shop [a1 a2] 2"},
		{"two kinds", pair + "b: {image: t, scale: 2, depends_on: [a1]}", "", `"nodes: [b]"`},
		{"a primary and its standby", "db: {image: postgres}, " +
			"standby: {image: postgres, command: follow db}", "", "shop [db standby] 0"},
		{"two single services", "a: {image: s}, b: {image: t}", "", "[a] or [b]"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			err := os.WriteFile(filepath.Join(dir, "c.yaml"), []byte("services: {"+c.services+"}"), 0o644)
			if err != nil {
				t.Fatal(err)
			}
			s, err := New(sut.Ref{Name: filepath.Join(dir, "shop.yaml"), Spec: "node: {data: /d}\n" +
				"program: {command: client}\ncompose:\n  file: c.yaml\n  " + c.keys})
			if err != nil {
				t.Fatal(err)
			}
			got := fmt.Sprint(s.ReadCompose(t.Context()))
			if d := s.Deployment(); d != nil {
				got = fmt.Sprintln(s.Name(), d.NodeNames(), len(d.Others), got)
			}
			if !strings.Contains(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}
