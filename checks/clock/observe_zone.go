package clock

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
)

// zoneData describes the time zone that a node's programs use.
type zoneData struct {
	// Zone is the name of the zone whose rules /etc/localtime holds.
	Zone string `json:"zone,omitempty"`
	// ZoneNames holds all names of that zone, such as Etc/UTC and UTC, so that a judge can compare it with any expected
	// zone. Releases before 0.9.0 did not record them, and took Zone from a link or from /etc/timezone without a test.
	ZoneNames []string `json:"zone_names,omitempty"`
	// HasUnknownZone is set in place of Zone if /etc/localtime is valid, but equals none of the zone files.
	HasUnknownZone bool `json:"has_unknown_zone,omitempty"`
	// BrokenZoneLink is the zone that /etc/localtime links to, if that zone's file is missing or holds something else.
	BrokenZoneLink string `json:"broken_zone_link,omitempty"`
	// NeedsZoneFiles is set if the package tzdata is not installed, or if its file for BrokenZoneLink is damaged.
	NeedsZoneFiles bool `json:"needs_zone_files,omitempty"`
}

// readTimeZone returns the zone that the C library gets from /etc/localtime.
//
// The file's content decides, because names can be stale. Debian's /etc/timezone does not follow a change of the file,
// and "cp ZONE /etc/localtime" keeps a link and overwrites the zone file behind it.
func readTimeZone(host checks.Host) (zoneData, error) {
	index, err := readZoneIndex(host)
	if err != nil {
		return zoneData{}, err
	}

	// The error is ignored because /etc/localtime need not be a link.
	target, _ := fs.ReadLink(host.Files, "etc/localtime")
	_, linked, _ := strings.Cut(path.Clean(target), "zoneinfo/")
	linked = strings.TrimPrefix(linked, "posix/")

	zone, err := identifyLocalZone(host, index, linked)
	if err != nil {
		return zoneData{}, err
	}

	isLinkBroken := linked != "" && zone != linked
	data := zoneData{
		Zone:           zone,
		HasUnknownZone: zone == "",
		NeedsZoneFiles: len(index) == 0 || isLinkBroken && index[linked] != nil,
	}
	if zone != "" {
		data.ZoneNames = index.namesOf(zone)
	}
	if isLinkBroken {
		data.BrokenZoneLink = linked
	}
	return data, nil
}

// identifyLocalZone returns the name of the zone whose rules /etc/localtime holds, or "" if no zone has those rules.
// It prefers the name in the link.
func identifyLocalZone(host checks.Host, index zoneIndex, linked string) (string, error) {
	content, err := host.ReadFile("etc/localtime")
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}

	rules, err := time.LoadLocationFromTZData("", []byte(content))
	if err != nil {
		// The C library uses UTC if the file is missing or invalid; see tzset(3).
		if canonicalTimeZone(linked) == "UTC" {
			return linked, nil
		}
		return "UTC", nil
	}

	// A link to a file outside the index, such as right/UTC, cannot be tested.
	if zone := index[linked]; linked != "" && (zone == nil || zone.hasOffsetOf(rules)) {
		return linked, nil
	}

	for _, name := range slices.Sorted(maps.Keys(index)) {
		if zone := index[name]; zone.name == name && zone.hasOffsetOf(rules) {
			if candidate, _ := host.ReadFile(zoneDir + name); candidate == content {
				return name, nil
			}
		}
	}
	return "", nil
}

const zoneDir = "/usr/share/zoneinfo/"

// A zoneIndex maps every name in the time zone database to its zone. The names of one zone share their entry.
type zoneIndex map[string]*zoneEntry

// A zoneEntry is one zone of the time zone database.
type zoneEntry struct {
	// name is the zone's main name.
	name string
	// offset is the difference between the zone's latest standard time and UTC.
	offset time.Duration
}

// readZoneIndex reads the source of the zone files, as "timedatectl list-timezones" does.
// The index is empty on a machine without the package tzdata.
func readZoneIndex(host checks.Host) (zoneIndex, error) {
	content, err := host.ReadFile(zoneDir + "tzdata.zi")
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	return parseZoneIndex(content), nil
}

// parseZoneIndex parses the input format of zic(8), in its compact form. A zone is a line "Z NAME OFFSET …", followed
// by a line "OFFSET …" for each later period. "L ZONE NAME" gives an earlier zone another name.
func parseZoneIndex(content string) zoneIndex {
	index := zoneIndex{}
	current := &zoneEntry{}
	for line := range strings.Lines(content) {
		fields := strings.Fields(line)
		switch {
		case len(fields) < 3, fields[0] == "R", strings.HasPrefix(line, "#"):
			// Daylight saving rules and comments name no zone.
		case fields[0] == "Z":
			current = &zoneEntry{name: fields[1], offset: parseZoneOffset(fields[2])}
			index[current.name] = current
		case fields[0] == "L":
			if zone := index[fields[1]]; zone != nil {
				index[fields[2]] = zone
			}
		default:
			current.offset = parseZoneOffset(fields[0])
		}
	}
	return index
}

// parseZoneOffset parses an offset such as "9" or "-3:30". It drops the seconds, which no zone has had since 1972.
func parseZoneOffset(text string) time.Duration {
	parts := append(strings.Split(text, ":"), "0")
	offset, _ := time.ParseDuration(fmt.Sprintf("%sh%sm", parts[0], parts[1]))
	return offset
}

// hasOffsetOf reports whether the rules of a zone file end in the zone's standard time. A file that was overwritten
// with another zone usually fails this test. Standard time applies in January or in July, depending on the hemisphere.
func (z *zoneEntry) hasOffsetOf(rules *time.Location) bool {
	const yearAfterAllChanges = 2200

	return slices.ContainsFunc([]time.Month{time.January, time.July}, func(month time.Month) bool {
		_, seconds := time.Date(yearAfterAllChanges, month, 15, 0, 0, 0, 0, rules).Zone()
		return time.Duration(seconds)*time.Second == z.offset
	})
}

// namesOf returns the sorted names of a zone. A zone that the index lacks has only the given name.
func (index zoneIndex) namesOf(name string) []string {
	if index[name] == nil {
		return []string{name}
	}
	return xslices.Filter(slices.Sorted(maps.Keys(index)), func(other string) bool { return index[other] == index[name] })
}
