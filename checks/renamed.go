package checks

// renamedRefs maps the names that earlier releases used to the current ones. An entry without a target renames a
// subject, or a check on all its targets. Waivers, scripts and stored reports still use the old names, so every
// rename needs an entry here.
var renamedRefs = map[FindingRef]FindingRef{
	{check: "platform"}:                  {check: "resilience"},
	{check: "platform.tolerance"}:        {check: "resilience.tolerance"},
	{"repository.mixed", "the platform"}: {"repository.mixed", "all nodes"},
}

// CurrentName returns this release's names for a subject or check ID and for a target, which may be empty.
// Code that reads names from users or stored files calls it at once, so that all other code sees only current names.
func CurrentName(check, target string) (string, string) {
	if current, found := renamedRefs[FindingRef{check, target}]; found {
		return current.check, current.target
	}
	if current, found := renamedRefs[FindingRef{check: check}]; found {
		return current.check, target
	}
	return check, target
}
