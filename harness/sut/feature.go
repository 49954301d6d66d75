package sut

// Feature is a capability of a system that some faults require. Its text is shown to users.
type Feature string

// The features.
const (
	FeatureMembership  Feature = "membership changes" // [Membership]
	FeatureLearners    Feature = "learners"           // [Learning]
	FeatureDemotion    Feature = "a way to make a voting member a learner"
	FeatureJointChange Feature = "membership changes that add several nodes at once"
	FeatureTransfer    Feature = "transfers of leadership"                       // [Transferring]
	FeatureMaintenance Feature = "a description of how its nodes are maintained" // [Maintained]
	FeatureFraming     Feature = "a known format of the messages between nodes"  // [Framed]
	FeatureTrace       Feature = "a trace"                                       // [Traced]
	FeatureLeader      Feature = "a way to ask who leads"                        // [Leaderless]
)

// Described is a System that is defined by a system file. One Go type implements all such systems,
// so a type assertion cannot tell which features a particular file provides. A System that is not
// Described has every feature whose interface it implements.
type Described interface {
	// KeysFor returns what the user must add to the file to get a feature, or "" if the file has it.
	KeysFor(f Feature) string
	// KeysForWorkload returns what the user must add to the file to get a workload that needs the
	// missing abilities, or "" if no keys provide them.
	KeysForWorkload(name string, missing []Ability) string
}

// Offers reports whether s implements T, the interface of the feature f, and does not leave the
// feature out; see [Described].
func Offers[T any](s System, f Feature) bool {
	if d, ok := s.(Described); ok && d.KeysFor(f) != "" {
		return false
	}
	_, ok := s.(T)
	return ok
}
