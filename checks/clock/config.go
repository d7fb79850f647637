package clock

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform/text"
)

const (
	ntpPort = 123
	// maxTimeServers limits how many of the configured time servers are queried.
	maxTimeServers = 32
	// maxConfigFiles limits how many files of one time service's configuration are read.
	maxConfigFiles = 64
)

// A timeServer is a server in a time service's configuration. A pool counts as one server.
type timeServer struct {
	Name string `json:"name"`
	Port int    `json:"port"`
}

// String returns the server's name, followed by its port if that is not 123.
func (s timeServer) String() string {
	if s.Port == ntpPort {
		return s.Name
	}
	return net.JoinHostPort(s.Name, strconv.Itoa(s.Port))
}

// parseServers parses names such as "ntp.example.com" and "ntp.example.com:1123".
func parseServers(names []string) ([]timeServer, error) {
	var servers []timeServer
	for _, name := range names {
		host, portText, err := net.SplitHostPort(name)
		if err != nil {
			host, portText = name, strconv.Itoa(ntpPort)
		}

		port, err := strconv.ParseUint(portText, 10, 16)
		if err != nil || port == 0 || host == "" || strings.ContainsAny(host, " \t/[]") {
			return nil, fmt.Errorf("%q is not a name or an address with an optional port", name)
		}
		servers = append(servers, timeServer{Name: host, Port: int(port)})
	}
	return servers, nil
}

// timeServiceConfig holds the time sources that a time service is configured with, and any problems in its files.
type timeServiceConfig struct {
	// MaskedUnit is the service's unit, if it is installed but masked.
	MaskedUnit string `json:"masked_unit,omitempty"`
	// Service is the time service that reads this configuration. It is empty if no service is known to be in use.
	Service string `json:"service,omitempty"`
	// File is the first file that names a time source. It is empty if no file does.
	File    string       `json:"file,omitempty"`
	Servers []timeServer `json:"servers,omitempty"`
	// HasBuiltInServers is set if nobody has configured a server, so that Servers are those compiled into systemd.
	HasBuiltInServers bool `json:"has_built_in_servers,omitempty"`
	// Refclocks are the reference clocks attached to the machine, such as "PHC /dev/ptp0".
	Refclocks []string `json:"refclocks,omitempty"`
	// MaxDistance is the largest root distance (a time server's own maximum error) that the time service accepts.
	// Zero means the service's default.
	MaxDistance time.Duration `json:"max_distance,omitempty"`

	// MissingDevices are the device files of reference clocks that do not exist.
	MissingDevices []string `json:"missing,omitempty"`
	// NoDevices is set if /dev has no devices at all, as in a system image that is not running.
	NoDevices bool `json:"no_devices,omitempty"`
	// IgnoredLines lists, as "file:line", the server settings that systemd-timesyncd ignores because they are outside
	// the [Time] section.
	IgnoredLines []string `json:"ignored,omitempty"`
	// SyntaxError is set if the service rejects its configuration.
	// It holds the service's own error message, or else the location of the invalid line.
	SyntaxError string `json:"refused,omitempty"`
	// SuspectLine is the location of a line that chronyd might reject. It is cleared if chronyd accepts the file.
	SuspectLine string `json:"doubted,omitempty"`
	// FlawedFile is the first file that the service misreads because of an invisible or look-alike character.
	FlawedFile string `json:"flawed,omitempty"`
	// Flaw describes the invisible or look-alike character that makes the time service misread a configuration file.
	Flaw text.EncodingProblem `json:"flaw,omitzero"`
	// ReadErr is set if a configuration file was too large to read.
	ReadErr checks.ProbeError `json:"unread,omitzero"`

	// Denied is set if the current user lacks permission to read part of the configuration.
	Denied bool `json:"denied,omitempty"`
}

// readFile returns the content of a configuration file, or "" if it cannot be read, and records any problem in c. The
// function passed as the last argument must reduce a file's content to the part that the time service acts on. It is
// used to test whether an invisible character changes the file's meaning.
func (c *timeServiceConfig) readFile(host checks.Host, file string, significant func(string) any) string {
	content, err := host.ReadFile(file)
	c.Denied = c.Denied || errors.Is(err, fs.ErrPermission)
	if errors.As(err, new(text.TooLargeError)) {
		c.ReadErr = checks.ClassifyError(err)
	}

	c.recordEncodingProblem(file, content, significant)
	return content
}

