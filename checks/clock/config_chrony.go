package clock

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/platform/text"
)

// chronyFile is the main file: /etc/chrony/chrony.conf on Ubuntu, /etc/chrony.conf on
// RHEL; chronyd reads one of them.
func chronyFile(host checks.Host) string {
	const debian = "etc/chrony/chrony.conf"
	if there, err := host.Exists(debian); there || err != nil {
		return debian
	}
	return "etc/chrony.conf"
}

// chrony reads chrony.conf(5) as chronyd does, and whatever files it names.
func chrony(host checks.Host) configuration {
	r := chronyReader{host: host}
	r.include(chronyFile(host))
	for _, dirs := range r.sources {
		r.directories(dirs, ".sources")
	}
	r.devices()
	return r.configuration
}

type chronyReader struct {
	configuration
	host    checks.Host
	read    int        // files so far
	depth   int        // of includes
	sources [][]string // the directories of each sourcedir, which are read last
}

func (r *chronyReader) include(file string) {
	if r.depth > 10 { // MAX_INCLUDE_LEVEL of chronyd
		r.refuse(file, 1)
		return
	}
	if r.read++; r.read > maxIncludes {
		return
	}
	r.depth++
	defer func() { r.depth-- }()
	number := 0
	for line := range strings.Lines(r.configuration.read(r.host, file, ntpWords)) {
		number++
		f := text.Fields(line)
		if len(f) == 0 || strings.ContainsAny(f[0][:1], "#!;%") { // comments are whole lines
			continue
		}
		switch args, directive := f[1:], strings.ToLower(f[0]); {
		case directive == "server", directive == "pool", directive == "peer":
			r.source(file, number, args)
		case path.Ext(file) == ".sources": // which hold nothing else
		case directive == "refclock":
			if len(args) < 2 {
				r.refuse(file, number)
				continue
			}
			r.clock(file, strings.Join(args[:2], " "))
		case directive == "maxdistance" && len(args) == 1:
			seconds, _ := strconv.ParseFloat(args[0], 64) // no number, no distance
			r.MaxDistance = time.Duration(seconds * float64(time.Second))
		case directive == "include":
			if len(args) != 1 {
				r.refuse(file, number)
				continue
			}
			r.matching(args[0])
		case directive == "confdir":
			r.directories(args, ".conf")
		case directive == "sourcedir":
			r.sources = append(r.sources, args)
		default:
			r.other(file, number, directive, args)
		}
	}
}

// refuse notes the first line that ends chronyd. One of a .sources file does not: it is
// only left out.
func (r *chronyReader) refuse(file string, number int) {
	if r.Refused == "" && path.Ext(file) != ".sources" {
		r.Refused = fmt.Sprintf("line %d of /%s", number, file)
	}
}

// source reads what follows server, pool or peer.
func (r *chronyReader) source(file string, number int, args []string) {
	if len(args) == 0 {
		r.refuse(file, number)
		return
	}
	port := ntpPort
	for i := 1; i < len(args); i++ {
		option := strings.ToLower(args[i])
		if slices.Contains(chronyFlags, option) {
			continue
		}
		if i++; i >= len(args) || !slices.Contains(chronyValues, option) || !isNumber(args[i], option) {
			r.refuse(file, number)
			return
		}
		if n, err := strconv.ParseUint(args[i], 10, 16); option == "port" && err == nil && n > 0 {
			port = int(n)
		}
	}
	r.add(file, args[0], port)
}

// isNumber says whether the value of an option is one, as all but two take.
func isNumber(value, option string) bool {
	if option == "extfield" || option == "asymmetry" {
		return true
	}
	_, err := strconv.ParseFloat(value, 64)
	return err == nil
}

// The options of a source up to chrony 4.7 (CPS_ParseNTPSourceAdd of cmdparse.c): those
// that stand alone, and those that a value follows.
var (
	chronyFlags = text.Fields("auto_offline burst copy iburst offline noselect prefer require trust nts xleave ipv4 ipv6")

	chronyValues = text.Fields("asymmetry certset extfield filter key maxdelay maxdelaydevratio maxdelayquant " +
		"maxdelayratio maxpoll maxsamples maxsources maxunreach mindelay minpoll minsamples minstratum ntsport offset port polltarget presend version")
)

// matching reads the files that match a pattern. A directory that is not there ends
// chronyd, a pattern that matches nothing does not.
func (r *chronyReader) matching(pattern string) {
	for _, f := range r.glob(r.host, pattern) {
		r.include(f)
	}
}

// directories reads the files with an extension in the order of their names; of files of
// the same name the first directory's counts.
func (r *chronyReader) directories(dirs []string, extension string) {
	byName := map[string]string{}
	for _, dir := range dirs {
		for _, f := range r.glob(r.host, dir+"/*"+extension) {
			if byName[path.Base(f)] == "" {
				byName[path.Base(f)] = f
			}
		}
	}
	for _, f := range byBaseName(byName) {
		r.include(f)
	}
}

// devices notes which devices of reference clocks are not there. SHM has none, and
// chronyd makes the socket of SOCK itself.
func (r *chronyReader) devices() {
	for _, c := range r.Refclocks {
		driver, device, _ := strings.Cut(c, " ")
		device, _, _ = strings.Cut(device, ":") // options follow
		if !slices.Contains([]string{"PHC", "PPS", "RTC"}, driver) || !strings.HasPrefix(device, "/dev/") {
			continue
		}
		if there, err := r.host.Exists(device); !there && err == nil {
			r.Missing = append(r.Missing, device)
		}
	}
	if running, _ := r.host.Exists("dev/null"); !running && len(r.Missing) > 0 {
		r.NoDevices = true
	}
}
