package run

import (
	"errors"
	"os"
	"testing"

	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

func TestOnlyMisnamedNodesAreRefusedAfterTheBoot(t *testing.T) {
	const own = `{"seq":1,"node":"n1","ev":"become_follower","term":1}` + "\n"
	for log, want := range map[string]bool{
		`{"seq":1,"node":"n2","ev":"become_follower","term":1}`: true,

		own: false, "no event yet": false, own + `{"seq":1,"node":"n1","ev":"cut"}`: false,
	} {
		dir, err := store.Create(t.TempDir(), "run")
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(os.MkdirAll(dir.Path(store.NodesDir), 0o755),
			os.WriteFile(dir.Path("nodes/n1.log"), []byte(log), 0o644)); err != nil {
			t.Fatal(err)
		}
		r := &activeRun{dir: dir}
		err = r.refuseMisnamedNodes([]string{"n1"})
		if code, _ := exit.CodeOf(err); (err != nil) != want || want && code != exit.Usage {
			t.Errorf("%s: got %v, want a refusal: %v", log, err, want)
		}
		dir.Close()
	}
}