// glob returns the files that match a pattern. An invalid pattern matches nothing.
func (c *timeServiceConfig) glob(host checks.Host, pattern string) []string {
	files, err := host.Glob(pattern)
	c.Denied = c.Denied || errors.Is(err, fs.ErrPermission)
	return files
}

func (c *timeServiceConfig) addServer(file, name string, port int) {
	server := timeServer{Name: name, Port: port}
	if name != "" && len(c.Servers) < maxTimeServers && !slices.Contains(c.Servers, server) {
		c.Servers = append(c.Servers, server)
		c.File = cmp.Or(c.File, "/"+file)
	}
}

func (c *timeServiceConfig) addRefclock(file, name string) {
	if len(c.Refclocks) < maxTimeServers {
		c.Refclocks = append(c.Refclocks, name)
	}
	c.File = cmp.Or(c.File, "/"+file)
}

// hasSourceOrProblem reports whether the files name a time source or contain something that must be reported.
func (c *timeServiceConfig) hasSourceOrProblem() bool {
	return c.File != "" || c.SyntaxError != "" || c.SuspectLine != "" || len(c.IgnoredLines) > 0 ||
		c.FlawedFile != "" || c.ReadErr.Code != ""
}

// A timeService is a daemon that sets the clock from NTP servers.
type timeService struct {
	name string
	// units are the systemd units that start the service on the various distributions.
	units      []string
	readConfig func(checks.Host) timeServiceConfig
}

// timeServicesByPrecedence lists the time services, starting with the one that wins if several are installed.
// systemd-timesyncd is last because chrony and ntpd displace it, although its configuration file stays on disk.
var timeServicesByPrecedence = []timeService{
	{"chronyd", []string{"chrony.service", "chronyd.service"}, readChronyConfig},
	{"ntpd", []string{"ntp.service", "ntpd.service", "ntpsec.service", "openntpd.service"}, readNTPDConfig},
	{"systemd-timesyncd", []string{"systemd-timesyncd.service"}, readTimesyncdConfig},
}

// readActiveConfig returns the configuration of the time service that is in use.
// Among several candidates it takes the first one that names a time source or has a problem.
func readActiveConfig(host checks.Host, running []string) timeServiceConfig {
	var fallback timeServiceConfig
	for _, service := range candidateTimeServices(host, running) {
		config := service.readConfig(host)
		config.Service = service.name
		if i := slices.IndexFunc(service.units, func(unit string) bool { return isUnitInstalledButMasked(host, unit) }); i >= 0 {
			config.MaskedUnit = service.units[i]
		}
		if config.hasSourceOrProblem() {
			return config
		}
		if fallback.Service == "" {
			fallback = config
		}
	}
	return fallback
}

// candidateTimeServices returns the time services that may be in use. It returns the running services if there are any,
// or else the services that systemd starts at boot, or else the installed ones, masked ones last. That keeps the leftover
// configuration of a removed service from being read. Without systemd's units, all supported services are candidates.
func candidateTimeServices(host checks.Host, running []string) []timeService {
	// The PTP service phc2sys does not count as a running time service here, because it reads no NTP configuration
	// file.
	if slices.ContainsFunc(running, func(name string) bool { return name != phc2sysService }) {
		return xslices.Filter(timeServicesByPrecedence, func(service timeService) bool {
			return slices.Contains(running, service.name)
		})
	}

	servicesWithUnit := func(test func(checks.Host, string) bool) []timeService {
		return xslices.Filter(timeServicesByPrecedence, func(service timeService) bool {
			return slices.ContainsFunc(service.units, func(unit string) bool { return test(host, unit) })
		})
	}

	links := listWantedUnits(host)
	isEnabled := func(host checks.Host, unit string) bool { return isUnitEnabled(host, links, unit) }
	if enabled := servicesWithUnit(isEnabled); len(enabled) > 0 {
		return enabled
	}
	if installed := servicesWithUnit(isUnitInstalled); len(installed) > 0 {
		return installed
	}
	if isUnitInstalled(host, "systemd-journald.service") {
		return servicesWithUnit(isUnitInstalledButMasked)
	}
	return timeServicesByPrecedence
}

