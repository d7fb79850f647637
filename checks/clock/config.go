package clock

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/platform/text"
)

const (
	ntpPort = 123
	// maxServers bounds how many servers of a configuration are asked.
	maxServers = 32
	// maxIncludes bounds how many files of a configuration are read.
	maxIncludes = 64
)

// A server is a time server as configured; a pool is one server here.
type server struct {
	Name string `json:"name"`
	Port int    `json:"port"`
}

// String leaves out the default port.
func (s server) String() string {
	if s.Port == ntpPort {
		return s.Name
	}
	return net.JoinHostPort(s.Name, strconv.Itoa(s.Port))
}

// parseServers reads names such as "ntp.example.com" and "ntp.example.com:1123".
func parseServers(names []string) ([]server, error) {
	var out []server
	for _, name := range names {
		host, port, err := net.SplitHostPort(name)
		if err != nil {
			host, port = name, strconv.Itoa(ntpPort)
		}
		n, err := strconv.ParseUint(port, 10, 16)
		if err != nil || n == 0 || host == "" || strings.ContainsAny(host, " \t/[]") {
			return nil, fmt.Errorf("%q: want a name or an address, optionally with a port", name)
		}
		out = append(out, server{host, int(n)})
	}
	return out, nil
}

// A configuration is where a time service takes the time from.
type configuration struct {
	Service   string   `json:"service,omitempty"` // whose it is; empty: of none that is known to be used
	File      string   `json:"file,omitempty"`    // the first that named a source; empty: none does
	Servers   []server `json:"servers,omitempty"`
	Refclocks []string `json:"refclocks,omitempty"` // clocks on the machine itself: "PHC /dev/ptp0"
	// MaxDistance is the largest root distance of a server that is selected; 0: the default.
	MaxDistance time.Duration `json:"max_distance,omitempty"`
	// Missing are devices of reference clocks that are not there; NoDevices: no device
	// is, as in an image that does not run.
	Missing   []string `json:"missing,omitempty"`
	NoDevices bool     `json:"no_devices,omitempty"`
	Ignored   []string `json:"ignored,omitempty"` // lines with servers outside of their section: "/etc/x:3"
	// Refused is why the service does not take its configuration: its own word, or the
	// line that it cannot read.
	Refused string `json:"refused,omitempty"`
	// Doubted is a line that chronyd may refuse, where it was not asked.
	Doubted string `json:"doubted,omitempty"`
	// Flawed is the file that has the Flaw.
	Flawed string            `json:"flawed,omitempty"`
	Flaw   text.Flaw         `json:"flaw,omitzero"`
	Unread checks.ProbeError `json:"unread,omitzero"` // why a file was not read

	Denied bool `json:"denied,omitempty"` // this user may not read all of it
}

// read is the text of a file; "" where there is none. words is what its service reads of it.
func (c *configuration) read(host checks.Host, file string, words func(string) any) string {
	content, err := host.ReadFile(file)
	c.Denied = c.Denied || errors.Is(err, fs.ErrPermission)
	if errors.As(err, new(text.TooLarge)) {
		c.Unread = checks.ClassifyError(err)
	}
	c.look(file, content, words)
	return content
}

// glob lists the files that match a pattern; a bad one matches nothing.
func (c *configuration) glob(host checks.Host, pattern string) []string {
	found, err := host.Glob(pattern)
	c.Denied = c.Denied || errors.Is(err, fs.ErrPermission)
	return found
}

func (c *configuration) add(file, name string, port int) {
	s := server{name, port}
	if name != "" && len(c.Servers) < maxServers && !slices.Contains(c.Servers, s) {
		c.Servers = append(c.Servers, s)
		c.File = cmp.Or(c.File, "/"+file)
	}
}

func (c *configuration) clock(file, name string) {
	if len(c.Refclocks) < maxServers {
		c.Refclocks = append(c.Refclocks, name)
	}
	c.File = cmp.Or(c.File, "/"+file)
}

