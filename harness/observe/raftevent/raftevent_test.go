package raftevent

import (
	"strings"
	"testing"
)

func TestMessagesOfLibraries(t *testing.T) {
	for library, lines := range map[string]map[string]string{
		"go.etcd.io/raft": {
			`{"level":"info","msg":"8e9e became leader at term 2"}`:                   "become_leader",
			"INFO: 8e9e became candidate at term 2":                                   "become_candidate",
			"INFO: found conflict at index 9 [existing term: 2, conflicting term: 3]": "truncate",
			"INFO: 1 switched to configuration voters=(1 2 3)":                        "config",
			"log [committed=1] starts to restore snapshot [index: 9, term: 2]":        "installing",
			"1 [firstindex: 5, commit: 9] sent snapshot[index: 9, term: 2] to 3":      SnapshotSent,
			"INFO: 8e9e became pre-candidate at term 2":                               "",
			"INFO: raft.node: 2 elected leader 1 at term 2":                           "",
		},
		"hashicorp/raft": {
			`[INFO]  raft: entering leader state: leader="Node at a [Leader]"`: "become_leader",
			`{"@message":"entering candidate state","term":2}`:                 "become_candidate",
			"[WARN]  raft: clearing log suffix: from=7 to=9":                   "truncate",
			"[INFO]  raft: updating configuration: command=AddVoter":           "config",
			"[INFO]  raft: copied to local snapshot: bytes=90":                 "installing",
			"[INFO]  raft: snapshot complete up to: index=9":                   "snapshot",
			"[INFO]  raft: installing snapshot on: peer=n3":                    SnapshotSent,
			"[INFO]  raft: entering follower state: leader-id=n1":              "",
		},
	} {
		patterns, err := Compile(library, nil)
		if err != nil {
			t.Fatal(err)
		}
		for line, want := range lines {
			if got := strings.Join(patterns.Match([]byte(line)), "+"); got != want {
				t.Errorf("%s: %q: got %q, want %q", library, line, got, want)
			}
		}
	}
}

func TestAnOwnPatternReplacesThePatternOfTheLibrary(t *testing.T) {
	patterns, err := Compile("hashicorp/raft", map[string]string{"become_leader": "I lead"})
	if err != nil {
		t.Fatal(err)
	}
	for line, want := range map[string]int{
		"I lead": 1, "entering leader state": 0, "clearing log suffix": 1,
	} {
		if got := patterns.Match([]byte(line)); len(got) != want {
			t.Errorf("%q: got %v, want %d events", line, got, want)
		}
	}
}
