// Package groupnames compares the groups of an Ansible inventory with those that Carbonio's playbooks read.
package groupnames

import (
	"slices"
	"strings"

	"carbonio-check/internal/model/rolenames"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// MaxLength is the length above which a group's name is not examined for typos.
const MaxLength = 64

// All returns the names of the groups that Carbonio's playbooks know.
func All() []string {
	return xslices.Map(platform.Components, func(info platform.ComponentInfo) string { return string(info.Component) })
}

// Missing returns Carbonio's groups that the inventory does not declare.
func Missing(inventory *platform.Inventory) []string {
	return xslices.Filter(All(), func(name string) bool {
		_, isDeclared := inventory.Group(name)
		return !isDeclared
	})
}

// FindLookalikes returns, by the name of a missing Carbonio group, the first group of the inventory that is probably meant
// to be it. That is a misspelling, or a plain word for the role, such as "mailstore".
func FindLookalikes(inventory *platform.Inventory) map[string]string {
	missing := Missing(inventory)

	lookalikes := map[string]string{}
	for _, group := range inventory.Groups {
		if intended := findIntended(group.Name, missing); intended != "" && lookalikes[intended] == "" {
			lookalikes[intended] = group.Name
		}
	}
	return lookalikes
}

// findIntended returns the missing group that a name stands for, or "".
func findIntended(name string, missing []string) string {
	if len(name) > MaxLength {
		return ""
	}

	stem, hasSuffix := cutServers(name)
	for _, word := range []string{name, stem} {
		if component, isRole := rolenames.Parse(word); isRole {
			if !slices.Contains(missing, string(component)) {
				return ""
			}
			return string(component)
		}
	}

	// The common ending alone would make "webservers" a misspelling of "mtaServers".
	return platform.NearestWord(name, xslices.Filter(missing, func(candidate string) bool {
		candidateStem, _ := cutServers(candidate)
		return !hasSuffix || platform.NearestWord(stem, []string{candidateStem}) != ""
	}))
}

// cutServers returns the name in lower case and without the ending "server" or "servers", and whether it had one.
func cutServers(name string) (stem string, found bool) {
	lower := strings.ToLower(name)
	if stem, found := strings.CutSuffix(strings.TrimSuffix(lower, "s"), "server"); found {
		return strings.TrimRight(stem, "_-"), true
	}
	return lower, false
}
