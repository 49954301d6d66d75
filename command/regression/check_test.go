package regression

import "testing"

func TestADirectoryThatIsNamedLikeARunIsNotTrusted(t *testing.T) {
	for path, want := range map[string]bool{
		"regressions/": false, "a.json.yaml": false, "run.zip/a.yaml": false,
		"history.jsonl": true, "run.ZIP/": true, "store/latest": true,
		"20270104T163210Z-mixed-0000000017449e0d": true,
	} {
		if got := posesAsRun(path); got != want {
			t.Errorf("%s: got %t, want %t", path, got, want)
		}
	}
}
