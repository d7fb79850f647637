package clock

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

var timezoneSetting = &checks.Setting[string]{
	Key:  "timezone",
	Flag: "timezone",
	Doc: "Expect the time zone `ZONE`, such as Europe/Rome or UTC. A node in another zone fails. By default, the " +
		"nodes are only compared with each other.",
	Unit:    "a name",
	Sample:  "Europe/Rome",
	Sources: []platform.Source{platform.SourcePolicy},
	Check: func(name string) error {
		if name == "" {
			return nil
		}

		// The error is ignored, because the form of a name can be validated without an index.
		index, _ := readZoneIndex(checks.Host{Files: os.DirFS("/")})
		return index.validateName(name)
	},
}

// zoneNamePattern matches the names that a machine without zone files accepts: AREA/PLACE, or one word such as UTC.
var zoneNamePattern = lazyregexp.New(`^[A-Z][A-Za-z0-9-]*(/[A-Z][\w+-]*){0,2}$`)

// validateName returns an error unless the name is that of a time zone. An empty index accepts every well-formed name,
// because a CI runner may lack the zone files that its nodes have.
func (index zoneIndex) validateName(name string) error {
	if index[name] != nil || len(index) == 0 && zoneNamePattern.MatchString(name) {
		return nil
	}

	const help = `expected a name such as Europe/Rome or UTC, from "timedatectl list-timezones"`
	if nearest := index.nearestName(name); nearest != "" {
		return fmt.Errorf("%q is not a time zone (did you mean %s?); %s", name, nearest, help)
	}
	return fmt.Errorf("%q is not a time zone; %s", name, help)
}

// nearestName returns the zone that a wrong name most likely stands for, or "" if none is near. That is a zone with the
// same place, or else one with a similar place in the same area. Whole names are too much alike for a comparison, which
// would turn Europe/Milano into Europe/Tirane.
func (index zoneIndex) nearestName(name string) string {
	if strings.Contains(name, "+") || strings.Contains(strings.ToUpper(name), "GMT-") {
		return "" // The zones that are named by an offset have the opposite sign: Etc/GMT+1 is one hour behind UTC.
	}

	names := slices.Sorted(maps.Keys(index))
	withSame := func(part func(string) string) []string {
		return xslices.Filter(names, func(known string) bool { return strings.EqualFold(part(known), part(name)) })
	}

	if samePlace := withSame(path.Base); len(samePlace) > 0 {
		return cmp.Or(platform.NearestWord(name, samePlace), samePlace[0])
	}

	sameArea := withSame(path.Dir)
	if place := platform.NearestWord(path.Base(name), xslices.Map(sameArea, path.Base)); place != "" {
		return path.Join(path.Dir(sameArea[0]), place)
	}
	return ""
}
