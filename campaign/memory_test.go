package campaign

import "testing"

func TestClustersStayWithinMemory(t *testing.T) {
	var m memoryGauge
	for _, step := range []struct {
		name          string
		runs, booting int
		available     int64
		want          int
	}{
		{"the first run", 0, 0, 10, 1},
		{"a cluster takes 2", 1, 0, 8, 2},
		{"booting clusters will take as much", 4, 3, 8, 4},
		{"the rest is kept in reserve", 4, 0, 2, 4},
		{"a run that ends is not replaced", 4, 0, 1, 3},
		{"idle containers keep some memory", 1, 0, 5, 2},
		{"one run always fits", 1, 0, 0, 1},
	} {
		if got := m.capacity(step.runs, step.booting, step.available); got != step.want {
			t.Errorf("%s: got %d runs, want %d", step.name, got, step.want)
		}
	}
}

func TestAPeakOfMemoryIsForgotten(t *testing.T) {
	var m memoryGauge
	m.capacity(0, 0, 7000)
	during, after := m.capacity(1, 0, 3000), 0
	for range decaySamples {
		after = m.capacity(1, 0, 6900)
	}
	if during != 1 || after != 2 {
		t.Errorf("got %d runs during the peak and %d after it, want 1 and 2", during, after)
	}
}
