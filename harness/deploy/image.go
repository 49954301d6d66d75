package deploy

import "slices"

// Image holds the ID of an image, and the defaults that it sets for its containers.
type Image struct {
	ID, User, WorkDir                 string
	Entrypoint, Command, Env, Volumes []string
	// Health has no limit.
	Health Health
}

// CommandOf returns the program and the arguments with which a service of this image starts.
func (i Image) CommandOf(s Service) []string {
	switch {
	case s.Entrypoint != nil:
		return slices.Concat(s.Entrypoint, s.Command)
	case len(s.Command) > 0:
		return slices.Concat(i.Entrypoint, s.Command)
	}
	return slices.Concat(i.Entrypoint, i.Command)
}