// These are the directories of systemd's units. Errors in reading them are ignored, because every user may read them.
var (
	packagedUnitDirs = []string{"usr/lib/systemd/system", "lib/systemd/system"}
	unitDirs         = append([]string{"etc/systemd/system"}, packagedUnitDirs...)
)

// isUnitInstalled reports whether the unit has a file, and is not masked.
func isUnitInstalled(host checks.Host, unit string) bool {
	return !isUnitMasked(host, unit) && slices.ContainsFunc(unitDirs, func(dir string) bool { return leadsToFile(host, dir+"/"+unit) })
}

// isUnitInstalledButMasked reports whether a package has the unit, and it is masked. Debian also masks the units of a
// removed package, but their files are gone.
func isUnitInstalledButMasked(host checks.Host, unit string) bool {
	return isUnitMasked(host, unit) && slices.ContainsFunc(packagedUnitDirs, func(dir string) bool { return leadsToFile(host, dir+"/"+unit) })
}

func isUnitMasked(host checks.Host, unit string) bool {
	target, err := fs.ReadLink(host.Files, "etc/systemd/system/"+unit)
	return err == nil && path.Base(target) == "null"
}

func leadsToFile(host checks.Host, name string) bool {
	_, err := fs.Stat(host.Files, name)
	return err == nil
}

// isUnitEnabled reports whether systemd starts the unit at boot. Such a unit has a link in a .wants directory and is not
// masked; see systemd.unit(5). The link alone is not enough, because it stays behind when a package is removed.
func isUnitEnabled(host checks.Host, links []string, unit string) bool {
	return !isUnitMasked(host, unit) && slices.ContainsFunc(links, func(link string) bool {
		return path.Base(link) == unit && (leadsToFile(host, link) || isUnitInstalled(host, unit))
	})
}

// listWantedUnits returns the paths of the links in all .wants directories.
func listWantedUnits(host checks.Host) []string {
	var links []string
	for _, dir := range unitDirs {
		inDir, _ := host.Glob(dir + "/*.wants/*")
		links = append(links, inDir...)
	}
	return links
}

// readNTPDConfig reads the configuration of ntpd and NTPsec, as described in ntp.conf(5), and that of OpenNTPD.
func readNTPDConfig(host checks.Host) timeServiceConfig {
	var config timeServiceConfig
	for _, file := range []string{"etc/ntp.conf", "etc/ntpsec/ntp.conf", "etc/openntpd/ntpd.conf"} {
		for line := range strings.Lines(config.readFile(host, file, significantNTPLines)) {
			config.parseNTPDLine(file, line)
		}
	}
	return config
}

func (c *timeServiceConfig) parseNTPDLine(file, line string) {
	line, _, _ = strings.Cut(line, "#")
	fields := slices.DeleteFunc(text.Fields(line), func(field string) bool { return field == "-4" || field == "-6" })
	if len(fields) < 2 {
		return
	}
	directive, name := fields[0], fields[1]

	switch directive {
	case "server", "servers", "pool", "peer":
		// The address 127.127.TYPE.UNIT denotes a reference clock. Type 1 is the machine's own undisciplined clock.
		typeAndUnit, isRefclock := strings.CutPrefix(name, "127.127.")
		if !isRefclock {
			c.addServer(file, name, ntpPort)
		} else if !strings.HasPrefix(typeAndUnit, "1.") {
			c.addRefclock(file, name)
		}
	case "refclock":
		c.addRefclock(file, name)
	}
}

// sortDropInFiles returns up to maxConfigFiles drop-in files, sorted by base name.
// If several files have the same base name, only the first one counts.
func sortDropInFiles(files []string) []string {
	byName := map[string]string{}
	for _, file := range files {
		if name := path.Base(file); byName[name] == "" {
			byName[name] = file
		}
	}

	names := slices.Sorted(maps.Keys(byName))
	return xslices.Map(names[:min(maxConfigFiles, len(names))], func(name string) string { return byName[name] })
}
