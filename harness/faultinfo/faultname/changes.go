package faultname

// OfChange returns the fault that makes the same change as [MembershipStep] with the parameter do,
// but undoes the change when it is healed. It returns "" if there is no such fault.
func OfChange(do string) string {
	return map[string]string{
		"add": MembershipAdd, "remove": MembershipRemove, "demote": MembershipDemote,
		"add-learner": MembershipLearner, "promote": MembershipLearner,
		"remove-learner": MembershipLearner,
	}[do]
}
