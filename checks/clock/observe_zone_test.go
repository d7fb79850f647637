package clock

import (
	"encoding/binary"
	"io/fs"
	"os"
	"slices"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

const fakeZoneIndex = `# version 2025b
R E 1981 ma - Mar lastSu 1u 1 S
Z Africa/Malabo 1 - WAT
Z Asia/Tokyo 9:18:59 - LMT 1887 D 31 15u
9 JP J%sT
Z Etc/GMT+1 -1 - %z
Z Etc/GMT-1 1 - %z
Z Etc/UTC 0 - UTC
Z Europe/Berlin 1 E CE%sT
Z Europe/Rome 0:49:56 - LMT 1866 D 12
1 E CE%sT
Z Europe/Tirane 1 E CE%sT
L Asia/Tokyo Japan
L Etc/UTC UTC
L Europe/Rome Europe/Vatican
`

// fakeZoneFile returns a tzfile(5) with one abbreviation and one offset.
func fakeZoneFile(abbreviation string, hours uint32) *fstest.MapFile {
	counts := []uint32{0, 0, 0, 0, 1, uint32(len(abbreviation) + 1)}
	data, _ := binary.Append(append([]byte("TZif"), make([]byte, 16)...), binary.BigEndian, append(counts, hours*3600))
	return &fstest.MapFile{Data: slices.Concat(data, []byte{0, 0}, []byte(abbreviation), []byte{0})}
}

func fakeZoneFiles() fstest.MapFS {
	return fstest.MapFS{
		"usr/share/zoneinfo/tzdata.zi":     {Data: []byte(fakeZoneIndex)},
		"usr/share/zoneinfo/Asia/Tokyo":    fakeZoneFile("JST", 9),
		"usr/share/zoneinfo/Etc/UTC":       fakeZoneFile("UTC", 0),
		"usr/share/zoneinfo/Europe/Berlin": fakeZoneFile("BER", 1),
		"usr/share/zoneinfo/Europe/Rome":   fakeZoneFile("ROM", 1),
		"usr/share/zoneinfo/Japan":         {Data: []byte("Asia/Tokyo"), Mode: fs.ModeSymlink},
	}
}

func TestReadTimeZone(t *testing.T) {
	link := func(zone string) *fstest.MapFile {
		return &fstest.MapFile{Data: []byte("../usr/share/zoneinfo/" + zone), Mode: fs.ModeSymlink}
	}
	tokyo := []string{"Asia/Tokyo", "Japan"}
	utc := []string{"Etc/UTC", "UTC"}

	tests := map[string]struct {
		localtime   *fstest.MapFile
		utcFile     *fstest.MapFile
		lacksTZData bool
		want        zoneData
	}{
		"a link":            {localtime: link("Japan"), want: zoneData{Zone: "Japan", ZoneNames: tokyo}},
		"a copy":            {localtime: fakeZoneFile("JST", 9), want: zoneData{Zone: "Asia/Tokyo", ZoneNames: tokyo}},
		"a copy of no zone": {localtime: fakeZoneFile("OLD", 1), want: zoneData{HasUnknownZone: true}},
		"no file":           {want: zoneData{Zone: "UTC", ZoneNames: utc}},
		"an empty file":     {localtime: &fstest.MapFile{}, want: zoneData{Zone: "UTC", ZoneNames: utc}},
		"a copy of one of two zones with the same offset": {
			localtime: fakeZoneFile("ROM", 1),
			want:      zoneData{Zone: "Europe/Rome", ZoneNames: []string{"Europe/Rome", "Europe/Vatican"}},
		},
		"a link to a zone that does not exist": {
			localtime: link("Europe/Milano"),
			want:      zoneData{Zone: "UTC", ZoneNames: utc, BrokenZoneLink: "Europe/Milano"},
		},
		"a copy through the link": {
			localtime: link("Etc/UTC"),
			utcFile:   fakeZoneFile("JST", 9),
			want:      zoneData{Zone: "Asia/Tokyo", ZoneNames: tokyo, BrokenZoneLink: "Etc/UTC", NeedsZoneFiles: true},
		},
		"a new link after such a copy": {
			localtime: link("Asia/Tokyo"),
			utcFile:   fakeZoneFile("JST", 9),
			want:      zoneData{Zone: "Asia/Tokyo", ZoneNames: tokyo},
		},
		"a link to UTC without tzdata": {
			localtime:   link("Etc/UTC"),
			lacksTZData: true,
			want:        zoneData{Zone: "Etc/UTC", ZoneNames: []string{"Etc/UTC"}, NeedsZoneFiles: true},
		},
		"a link to another zone without tzdata": {
			localtime:   link("Europe/Rome"),
			lacksTZData: true,
			want:        zoneData{Zone: "UTC", ZoneNames: []string{"UTC"}, BrokenZoneLink: "Europe/Rome", NeedsZoneFiles: true},
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			files := fakeZoneFiles()
			if test.lacksTZData {
				clear(files)
			}
			files["etc/timezone"] = &fstest.MapFile{Data: []byte("Europe/Berlin\n")}
			if test.localtime != nil {
				files["etc/localtime"] = test.localtime
			}
			if test.utcFile != nil {
				files["usr/share/zoneinfo/Etc/UTC"] = test.utcFile
			}

			data, err := readTimeZone(checks.Host{Files: files})
			require.NoError(t, err)
			require.Equal(t, test.want, data)
		})
	}
}

