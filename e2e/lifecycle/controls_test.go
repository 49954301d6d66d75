package lifecycle

import (
	"regexp"
	"slices"
	"testing"
)

func TestControlsHitTheStoresOwnWrites(t *testing.T) {
	skipUnlessRunnable(t)
	skipInSample(t)
	k := storyKinds[1]
	p := newProject(t, compile(t, []kind{k}), k)
	p.install(t, release)
	flags := slices.DeleteFunc(p.flags(), func(f string) bool { return f == "--workload=whole-api" })
	_, out := p.output(t, append([]string{"controls", "--system=store.yaml"}, flags...)...)
	for _, control := range []string{"lost-write", "applied-twice"} {
		if !regexp.MustCompile(control + ` +noticed .*same-as-reference`).MatchString(out) {
			t.Errorf("a reference run has not noticed %s", control)
		}
	}
}
