package services

import (
	"slices"
	"strings"

	"carbonio-check/internal/x/lazyregexp"
)

const (
	mailboxUnit = "carbonio-appserver"
	mariaDBUnit = "carbonio-appserver-db"
	brokerUnit  = "carbonio-message-broker"
	proxyUnit   = "carbonio-nginx"
	// postgresService stands for PostgreSQL, whose unit depends on the system and on whether Patroni runs it.
	postgresService = "postgresql"

	proxyLogPath   = "/opt/zextras/log/nginx.log"
	mariaDBLogPath = "/opt/zextras/log/mysql_error.log"
	// mailboxOutputPath receives the standard error of the mailbox's JVM. Its lines have no timestamps.
	mailboxOutputPath = "/opt/zextras/log/zmmailboxd.out"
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
	{mailboxUnit, logSource{File: mailboxLogPath}, parseJavaLog},
	{mailboxUnit, logSource{File: mailboxOutputPath}, parseJavaConsole},
	{mariaDBUnit, logSource{File: mariaDBLogPath}, parseMariaDBLog},
	{proxyUnit, logSource{File: proxyLogPath}, parseNginxLog},
	{postgresService, logSource{File: ubuntuPostgresLogPath}, parsePostgresLog},
	{postgresService, logSource{File: rhelPostgresLogDir}, parsePostgresLog},
	{patroniJournal, logSource{Unit: patroniJournal}, parsePatroniLog},
	{ldapUnit, logSource{Unit: slapdJournal}, parseSlapdLog},
	{meshAgentUnit, logSource{Unit: meshAgentJournal}, parseConsulLog},
	javaJournal(mailboxUnit),
	javaJournal(kafkaJournal),
	javaJournal("carbonio-zookeeper"),
	javaJournal("carbonio-files"),
	javaJournal("carbonio-tasks"),
	javaJournal("carbonio-ws-collaboration"),
	javaJournal("carbonio-user-management"),
	javaJournal("carbonio-docs-connector"),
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
	if l.source.File == mailboxOutputPath {
		lines = keepLastJavaError(lines)
	}
	return l.parse(lines)
}
