package yamldoc

import (
	"math/rand/v2"
	"testing"
)

func TestWrittenTextReadsBackUnchanged(t *testing.T) {
	pieces := []string{"a", "Z", "1", "0", "007", "1e3", "0x1F", "null", "true", "no", "~", ".", "/",
		"-", "+", "=", "$", "?", " ", ",", ":", "#", "[", "}", "'", `"`, `\`, "\n", "\x1b", "é"}
	rng := rand.New(rand.NewPCG(1, 0))
	for range 3000 {
		var want string
		for range rng.IntN(4) {
			want += pieces[rng.IntN(len(pieces))]
		}
		for _, written := range []string{Scalar(want), FlagValue(want)} {
			text := "block: " + written + "\nflow: {key: " + written + ", other: x}\n"
			doc, err := Parse("file", text)
			if err != nil {
				t.Fatalf("%s: %v", text, err)
			}
			for _, v := range []Value{doc.At("block"), doc.At("flow").At("key")} {
				if got, err := v.Text(); got != want || err != nil {
					t.Fatalf("%s: got %q, %v, want %q", text, got, err, want)
				}
			}
		}
	}
}
