package infer

import (
	"strings"
	"testing"
)

func TestOnlyIdles(t *testing.T) {
	for command, want := range map[string]bool{
		"/usr/bin/tail -F /dev/null": true,
		"tini -- sleep 365d":         true,
		"cat":                        true,
		"/bin/bash":                  true,
		"sh -c echo ready; while :; do sleep 9; done":   true,
		"bash -ec trap 'exit 0' TERM; sleep inf & wait": true,
		"":                                false,
		"--id=1":                          false,
		"--mode read":                     false,
		"sh /start.sh":                    false,
		"sh -c sleep 5 && exec store":     false,
		"sh -c store & tail -f /dev/null": false,
	} {
		if got := onlyIdles(strings.Fields(command)); got != want {
			t.Errorf("%q: got %v, want %v", command, got, want)
		}
	}
}
