package checks

// A title is what names a finding: its check and its target. That of a subject, or of a check
// whatever its target, has no target.
type title struct{ check, target string }

// renamed has what earlier releases called otherwise, and what it is called now. Whatever is
// renamed has its line here: waivers, scripts and stored reports still have the old name.
var renamed = map[title]title{
	{check: "platform"}:                  {check: "resilience"},
	{check: "platform.tolerance"}:        {check: "resilience.tolerance"},
	{"repository.mixed", "the platform"}: {"repository.mixed", "all nodes"},
}

// CurrentName gives the names of this release for a subject or a check, and for a target of it, which
// may be empty. Whoever reads a name that an earlier release may have written, or a user for
// one, asks it at once: behind the readers there are only today's names.
func CurrentName(check, target string) (string, string) {
	if now, ok := renamed[title{check, target}]; ok {
		return now.check, now.target
	}
	if now, ok := renamed[title{check: check}]; ok {
		return now.check, target
	}
	return check, target
}
