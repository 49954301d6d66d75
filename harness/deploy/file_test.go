package deploy

import (
	"encoding/json"
	"math/rand/v2"
	"testing"
)

func TestAnyFileSurvivesJSON(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	for range 200 {
		content := make([]byte, rng.IntN(4))
		for i := range content {
			content[i] = byte(rng.Uint32())
		}
		want := File{Path: "/key", Mode: 0o600, Content: string(content), Secret: rng.IntN(2) == 0}
		var got File
		text, err := json.Marshal(want)
		if err == nil {
			err = json.Unmarshal(text, &got)
		}
		if got != want || err != nil {
			t.Fatalf("got %#v, %v; want %#v", got, err, want)
		}
	}
}

// The digest of a setup, which saved runs have, covers this text.
func TestTheJSONOfATextFileIsStable(t *testing.T) {
	const want = `{"Path":"/a","Mode":420,"Content":"b","Copied":false}`
	if got, err := json.Marshal(File{Path: "/a", Mode: 0o644, Content: "b"}); string(got) != want {
		t.Errorf("got %s, %v; want %s", got, err, want)
	}
}
