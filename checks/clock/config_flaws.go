package clock

import (
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform/text"
)

// chronyDirectives are those up to chrony 4.8 (CNF_ParseLine of conf.c).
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

// other takes a line that names no source. Only chronyd knows all that it refuses, and a later
// one may have more directives; none has one with a flaw.
func (r *chronyReader) other(file string, number int, directive string, args []string) {
	_, flawed := text.InLine(number, directive)
	comment := slices.ContainsFunc(args, func(arg string) bool { return arg[0] == '#' })
	switch {
	case flawed:
		r.refuse(file, number)
	case r.Doubted == "" && (comment || !slices.Contains(chronyDirectives, directive)):
		r.Doubted = fmt.Sprintf("line %d of /%s", number, file)
	}
}

// look notes the first flaw because of which a file is not read as it looks.
func (c *configuration) look(file, content string, read func(string) any) {
	if flaw, found := text.Misread(content, read); found && c.Flawed == "" {
		c.Flaw, c.Flawed = flaw, "/"+file
	}
}

// ntpWords is what chronyd and ntpd read of a file.
func ntpWords(content string) any {
	var out []string
	for line := range strings.Lines(content) {
		line, _, _ = strings.Cut(line, "#")
		if words := text.Fields(line); len(words) > 0 && !strings.ContainsAny(words[0][:1], "!;%") {
			out = append(out, strings.Join(words, " "))
		}
	}
	return out
}

// systemdWords is what systemd reads of a file.
func systemdWords(content string) any {
	var out []string
	for _, line := range systemdLines(content) {
		if looks := text.Trim(text.Clean(line)); looks != "" && looks[0] != '#' && looks[0] != ';' {
			out = append(out, line)
		}
	}
	return out
}

// judgeFlaw judges a file that is not read as it looks. It is a warning while the node may have
// its time from somewhere.
func (n node) judgeFlaw(mayRespond bool) checks.Finding {
	c := n.machine.Sources
	verdict := sources.Fail
	if starts := c.Refused == "" || slices.Contains(n.machine.Services, c.Service); starts && (mayRespond || len(c.Refclocks) > 0) {
		verdict = sources.Warn
	}
	f := verdict(n.basis, n.name, "%s", c.Flaw.Misleads(c.Flawed, c.Service))
	if c.Refused != "" {
		f = f.Got("%s refuses it: %s", c.Service, c.Refused)
	}
	return f.WithRemedy(n.edit(c.Flawed, c.Flaw.Mend(c.Flawed)), c.Flawed)
}

// judgeDoubt is in the place of a pass, where only chronyd could tell.
func (n node) judgeDoubt() checks.Finding {
	_, file := n.place()
	return sources.Unknown(n.basis, n.name, "chronyd may refuse %s, and could not be asked", n.machine.Sources.Doubted).
		Want("a directive of chrony.conf(5), with no comment after it").
		WithRemedy(checks.RunHere("chronyd -p -f " + file + " >/dev/null   # it says nothing where it takes the file").Repeatable())
}
