package runreport

import (
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"
)

func TestALongLineDoesNotEndALog(t *testing.T) {
	log := strings.Repeat("x", 2<<20) + "\n2026-01-01T00:00:03Z elected\n"
	f, err := fstest.MapFS{"n1.log": {Data: []byte(log)}}.Open("n1.log")
	if err != nil {
		t.Fatal(err)
	}
	var got []time.Duration
	eachLine(f, time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), func(at time.Duration, _ string) {
		got = append(got, at)
	})
	if want := []time.Duration{3 * time.Second}; !slices.Equal(got, want) {
		t.Errorf("got lines at %v, want %v", got, want)
	}
}
