package phrase

import (
	"testing"
	"time"
)

func TestTimeApartKeepsTheOrderVisible(t *testing.T) {
	const at = 6_678_799 * time.Microsecond
	for gap, want := range map[time.Duration]string{
		time.Microsecond: "6.678799 s", time.Millisecond: "6.679 s",
	} {
		if got := TimeApart(at, at+gap); got != want {
			t.Errorf("gap of %v: got %q, want %q", gap, got, want)
		}
	}
}
