package compose

import (
	"strings"
	"testing"
)

func TestInvalidBytesInAComposeFileAreNamed(t *testing.T) {
	file := project(t, map[string]string{"compose.yml": "services:\n  a: {image: B\xfcro}\n"})
	_, err := Read(t.Context(), Request{Files: []string{file},
		Kinds: []Kind{{Services: []string{"a"}}}})
	if want := "compose.yml:2: this is not UTF-8"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}
