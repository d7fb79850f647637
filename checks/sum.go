package checks

// AsGroup marks the finding as the one cause of others of its subject, its parts. The runner
// reports it in place of those that no waiver names and nothing else explains; without any, not
// at all. No other sum of the check has its target.
func (f Finding) AsGroup() Finding {
	f.Sums = true
	return f
}

// InGroup makes the finding a part of a sum.
func (f Finding) InGroup(sum Finding) Finding {
	f.Whole = sum.Check.Ref(sum.Target)
	return f
}
