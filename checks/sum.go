package checks

// Summing marks the finding as the one cause of others of its subject, its parts. The runner
// reports it in place of those that no waiver names and nothing else explains; without any, not
// at all. No other sum of the check has its target.
func (f Finding) Summing() Finding {
	f.Sums = true
	return f
}

// PartOf makes the finding a part of a sum.
func (f Finding) PartOf(sum Finding) Finding {
	f.Whole = sum.Check.On(sum.Target)
	return f
}
