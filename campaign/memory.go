package campaign

// spareClusters is the number of clusters for which memory is left unused, since a cluster may be
// larger than all earlier clusters.
const spareClusters = 1

// decaySamples is the number of measurements in which a peak loses about two thirds of its weight.
const decaySamples = 30

// memoryGauge learns how much memory a cluster takes. The zero value is ready for use.
type memoryGauge struct {
	// mostAvailable is the highest reading of available memory, in bytes. It approximates the memory
	// that is available without any cluster.
	mostAvailable int64
	// mostRuns is the largest number of runs at once. Their containers keep some memory afterwards.
	mostRuns int
	// perCluster is the recent peak of the average memory per cluster, in bytes. It decays, since a
	// peak may be due to a build or to another program.
	perCluster int64
}

// capacity returns how many runs fit into memory, but at most one more than are in progress.
// Clusters that are booting have yet to take their memory.
func (m *memoryGauge) capacity(runs, booting int, available int64) int {
	m.mostAvailable, m.mostRuns = max(m.mostAvailable, available), max(m.mostRuns, runs)
	m.perCluster = max(m.perCluster-m.perCluster/decaySamples,
		(m.mostAvailable-available)/int64(max(m.mostRuns, 1)))
	if m.perCluster == 0 {
		return runs + 1
	}
	more := available/m.perCluster - int64(booting) - spareClusters
	return max(runs+int(min(more, 1)), 1)
}
