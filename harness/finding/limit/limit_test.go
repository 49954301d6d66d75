package limit

import (
	"os"
	"regexp"
	"testing"
)

func TestAllListsEveryLimit(t *testing.T) {
	source, err := os.ReadFile("limit.go")
	if err != nil {
		t.Fatal(err)
	}
	defined := regexp.MustCompile(`(\w+) += define\(`).FindAllSubmatch(source, -1)
	for _, m := range defined {
		if All()[string(m[1])] == nil {
			t.Errorf("All lacks %s", m[1])
		}
	}
	if len(defined) != len(All()) {
		t.Errorf("found %d definitions of %d limits", len(defined), len(All()))
	}
}
