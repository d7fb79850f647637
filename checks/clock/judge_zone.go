package clock

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
)

// judgeTimeZone judges the zone that the node's programs use, against the expected zone if there is one.
func judgeTimeZone(node nodeClock) checks.Finding {
	zone, expected := node.timeZone(), node.expectedZone
	link := node.machine.BrokenZoneLink

	var reason checks.Text
	if link != "" {
		reason = checks.Textf(", because /etc/localtime links to %s, whose file is missing or wrong", link)
	}

	var finding checks.Finding
	switch {
	case node.machine.HasUnknownZone:
		return timezoneCheck.CouldNotCheck(node.basis, node.name, "/etc/localtime equals none of the installed time zone files").
			WithRemedy(node.setZoneRemedy())
	case zone == "":
		return timezoneCheck.CouldNotCheck(node.basis, node.name, "%s", node.machine.ReadErrors["zone"])
	case expected != "" && !node.canCompareZoneWith(expected):
		return timezoneCheck.CouldNotCheck(node.basis, node.name,
			"an older version of carbonio-check recorded only the name %s, and not the zone's rules", zone).
			Want("%s", expected).
			WithRemedy(checks.Fixf("Check the node again with this version of carbonio-check."))
	case expected != "" && !node.usesZone(expected):
		finding = timezoneCheck.Fail(node.basis, node.name, "the time zone is %s instead of %s%s", zone, expected, reason).
			Got("%s", zone).
			Want("%s", expected).
			WithRemedy(node.setZoneRemedy())
		finding = headline.Mark(finding, "the time zone is wrong", "the time zone is correct again")
	case link != "":
		finding = timezoneCheck.Warn(node.basis, node.name, "programs use the time zone %s%s", zone, reason).
			WithRemedy(node.setZoneRemedy())
		finding = headline.Mark(finding, "the time zone file is broken", "the time zone file is valid again")
	case expected != "" && zone != expected:
		finding = timezoneCheck.Pass(node.basis, node.name, "the time zone is %s, which is the same as %s", zone, expected)
	default:
		finding = timezoneCheck.Pass(node.basis, node.name, "the time zone is %s", zone)
	}
	return summary.With(finding, zone)
}

// timeZone returns the name of the node's time zone, or "" if it is unknown.
// timedatectl only repeats the name in the link, so it counts only if an older release has not tested the zone's file.
func (n nodeClock) timeZone() string {
	_, isUnread := n.machine.ReadErrors["zone"]
	if isUnread || n.machine.HasUnknownZone || len(n.machine.ZoneNames) > 0 {
		return n.machine.Zone
	}
	return cmp.Or(n.machine.Timedatectl["Timezone"], n.machine.Zone)
}

// usesZone reports whether the name is one of those of the node's time zone.
func (n nodeClock) usesZone(name string) bool {
	return canonicalTimeZone(n.timeZone()) == canonicalTimeZone(name) || slices.Contains(n.machine.ZoneNames, name)
}

// canCompareZoneWith reports whether the node's data shows if it uses a zone. In the data of an older release, another
// name may belong to the same zone, and a name that timedatectl does not confirm may be stale.
func (n nodeClock) canCompareZoneWith(name string) bool {
	return len(n.machine.ZoneNames) > 0 || n.machine.Timedatectl["Timezone"] != "" && n.usesZone(name)
}

// canonicalTimeZone returns "UTC" for every alias of UTC, and any other zone name unchanged.
// A node without zone files uses UTC, and cannot list these names.
func canonicalTimeZone(zone string) string {
	if slices.Contains([]string{"UTC", "UCT", "Zulu", "Universal"}, strings.TrimPrefix(zone, "Etc/")) {
		return "UTC"
	}
	return zone
}

