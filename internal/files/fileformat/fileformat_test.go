package fileformat

import (
	"errors"
	"fmt"
	"testing"
)

type counts struct{ Schema, Runs, upgrades int }

func (*counts) CurrentSchema() int { return 2 }
func (c *counts) Upgrade()         { c.upgrades++ }

func TestOnlyAnEarlierVersionIsUpgraded(t *testing.T) {
	for version, want := range map[int]int{1: 1, 2: 0} {
		var c counts
		err := Decode(fmt.Appendf(nil, `{"schema":%d,"runs":7}`, version), &c)
		if err != nil || c.Runs != 7 || c.upgrades != want {
			t.Errorf("version %d: got %+v and %v, want %d upgrades", version, c, err, want)
		}
	}
}

func TestALaterVersionIsRefusedEvenIfItCannotBeDecoded(t *testing.T) {
	for text, into := range map[string]any{
		`{"runs":[],"schema":3}`: new(counts), `{"schema":2}`: new(struct{}),
	} {
		if err := Decode([]byte(text), into); !errors.Is(err, ErrNewer) {
			t.Errorf("%s: got %v, want %v", text, err, ErrNewer)
		}
	}
}
