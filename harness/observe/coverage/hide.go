package coverage

// Hide applies hide to the texts that come from the store. Goals that become equal are merged.
func (s *Set) Hide(hide func(string) string) {
	var goals Goals
	for key, goal := range s.Goals {
		goal.Text = hide(goal.Text)
		goals.add(Goals{hide(key): goal})
	}
	s.Goals = goals
	for i, text := range s.Problems {
		s.Problems[i] = hide(text)
	}
}