// compareTimeZones compares each node's time zone with the most common zone. It leaves out the nodes that have an
// expected zone or a broken link, because their own findings report a difference.
// It returns no finding if fewer than two of the other nodes have a known zone.
func compareTimeZones(nodes []nodeClock) []checks.Finding {
	nodes = xslices.Filter(nodes, func(node nodeClock) bool { return node.expectedZone == "" && node.machine.BrokenZoneLink == "" })

	nodesByZone := map[string][]string{}
	for _, node := range nodes {
		zone := canonicalTimeZone(node.timeZone())
		if i := slices.IndexFunc(node.machine.ZoneNames, func(name string) bool { return nodesByZone[name] != nil }); i >= 0 {
			zone = node.machine.ZoneNames[i]
		}
		nodesByZone[zone] = append(nodesByZone[zone], node.name)
	}

	unknown := nodesByZone[""]
	delete(nodesByZone, "")
	knownCount := len(nodes) - len(unknown)
	if knownCount < 2 {
		return nil
	}

	zones := slices.SortedStableFunc(maps.Keys(nodesByZone), func(a, b string) int {
		return cmp.Or(cmp.Compare(len(nodesByZone[b]), len(nodesByZone[a])), cmp.Compare(a, b))
	})
	common := zones[0]

	var differences []string
	for _, zone := range zones[1:] {
		differences = append(differences, fmt.Sprintf("%s on %s", zone, english.List(nodesByZone[zone])))
	}

	basis := combinedProvenance(nodes)
	finding := timezoneCheck.Pass(basis, allNodesTargetName, "%d nodes use the time zone %s", knownCount, common)
	switch {
	case len(differences) > 0:
		finding = timezoneCheck.Warn(basis, allNodesTargetName,
			"the time zone is %s, but the other nodes use %s", english.List(differences),
			common).
			Got("%s", multiline.Join(differences)).
			Want("%s", common).
			WithRemedy(alignTimeZonesRemedy(nodes, common))
	case len(unknown) > 0:
		finding = timezoneCheck.Unknown(basis, allNodesTargetName,
			"%d nodes use the time zone %s, but the time zone of %s is unknown",
			knownCount, common, english.List(unknown))
	}
	return []checks.Finding{finding}
}

// setZoneRemedy returns a remedy that gives the node the expected time zone, or else any valid one.
func (n nodeClock) setZoneRemedy() checks.Remedy {
	var restoreFiles checks.Remedy
	if n.machine.NeedsZoneFiles {
		restoreFiles = checks.Fixf("Install the package tzdata, or restore its files.").RunHere("%s", shell.PerOS(
			shell.Commandf("apt-get install -y --reinstall tzdata"),
			shell.Commandf("dnf install -y tzdata && dnf reinstall -y tzdata")))
	}

	if n.expectedZone == "" {
		return restoreFiles.Then(checks.Fixf("Choose a time zone from this list, and set it with timedatectl set-timezone.").
			InspectHere("timedatectl list-timezones"))
	}

	action := setTimeZone{Zone: n.expectedZone}
	setZone := checks.Fixf("Set the time zone to %s.", n.expectedZone)
	if n.isInstalled {
		setZone = checks.Fixf("Set the time zone to %s. Scheduled jobs will then follow the new local time, and running "+
			"programs may keep the old zone until they restart.", n.expectedZone)
	}

	// A task needs a zone that is known to be wrong, the zone files, and a systemd that responds.
	if n.machine.HasUnknownZone || n.machine.NeedsZoneFiles || len(n.machine.Timedatectl) == 0 {
		return restoreFiles.Then(setZone.Do(action))
	}
	return setZone.Automate(action)
}

// alignTimeZonesRemedy returns a remedy that moves all nodes into the most common time zone.
// It is no task of the playbook, because a zone may be intended, and changing it moves every scheduled job.
func alignTimeZonesRemedy(nodes []nodeClock, common string) checks.Remedy {
	action := setTimeZone{Zone: common}

	remedy := checks.Fixf("If the nodes should use the same time zone, set it to %s, or choose another time zone for all nodes. "+
		"Scheduled jobs will then follow the new local time.", common)
	for _, node := range nodes {
		if !node.usesZone(common) && node.timeZone() != "" {
			remedy = remedy.DoOn(node.name, action)
		}
	}
	return remedy
}