// readers are the time services in the order in which one keeps the next from
// running: chrony and ntpd conflict with systemd-timesyncd, whose file stays.
var readers = []struct {
	service string
	units   []string // that start it
	read    func(checks.Host) configuration
}{
	{"chronyd", []string{"chrony.service", "chronyd.service"}, chrony},
	{"ntpd", []string{"ntp.service", "ntpd.service", "ntpsec.service", "openntpd.service"}, ntpd},
	{"systemd-timesyncd", []string{"systemd-timesyncd.service"}, timesyncd},
}

// configured reads the configuration of the service that runs; where none is seen to,
// of the one that systemd starts at boot; and where that is not known either, of the
// first that names a source. What a removed service left behind is nobody's.
func configured(host checks.Host, running []string) configuration {
	running = slices.DeleteFunc(slices.Clone(running), func(s string) bool { return s == phc2sys }) // reads none of them
	var first configuration
	for _, starts := range []func(i int) bool{
		func(i int) bool { return slices.Contains(running, readers[i].service) },
		func(i int) bool { return len(running) == 0 && slices.ContainsFunc(readers[i].units, enabled(host)) },
		func(int) bool { return len(running) == 0 },
	} {
		for i, r := range readers {
			if !starts(i) {
				continue
			}
			c := r.read(host)
			c.Service = r.service
			if c.File != "" || c.Refused != "" || len(c.Ignored) > 0 || c.Flawed != "" || c.Unread.Code != "" {
				return c
			}
			if first.Service == "" {
				first = c
			}
		}
		if first.Service != "" {
			return first
		}
	}
	return first
}

// enabled says whether a unit is started at boot: a link in a .wants directory of
// systemd.unit(5), and no mask.
func enabled(host checks.Host) func(unit string) bool {
	return func(unit string) bool {
		if to, err := fs.ReadLink(host.Files, "etc/systemd/system/"+unit); err == nil && path.Base(to) == "null" {
			return false
		}
		for _, dir := range []string{"etc/systemd/system", "usr/lib/systemd/system", "lib/systemd/system"} {
			if found, _ := host.Glob(dir + "/*.wants/" + unit); len(found) > 0 { // everybody may read them
				return true
			}
		}
		return false
	}
}

// ntpd reads ntp.conf(5) of ntpd and NTPsec, and OpenNTPD's.
func ntpd(host checks.Host) configuration {
	var c configuration
	for _, file := range []string{"etc/ntp.conf", "etc/ntpsec/ntp.conf", "etc/openntpd/ntpd.conf"} {
		for line := range strings.Lines(c.read(host, file, ntpWords)) {
			line, _, _ = strings.Cut(line, "#")
			words := slices.DeleteFunc(text.Fields(line), func(s string) bool { return s == "-4" || s == "-6" })
			if len(words) < 2 {
				continue
			}
			name := words[1]
			// 127.127.t.u is a clock on the machine; type 1 is its own, undisciplined one.
			clock, local := strings.CutPrefix(name, "127.127.")
			switch words[0] {
			case "server", "servers", "pool", "peer":
				if !local {
					c.add(file, name, ntpPort)
				} else if !strings.HasPrefix(clock, "1.") {
					c.clock(file, name)
				}
			case "refclock":
				c.clock(file, name)
			}
		}
	}
	return c
}

