package report_test

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/raftcheck/raftcheck/report/webserver"
)

// BenchmarkFirstLookAtFiveHundredFailedRuns opens the list of a store with an empty cache.
func BenchmarkFirstLookAtFiveHundredFailedRuns(b *testing.B) {
	in := staleRun(b, 1)
	for len(in.Results[0].Findings) < 60 { // about 25 kB before the figures, as in a failed run
		in.Results[0].Findings = append(in.Results[0].Findings, in.Results[0].Findings[0])
	}
	store := b.TempDir()
	text := written(b, build(in).WriteJSON)
	for i := range 500 {
		dir := filepath.Join(store, fmt.Sprintf("20261121T071500Z-register-%016x", i))
		if err := os.Mkdir(dir, 0o755); err != nil {
			b.Fatal(err)
		}
		for name, text := range map[string]string{"history.jsonl": "", "report.json": text} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
				b.Fatal(err)
			}
		}
	}
	root, err := os.OpenRoot(store)
	if err != nil {
		b.Fatal(err)
	}
	defer root.Close()
	for b.Loop() {
		h := webserver.Site{Store: root.FS(), Log: slog.New(slog.DiscardHandler)}.Handler()
		if w := get(h, "/", "localhost"); w.Code != 200 {
			b.Fatal(w.Body)
		}
	}
}
