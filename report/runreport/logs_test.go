package runreport

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/klauspost/compress/zstd"

	"github.com/raftcheck/raftcheck/internal/files/compressed"
)

func TestPlainAndCompressedLogsHaveTheSameTail(t *testing.T) {
	for _, before := range []string{"", strings.Repeat("an earlier line\xff\xff\n", 50_000)} {
		const want = "the last\nlines\n"
		log := []byte(before + want)
		dir := compressed.FS{FS: fstest.MapFS{
			"plain": {Data: log}, "thin.zst": {Data: zstd.EncodeTo(nil, log)}}}
		for _, name := range []string{"plain", "thin"} {
			got, omitted, err := ReadTail(dir, name, 20)
			if got != want || omitted != int64(len(before)) || err != nil {
				t.Errorf("%s: got %q after %d bytes, %v; want %q after %d", name, got, omitted, err,
					want, len(before))
			}
		}
	}
}