// timesyncd reads timesyncd.conf(5) and the servers that networkd learned from
// DHCP. FallbackNTP is for when neither names one; where it is not set, the
// packaged file shows the compiled-in list in a comment.
func timesyncd(host checks.Host) configuration {
	const link = "run/systemd/netif/state"
	keys := []string{"NTP", "FallbackNTP", "#FallbackNTP"}
	lists := make([]configuration, len(keys))
	var all configuration
	for _, file := range timesyncdFiles(host) {
		section := ""
		for number, line := range systemdLines(all.read(host, file, systemdWords)) {
			if strings.HasPrefix(line, "[") {
				section = line
				continue
			}
			key, value, _ := strings.Cut(line, "=")
			if key = text.Trim(key); key == "Servers" { // its earlier name, which systemd still takes
				key = "NTP"
			}
			i := slices.Index(keys, key)
			switch {
			case i < 0:
			case section == "[Time]" || strings.HasPrefix(key, "#"):
				lists[i].assign(file, value)
			case len(all.Ignored) < maxServers:
				all.Ignored = append(all.Ignored, fmt.Sprintf("/%s:%d", file, number))
			}
		}
	}
	for line := range strings.Lines(all.read(host, link, systemdWords)) {
		if list, ok := strings.CutPrefix(line, "NTP="); ok {
			lists[0].addAll(link, list)
		}
	}
	if first := slices.IndexFunc(lists, func(c configuration) bool { return c.File != "" }); first >= 0 {
		all.File, all.Servers = lists[first].File, lists[first].Servers
	}
	return all
}

// systemdLines are the lines of a file of systemd.syntax(7), each with the number of its
// first: those that end in a backslash go on, and comments between them are left out.
func systemdLines(content string) func(yield func(int, string) bool) {
	return func(yield func(int, string) bool) {
		begun, first := "", 0
		for i, line := range strings.Split(text.Newlines(text.CutMark(content)), "\n") {
			line = text.Trim(line)
			comment := strings.HasPrefix(line, "#") || strings.HasPrefix(line, ";")
			switch {
			case begun != "" && comment:
				continue
			case begun == "":
				first = i + 1
			}
			if goes, on := strings.CutSuffix(line, `\`); on && !comment {
				begun += goes + " "
				continue
			}
			if !yield(first, text.Trim(begun+line)) {
				return
			}
			begun = ""
		}
	}
}

// timesyncdFiles are the main file and the drop-ins in the order of their names; of
// files of the same name the first directory's counts (systemd-system.conf(5)).
func timesyncdFiles(host checks.Host) []string {
	dirs := []string{"etc/systemd", "run/systemd", "usr/local/lib/systemd", "usr/lib/systemd"}
	var main []string
	byName := map[string]string{}
	for _, dir := range dirs {
		if there, _ := host.Exists(dir + "/timesyncd.conf"); there && main == nil {
			main = []string{dir + "/timesyncd.conf"}
		}
		found, _ := host.Glob(dir + "/timesyncd.conf.d/*.conf") // everybody may read them
		for _, f := range found {
			if byName[path.Base(f)] == "" {
				byName[path.Base(f)] = f
			}
		}
	}
	return append(main, byBaseName(byName)...)
}

// byBaseName are files in the order of their names, no more than are read.
func byBaseName(files map[string]string) []string {
	var out []string
	for _, f := range files {
		out = append(out, f)
	}
	slices.SortStableFunc(out, func(a, b string) int { return strings.Compare(path.Base(a), path.Base(b)) })
	return out[:min(maxIncludes, len(out))]
}

// assign does as systemd does: lists add up, and an empty one clears them.
func (c *configuration) assign(file, list string) {
	if text.Trim(list) == "" {
		*c = configuration{}
	}
	c.addAll(file, list)
}

func (c *configuration) addAll(file, list string) {
	for _, name := range text.Fields(list) {
		c.add(file, name, ntpPort)
	}
}

// ask asks chronyd itself whether it takes its configuration, where it is
// installed and all of it can be read: chronyd -p, since chrony 4.0, prints it as read.
func (c *configuration) ask(ctx context.Context, host checks.Host) {
	if c.Service != "chronyd" || c.Denied {
		return
	}
	half, cancel := checks.WithTimeFraction(ctx, 0.5)
	defer cancel()
	_, err := host.Run(half, "chronyd", "-p", "-f", "/"+chronyFile(host))
	exit, failed := errors.AsType[*checks.ExitError](err)
	switch {
	case err == nil:
		c.Refused, c.Doubted = "", ""
	case failed:
		if _, words, fatal := strings.Cut(exit.Stderr, "Fatal error : "); fatal {
			c.Refused = checks.TruncateDetail(text.Trim(words))
		}
	}
}
