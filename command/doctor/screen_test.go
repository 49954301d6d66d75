package doctor

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestTheSummaryFitsAScreenAndThePageHasEverything(t *testing.T) {
	for seed := range uint64(50) {
		rng := rand.New(rand.NewPCG(seed, 0))
		sc := &SystemCheck{}
		var all []string
		fill := func(add func(format string, args ...any)) {
			for range rng.IntN(1 << rng.IntN(7)) {
				all = append(all, fmt.Sprintf("text %d.", len(all)))
				add("%s<b>%s", all[len(all)-1], strings.Repeat("\n  more", rng.IntN(2)))
			}
		}
		fill(func(format string, args ...any) { sc.addFact("fact", format, args...) })
		fill(sc.addQuestion)
		fill(sc.addProblem)
		fill(sc.addFinding)
		var screen strings.Builder
		path := filepath.Join(t.TempDir(), "runs", "doctor.html")
		if err := sc.Conclude(&screen, Conclusion{Page: path}); err != nil {
			t.Fatal(err)
		}
		page, err := os.ReadFile(path)
		if err != nil || strings.Contains(string(page), "<b>") {
			t.Fatalf("seed %d: got %v, and the page\n%s", seed, err, page)
		}
		for _, text := range all {
			if !strings.Contains(string(page), text) {
				t.Errorf("seed %d: the page lacks %q", seed, text)
			}
		}
		lacksFinding := len(sc.findings) > 0 && !strings.Contains(screen.String(), sc.findings[0][:7])
		if lacksFinding || strings.Count(screen.String(), "\n") > screenLines+1 {
			t.Errorf("seed %d: got\n%s", seed, &screen)
		}
	}
}
