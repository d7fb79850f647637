package checks

import "strings"

// currentRefByOldRef maps the module names, check IDs and targets that earlier releases used to the current ones.
// An entry without a target renames a module, or a check on all its targets.
// Waivers, scripts and stored reports still use the old names, so every rename needs an entry here.
var currentRefByOldRef = map[FindingRef]FindingRef{
	{check: "mail.flow"}:                       {check: "access.roundtrip"},
	{check: "platform"}:                        {check: "resilience"},
	{check: "platform.tolerance"}:              {check: "resilience.tolerance"},
	newRef("repository.mixed", "the platform"): newRef("repository.mixed", "all nodes"),
}

// TranslateOldCheckName returns the current names for a check and a target that an earlier release named differently.
// The parameter check is a check ID or a module name, and target may be empty. Call the function right after reading
// names from users or stored files, so that all other code sees only current names.
func TranslateOldCheckName(check, target string) (string, string) {
	if current, found := currentRefByOldRef[newRef(check, target)]; found {
		return current.check, current.target
	}
	if check == "mail.flow" && strings.Trim(target, "*?") != "" {
		target = ServiceTarget("port 25", target) // Its targets were the MTAs.
	}
	if current, found := currentRefByOldRef[FindingRef{check: check}]; found {
		return current.check, target
	}
	return check, target
}
