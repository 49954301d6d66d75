package suite

import "testing"

func TestNoTwoPartsOrResumptionsSearchTheSamePlans(t *testing.T) {
	seeds := map[uint64]bool{}
	for part := 1; part <= 4; part++ {
		for rows := range 10 {
			opts := Options{Seed: 7, Shard: Shard{part, 4}, Resume: rows > 0}
			seeds[(&search{night: &suite{opts: opts}, rowCount: rows}).seed()] = true
		}
	}
	if len(seeds) != 40 {
		t.Errorf("40 searches have %d seeds", len(seeds))
	}
}
