package history

import (
	"encoding/json"
	"os"
	"strings"
	"testing"
)

func TestHarmsInJSON(t *testing.T) {
	for text, harms := range map[string]Harms{
		`null`:                           0,
		`[]`:                             HarmsNothing,
		`["ends_process","fills_disk"]`:  EndsProcess | FillsDisk,
		`["cuts_links","misconfigures"]`: CutsLinks | Misconfigures,
		`["restarts_process","unknown"]`: RestartsProcess | unknownHarm,
	} {
		var read Harms
		if err := json.Unmarshal([]byte(text), &read); err != nil || read != harms {
			t.Errorf("read %s: got %v, %v, want %v", text, read, err, harms)
		}
		if written, err := json.Marshal(harms); err != nil || string(written) != text {
			t.Errorf("write %v: got %s, %v, want %s", harms, written, err, text)
		}
	}
}

func TestEveryHarmHasADocumentedName(t *testing.T) {
	if HarmsNothing != 1<<len(harmNames) {
		t.Errorf("the constants do not match the %d names", len(harmNames))
	}
	format, err := os.ReadFile("FORMAT.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range harmNames {
		if !strings.Contains(string(format), "| `"+name+"` |") {
			t.Errorf("FORMAT.md does not describe %s", name)
		}
	}
}
