package compare

// streak is a quick test for a failure that NEW shows reliably: only NEW shows it in each of its
// first replays. Unlike [confidence.Pairs], it needs no more replays if there are other failures.
//
// If two independent runs fail equally often, the chance that only the second fails is at most 1/4.
// Without the replays that [streak.add] skips, it is at most 0.268. So equal builds complete one of
// maxStreaks streaks with a probability below 1/120, which [findings.findOrAdd] sets aside.
type streak struct {
	length int
	broken bool
}

const (
	// decisiveStreak is the length of a streak that shows NEW to be worse.
	decisiveStreak = 5
	// maxStreaks is the number of findings that may have a streak.
	maxStreaks = 6
)

// add counts a replay. isConclusive reports that both runs could have shown the finding.
func (s *streak) add(replay *pair, inOld, inNew, isConclusive bool) {
	onOld, onNew := replay.evidence[oldSide], replay.evidence[newSide]
	switch {
	case s.broken:
	case inOld:
		s.broken = true
	case inNew && isConclusive:
		s.length++
	case !inNew:
		// Skip a replay in which only NEW fails, but in another way: a bug may have several symptoms.
		s.broken = len(onNew.Failures()) == 0 || len(onOld.Failures()) > 0
	}
}
