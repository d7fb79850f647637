package clock

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/platform/text"
)

// maxChronyIncludeDepth is the deepest nesting of includes that chronyd accepts (MAX_INCLUDE_LEVEL in its source).
const maxChronyIncludeDepth = 10

// chronyConfigPath returns the main file of chronyd: etc/chrony/chrony.conf on Ubuntu, and etc/chrony.conf on RHEL.
func chronyConfigPath(host checks.Host) string {
	const debianPath = "etc/chrony/chrony.conf"
	if exists, err := host.Exists(debianPath); exists || err != nil {
		return debianPath
	}
	return "etc/chrony.conf"
}

// readChronyConfig reads chrony.conf(5) and the files that it includes, in the same way as chronyd.
func readChronyConfig(host checks.Host) timeServiceConfig {
	parser := chronyParser{host: host}
	parser.parseFile(chronyConfigPath(host))
	for _, dirs := range parser.sourceDirs {
		parser.parseDirectories(dirs, ".sources")
	}

	parser.recordMissingDevices()
	return parser.timeServiceConfig
}

// A chronyParser collects a timeServiceConfig from chrony's files.
type chronyParser struct {
	timeServiceConfig
	host         checks.Host
	filesRead    int
	includeDepth int
	// sourceDirs holds the arguments of each sourcedir directive. Those directories are read after all other files.
	sourceDirs [][]string
}

func (p *chronyParser) parseFile(file string) {
	if p.includeDepth > maxChronyIncludeDepth {
		p.recordSyntaxError(file, 1)
		return
	}
	p.filesRead++
	if p.filesRead > maxConfigFiles {
		return
	}

	p.includeDepth++
	defer func() { p.includeDepth-- }()

	number := 0
	for line := range strings.Lines(p.readFile(p.host, file, significantNTPLines)) {
		number++

		// Trailing comments are not stripped, because a comment in chrony.conf always takes a whole line.
		fields := text.Fields(line)
		if len(fields) > 0 && !strings.ContainsAny(fields[0][:1], "#!;%") {
			p.parseDirective(file, number, strings.ToLower(fields[0]), fields[1:])
		}
	}
}

func (p *chronyParser) parseDirective(file string, line int, directive string, args []string) {
	switch {
	case directive == "server", directive == "pool", directive == "peer":
		p.parseTimeSource(file, line, args)

	case path.Ext(file) == ".sources":
		// Any other directive in a .sources file is skipped, because chronyd reads only server, pool and peer there.

	case directive == "refclock":
		if len(args) < 2 {
			p.recordSyntaxError(file, line)
			return
		}
		p.addRefclock(file, strings.Join(args[:2], " "))

	case directive == "maxdistance" && len(args) == 1:
		// An invalid number parses as 0, which stands for chrony's default maxdistance.
		seconds, _ := strconv.ParseFloat(args[0], 64)
		p.MaxDistance = time.Duration(seconds * float64(time.Second))

	case directive == "include":
		if len(args) != 1 {
			p.recordSyntaxError(file, line)
			return
		}
		p.parseIncludedFiles(args[0])

	case directive == "confdir":
		p.parseDirectories(args, ".conf")

	case directive == "sourcedir":
		p.sourceDirs = append(p.sourceDirs, args)

	default:
		p.validateOtherDirective(file, line, directive, args)
	}
}

// recordSyntaxError records the first line that makes chronyd exit.
// Errors in a .sources file are not recorded, because chronyd merely skips such lines.
func (p *chronyParser) recordSyntaxError(file string, line int) {
	if p.SyntaxError == "" && path.Ext(file) != ".sources" {
		p.SyntaxError = fmt.Sprintf("line %d of /%s", line, file)
	}
}

// parseTimeSource parses the arguments of a server, pool or peer directive.
func (p *chronyParser) parseTimeSource(file string, line int, args []string) {
	if len(args) == 0 {
		p.recordSyntaxError(file, line)
		return
	}

	port := ntpPort
	for i := 1; i < len(args); i++ {
		option := strings.ToLower(args[i])
		if slices.Contains(chronyValuelessSourceOptions, option) {
			continue
		}

		i++
		if i >= len(args) || !slices.Contains(chronyValuedSourceOptions, option) || !isValidChronyOptionValue(option, args[i]) {
			p.recordSyntaxError(file, line)
			return
		}
		if n, err := strconv.ParseUint(args[i], 10, 16); option == "port" && err == nil && n > 0 {
			port = int(n)
		}
	}
	p.addServer(file, args[0], port)
}

// isValidChronyOptionValue reports whether a source option may have the value.
// Every option except extfield and asymmetry must have a decimal number.
func isValidChronyOptionValue(option, value string) bool {
	if option == "extfield" || option == "asymmetry" {
		return true
	}
	_, err := strconv.ParseFloat(value, 64)
	return err == nil
}

