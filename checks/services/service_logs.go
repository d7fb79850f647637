package services

import (
	"slices"
	"strings"

	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/x/lazyregexp"
)

// serviceLog is a log in which a service reports its own errors.
type serviceLog struct {
	unit   string
	source logSource
	parse  logParser
}

// javaJournal returns the journal of a unit that runs a JVM.
func javaJournal(unit string) serviceLog {
	return serviceLog{unit, logSource{Unit: unit}, parseJavaConsole}
}

// serviceLogs lists the logs whose format is known.
var serviceLogs = []serviceLog{
	{programs.Mailbox.Unit, logSource{File: programs.MailboxLog}, parseJavaLog},
	{programs.Mailbox.Unit, logSource{File: programs.MailboxOutput}, parseJavaConsole},
	{programs.MariaDB.Unit, logSource{File: programs.MariaDBLog}, parseMariaDBLog},
	{programs.Nginx.Unit, logSource{File: programs.NginxLog}, parseNginxLog},
	{programs.PostgreSQL.Unit, logSource{File: ubuntuPostgresLogPath}, parsePostgresLog},
	{programs.PostgreSQL.Unit, logSource{File: rhelPostgresLogDir}, parsePostgresLog},
	{programs.Patroni.Unit, logSource{Unit: programs.Patroni.Unit}, parsePatroniLog},
	{programs.LDAP.Unit, logSource{Unit: programs.LDAP.Unit}, parseSlapdLog},
	{programs.Consul.Unit, logSource{Unit: programs.Consul.Unit}, parseConsulLog},
	javaJournal(programs.Mailbox.Unit),
	javaJournal(programs.Kafka.Unit),
	javaJournal(programs.ZooKeeper.Unit),
	javaJournal(programs.Files.Unit),
	javaJournal(programs.Tasks.Unit),
	javaJournal(programs.Chats.Unit),
	javaJournal(programs.UserManagement.Unit),
	javaJournal(programs.DocsConnector.Unit),
}

// findServiceLog returns the entry of serviceLogs for a log, and whether there is one.
func findServiceLog(source logSource) (serviceLog, bool) {
	i := slices.IndexFunc(serviceLogs, func(log serviceLog) bool { return log.source == source })
	if i < 0 {
		return serviceLog{}, false
	}
	return serviceLogs[i], true
}

// journalPrefixPattern matches the time, the host and the program with which "journalctl -o short-iso" starts a line.
var journalPrefixPattern = lazyregexp.New(`^\S+ \S+ [^\s:]+: ?`)

// findErrors returns the errors in a text from the log.
func (l serviceLog) findErrors(text string) []logError {
	lines := strings.Split(text, "\n")
	if l.source.Unit != "" {
		for i, line := range lines {
			lines[i] = line[len(journalPrefixPattern.FindString(line)):]
		}
	}

	// The time at which this file was modified dates only its last entry.
	if l.source.File == programs.MailboxOutput {
		lines = keepLastJavaError(lines)
	}
	return l.parse(lines)
}