// No intact zone file of this machine is taken for an overwritten one. A machine without tzdata has none to test.
func TestInstalledZonesHaveTheirOffsets(t *testing.T) {
	host := checks.Host{Files: os.DirFS("/")}
	index, err := readZoneIndex(host)
	require.NoError(t, err)

	for name, zone := range index {
		// Ubuntu has the files of obsolete names in another package.
		if content, err := host.ReadFile(zoneDir + name); err == nil {
			rules, err := time.LoadLocationFromTZData(name, []byte(content))
			require.NoError(t, err, name)
			assert.True(t, zone.hasOffsetOf(rules), name)
		}
	}
}

func TestValidateZoneName(t *testing.T) {
	index := parseZoneIndex(fakeZoneIndex)
	for _, name := range []string{"UTC", "Japan", "Europe/Rome"} {
		assert.NoError(t, index.validateName(name))
	}

	for name, want := range map[string]string{
		"rome":          "(did you mean Europe/Rome?)",
		"Europe/Roma":   "(did you mean Europe/Rome?)",
		"etc/utc":       "(did you mean Etc/UTC?)",
		"Europe/Milano": "is not a time zone; expected a name such as",
		"GMT+1":         "is not a time zone; expected a name such as",
		"gmt-1":         "is not a time zone; expected a name such as",
		"CET+1":         "timedatectl list-timezones",
		"../x":          "timedatectl list-timezones",
	} {
		assert.ErrorContains(t, index.validateName(name), want)
	}
}

func TestValidateZoneNameWithoutZoneFiles(t *testing.T) {
	var index zoneIndex
	for _, name := range []string{"UTC", "Japan", "EST5EDT", "Etc/GMT+1", "America/Argentina/Buenos_Aires", "America/Port-au-Prince"} {
		assert.NoError(t, index.validateName(name))
	}
	for _, name := range []string{"rome", "CET+1", "../x", "/etc/localtime", "Europe/", "Europe/Rome; id"} {
		assert.ErrorContains(t, index.validateName(name), "expected a name such as Europe/Rome")
	}
}

func TestTimezoneSetting(t *testing.T) {
	for value, isValid := range map[string]bool{`""`: true, `"Europe/Rome"`: true, `"rome"`: false} {
		_, err := timezoneSetting.Decode(checkstest.StrictDecoder([]byte(value)))
		assert.Equal(t, isValid, err == nil, value)
	}
}

func FuzzParseZoneIndex(f *testing.F) {
	f.Add(fakeZoneIndex)
	f.Fuzz(func(t *testing.T, content string) {
		index := parseZoneIndex(content)
		for name := range index {
			require.Contains(t, index.namesOf(name), name)
		}
	})
}