// These are the options of a time source up to chrony 4.7, without and with a value.
// They come from CPS_ParseNTPSourceAdd in chrony's cmdparse.c.
var (
	chronyValuelessSourceOptions = text.Fields("auto_offline burst copy iburst offline noselect prefer require trust nts xleave ipv4 ipv6")

	chronyValuedSourceOptions = text.Fields("asymmetry certset extfield filter key maxdelay maxdelaydevratio maxdelayquant " +
		"maxdelayratio maxpoll maxsamples maxsources maxunreach mindelay minpoll minsamples minstratum ntsport offset port polltarget presend version")
)

// chronyDirectives lists every directive up to chrony 4.8, from CNF_ParseLine in chrony's conf.c.
var chronyDirectives = text.Fields(`
	acquisitionport allow authselectmode bindacqaddress bindacqdevice bindaddress bindcmdaddress bindcmddevice binddevice broadcast
	clientloglimit clockprecision cmdallow cmddeny cmdport cmdratelimit combinelimit commandkey confdir corrtimeratio deny driftfile
	dscp dumpdir dumponexit fallbackdrift generatecommandkey hwclockfile hwtimestamp hwtstimeout include initstepslew keyfile
	leapseclist leapsecmode leapsectz linux_freq_scale linux_hz local lock_all log logbanner logchange logdir mailonchange makestep
	manual maxchange maxclockerror maxdistance maxdrift maxjitter maxntsconnections maxsamples maxslewrate maxstratum maxtxbuffers
	maxupdateskew minsamples minsources minstratum nocerttimecheck noclientlog nosystemcert ntpsigndsocket ntsaeads ntscachedir
	ntsdumpdir ntsntpserver ntsport ntsprocesses ntsratelimit ntsrefresh ntsrotate ntsservercert ntsserverkey ntstrustedcerts
	opencommands peer pidfile pool port ptpdomain ptpport ratelimit refclock refresh reselectdist rtcautotrim rtcdevice rtcfile
	rtconutc rtcsync sched_priority server smoothtime sourcedir stratumweight tempcomp user`)

// validateOtherDirective checks a directive that does not affect the time sources. An unknown directive or a trailing
// comment is recorded as a possible error only, because a newer chronyd may accept it. A directive with an invisible or
// look-alike character is an error in every version.
func (p *chronyParser) validateOtherDirective(file string, line int, directive string, args []string) {
	_, hasFlaw := text.FindEncodingProblemInLine(line, directive)
	hasComment := slices.ContainsFunc(args, func(arg string) bool { return arg[0] == '#' })

	switch {
	case hasFlaw:
		p.recordSyntaxError(file, line)
	case p.SuspectLine == "" && (hasComment || !slices.Contains(chronyDirectives, directive)):
		p.SuspectLine = fmt.Sprintf("line %d of /%s", line, file)
	}
}

// parseIncludedFiles parses the files that match an include pattern.
// A pattern without matches is not an error for chronyd, although a missing directory makes it exit.
func (p *chronyParser) parseIncludedFiles(pattern string) {
	for _, file := range p.glob(p.host, pattern) {
		p.parseFile(file)
	}
}

// parseDirectories parses the files with the given extension, in the order of their base names.
// A file hides any file of the same name in a later directory.
func (p *chronyParser) parseDirectories(dirs []string, extension string) {
	var files []string
	for _, dir := range dirs {
		files = append(files, p.glob(p.host, dir+"/*"+extension)...)
	}

	for _, file := range sortDropInFiles(files) {
		p.parseFile(file)
	}
}

// recordMissingDevices records the reference clocks whose device file does not exist.
// It skips the SHM driver, which has no device, and the SOCK driver, whose socket chronyd creates.
func (p *chronyParser) recordMissingDevices() {
	for _, refclock := range p.Refclocks {
		driver, deviceAndOptions, _ := strings.Cut(refclock, " ")
		device, _, _ := strings.Cut(deviceAndOptions, ":")
		if !slices.Contains([]string{"PHC", "PPS", "RTC"}, driver) || !strings.HasPrefix(device, "/dev/") {
			continue
		}
		if exists, err := p.host.Exists(device); !exists && err == nil {
			p.MissingDevices = append(p.MissingDevices, device)
		}
	}

	if hasDevices, _ := p.host.Exists("dev/null"); !hasDevices && len(p.MissingDevices) > 0 {
		p.NoDevices = true
	}
}

// validateWithChronyd lets "chronyd -p" (chrony 4.0 and later) decide whether the configuration is valid. The verdict
// of chronyd overrides that of this package's own parser. The method leaves c unchanged if chronyd is not installed, or
// if the current user cannot read the whole configuration.
func (c *timeServiceConfig) validateWithChronyd(ctx context.Context, host checks.Host) {
	if c.Service != "chronyd" || c.Denied {
		return
	}

	ctx, cancel := checks.WithTimeFraction(ctx, 0.5)
	defer cancel()

	_, err := host.Run(ctx, "chronyd", "-p", "-f", "/"+chronyConfigPath(host))
	if err == nil {
		c.SyntaxError = ""
		c.SuspectLine = ""
		return
	}

	if exit, exited := errors.AsType[*checks.ExitError](err); exited {
		if _, message, isFatal := strings.Cut(exit.Stderr, "Fatal error : "); isFatal {
			c.SyntaxError = checks.TruncateErrorDetail(text.TrimBlanks(message))
		}
	}
}
