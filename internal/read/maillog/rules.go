package maillog

// This file reads where the syslog daemon is told to put the lines of the facility "mail".

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/lazyregexp"
)

// SyslogNGPath exists if syslog-ng is installed.
const SyslogNGPath = "/usr/sbin/syslog-ng"

// Rules summarizes the configuration of a syslog daemon.
type Rules struct {
	// File is the first of [Paths] to which the lines are sent, or empty.
	File string
	// SendsElsewhere is set if the lines go to another host or file, or are dropped, and not to File.
	SendsElsewhere bool
	// MayFilter is set if a rule seems to single out some of Postfix's lines.
	MayFilter bool
	// User is the user as whom the daemon writes. It is empty for root.
	User string
}

var (
	mailSelectorPattern = lazyregexp.New(`^(?:\S*[;,])?mail(?:,\w+)*\.=?(?:\*|info|debug)|\$syslogfacility\S* *== *['"]?(?:mail|2)\b|` +
		`prifilt\("mail\.|(?:programname|syslogtag).*postfix`)
	anySelectorPattern = lazyregexp.New(`^\*\.(?:\*|info|debug)`)
	// actionPattern matches a line without a selector of its own. Such an action may apply to all lines.
	actionPattern     = lazyregexp.New(`^(?:&|stop$|action\(|\w+ *=|[-@/])`)
	forwardingPattern = lazyregexp.New(`(?:^|\s)@@?[\w(\[]|:om(?:fwd|relp):|type="om(?:fwd|relp|elasticsearch|kafka|http)"`)
	stopPattern       = lazyregexp.New(`(?:^|[\s&])(?:stop|~)$`)
	filterPattern     = lazyregexp.New(`(?i)connect|postfix/|smtpd|postscreen`)
)

// ReadRsyslogRules returns the rules in rsyslog's usual files.
func ReadRsyslogRules(host checks.Host) Rules {
	// Both distributions include the directory before the rules of the main file.
	return parseRsyslogRules(readLines(host, "/etc/rsyslog.d/*.conf", "/etc/rsyslog.conf"))
}

// parseRsyslogRules reads the rules line by line, so it does not know the conditions of a block.
func parseRsyslogRules(lines []string) Rules {
	var rules Rules
	var files []string
	takesMail, isStopped := false, false

	for _, line := range lines {
		isForMail := mailSelectorPattern.MatchString(line)
		isAction := actionPattern.MatchString(line)
		if !isAction {
			takesMail = isForMail || anySelectorPattern.MatchString(line) && !strings.Contains(line, "mail.none")
		}

		rules.MayFilter = rules.MayFilter || filterPattern.MatchString(line)
		if user, found := strings.CutPrefix(line, "$PrivDropToUser"); found {
			rules.User = strings.TrimSpace(user)
		}

		file := findPath(line)
		switch {
		case isStopped:
		case file != "" && (takesMail || isAction):
			files = append(files, file)
		case takesMail && stopPattern.MatchString(line) && len(files) == 0:
			return Rules{SendsElsewhere: true}
		case takesMail && stopPattern.MatchString(line):
			isStopped = true
		case isForMail, forwardingPattern.MatchString(line) && (takesMail || isAction):
			rules.SendsElsewhere = true
		}
	}

	if rules.File = findPath(strings.Join(files, " ")); rules.File != "" {
		rules.SendsElsewhere = false
	}
	return rules
}

// ReadSyslogNGRules returns the rules of syslog-ng. Nobody has that daemon by accident, so its rules are taken as meant.
func ReadSyslogNGRules(host checks.Host) Rules {
	text := strings.Join(readLines(host, "/etc/syslog-ng/syslog-ng.conf", "/etc/syslog-ng/conf.d/*.conf"), "\n")
	if !strings.Contains(text, Path) {
		return Rules{SendsElsewhere: true}
	}
	return Rules{File: Path, MayFilter: true}
}

func findPath(text string) string {
	if i := slices.IndexFunc(Paths, func(path string) bool { return strings.Contains(text, path) }); i >= 0 {
		return Paths[i]
	}
	return ""
}

// readLines returns the lines of the files that match the patterns, without comments and indentation.
func readLines(host checks.Host, patterns ...string) []string {
	var lines []string
	for _, pattern := range patterns {
		names, _ := host.Glob(pattern) // The daemon cannot use a file that root cannot read.
		for _, name := range names {
			text, _ := host.ReadFile(name)
			for line := range strings.Lines(strings.ReplaceAll(text, "\\\n", "")) {
				if line, _, _ = strings.Cut(line, "#"); strings.TrimSpace(line) != "" {
					lines = append(lines, strings.TrimSpace(line))
				}
			}
		}
	}
	return lines
}
