package wire

import (
	"testing"
	"time"
)

func TestLargeTransfer(t *testing.T) {
	for _, c := range []struct {
		name     string
		received []uint64 // in each window
		want     int      // index of the window with the large transfer; -1 for none
	}{
		{"steady traffic", []uint64{9000, 9500, 8000, 12000, 9000}, -1},
		{"a snapshot amid small messages", []uint64{300, 500, 400, 20000, 400}, 3},
		{"a few bytes after silence", []uint64{0, 0, 0, 900, 0}, -1},
		{"the first window has nothing to compare with", []uint64{50000, 50000, 50000}, -1},
	} {
		t.Run(c.name, func(t *testing.T) {
			now, total := time.Unix(0, 0), uint64(0)
			large := WatchTransfers(func() time.Time { return now },
				func() (uint64, error) { return total, nil })
			if seen, err := large(); seen || err != nil {
				t.Fatalf("the first look: got %v, %v", seen, err)
			}
			got := -1
			for i, n := range c.received {
				now, total = now.Add(TransferWindow), total+n
				if seen, _ := large(); seen && got < 0 {
					got = i
				}
			}
			if got != c.want {
				t.Errorf("got a large transfer in window %d, want %d", got, c.want)
			}
		})
	}
}
