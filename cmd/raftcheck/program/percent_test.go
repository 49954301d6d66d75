package program

import "testing"

func TestAPercentageIsPrintedAsTyped(t *testing.T) {
	for _, want := range []string{"7%", "0.35%", "1000%"} {
		var p percent
		if err := p.Set(want); err != nil || p.String() != want {
			t.Errorf("got %s, %v, want %s", &p, err, want)
		}
	}
}
