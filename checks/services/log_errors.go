package services

// This file finds the errors with which services report that they have run out of a resource.
//
// Logs quote what strangers send, such as subjects, addresses and URLs. So no parser searches a whole line for a
// phrase. Each one reads only the position at which the program itself reports an error, in an entry whose level is at
// least a warning.

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

// A resource is something that a service can run out of. Observations store the values.
type resource string

const (
	heapResource      resource = "heap"
	diskSpaceResource resource = "disk space"
	openFilesResource resource = "open files"
)

// errorShape describes an error in a log without the text that other people may have supplied.
type errorShape struct {
	// Logger is the part of the program that logged the error.
	Logger string `json:"logger,omitempty"`
	// Class is the class of a Java exception, or the program's or the system's own name for the error.
	Class string `json:"class,omitempty"`
}

func (s errorShape) String() string { return strings.Trim(s.Logger+": "+s.Class, ": ") }

// logError is one error in a log.
type logError struct {
	errorShape
	// exhausted is the resource that the service ran out of, if that is the error.
	exhausted resource
}

// A logParser returns the errors in the lines of a log.
type logParser func(lines []string) []logError

// systemErrorResource returns the resource whose exhaustion a text of strerror(3) reports, or "".
func systemErrorResource(text string) resource {
	switch strings.ToLower(text) {
	case "no space left on device":
		return diskSpaceResource
	case "too many open files", "too many open files in system":
		return openFilesResource
	}
	return ""
}

// systemErrorParser returns a parser for a log with one error a line.
// The first group of the pattern is the logger, and the second one is the error of the operating system.
func systemErrorParser(pattern string) logParser {
	expression := lazyregexp.New(pattern)

	return func(lines []string) []logError {
		var found []logError
		for _, line := range lines {
			if match := expression.FindStringSubmatch(line); match != nil {
				found = append(found, logError{errorShape{match[1], match[2]}, systemErrorResource(match[2])})
			}
		}
		return found
	}
}

// exhaustionGroup is a regular expression group for the texts that systemErrorResource knows.
const exhaustionGroup = `((?i:no space left on device|too many open files(?: in system)?))`

var (
	parseNginxLog = systemErrorParser(`^\S+ \S+ \[(?:crit|alert|emerg)\] \d+#\d+: (?:\*\d+ )?(\w{1,40}\(\)) ` +
		`(?:"[^"]*" |to \S+ )?failed \(\d+: ([A-Za-z/ ]{1,60})\)`)
	parsePostgresLog = systemErrorParser(`^\d[^:]*:\d\d:[^:]*\b(ERROR|FATAL|PANIC|LOG):  could not .*: ` +
		exhaustionGroup + `$`)
	parsePatroniLog = systemErrorParser(`^(OSError): \[Errno \d+\] ([A-Za-z/ ]{1,60})`)
	parseSlapdLog   = systemErrorParser(`^(?:[=<>]+ )?(daemon|mdb_\w{1,40}): [^"]*failed[^"]*?` + exhaustionGroup)
	// An error that starts with "rpc error" comes from another Consul server, and does not match.
	parseConsulLog = systemErrorParser(`^(?:\S+ )?\[(?:ERROR|WARN)\] +([\w.]{1,60}): [^"]*error="(?:failed [^"]*: )?` +
		`(?:open|write|mkdir|accept|dial|file resize) [^"]*: ` + exhaustionGroup + `"`)
)

var (
	mariaDBEntryPattern = lazyregexp.New(`^[\d-]+ +[\d:]+ +\d+ \[(?:ERROR|Warning)\] (.*)`)
	// mariaDBDataPattern matches what may be stored data or a user's name: a quoted text, or the dump of a row.
	mariaDBDataPattern = lazyregexp.New(`'.*'|\{.*`)
	// mariaDBFilePattern matches the quoted path of one of MariaDB's files.
	mariaDBFilePattern = lazyregexp.New(`^'\.?/[\w./#-]+'$`)
	// mariaDBErrnoPattern matches the number of a system error, in the forms that MariaDB and InnoDB use.
	mariaDBErrnoPattern = lazyregexp.New(`(?:errno|Errcode|system error number|failed with error):? (\d+)`)
)

// withoutMariaDBData returns a message without what may be stored data.
func withoutMariaDBData(message string) string {
	return mariaDBDataPattern.ReplaceAllStringFunc(message, func(data string) string {
		if mariaDBFilePattern.MatchString(data) {
			return data
		}
		return "…"
	})
}

// parseMariaDBLog returns the shortages in mysql_error.log. Their class is MariaDB's own text, without any data.
func parseMariaDBLog(lines []string) []logError {
	resourcesByErrno := map[string]resource{"23": openFilesResource, "24": openFilesResource, "28": diskSpaceResource}

	var found []logError
	for _, line := range lines {
		entry := mariaDBEntryPattern.FindStringSubmatch(line)
		if entry == nil {
			continue
		}

		text := withoutMariaDBData(entry[1])
		exhausted := systemErrorResource(strings.TrimPrefix(text, "Error in accept: "))
		if errno := mariaDBErrnoPattern.FindStringSubmatch(text); errno != nil {
			exhausted = resourcesByErrno[errno[1]]
		}

		if exhausted != "" {
			found = append(found, logError{errorShape{Class: checks.TruncateErrorDetail(text)}, exhausted})
		}
	}
	return found
}

var (
	// javaEntryPattern matches the start of an entry of log4j, logback or Quarkus, up to its level.
	javaEntryPattern = lazyregexp.New(
		`^\[?\d[\d/:.,TZ+ -]+\]? *(?:\[[^\]]*\] *)?(?:- )?\[?(TRACE|DEBUG|INFO|WARN|WARNING|ERROR|FATAL)\b\]? *`)
	// javaLoggerPattern matches what follows the level, up to the message: the thread and the context in brackets, if
	// there are any, and the logger. Quarkus puts the logger in brackets, and the thread in parentheses.
	javaLoggerPattern = lazyregexp.New(`^(?:(?:\[[^\]]*\] +){0,2}([\w.$]{1,100}) +- |\[([\w.$]{1,100})\] \([^)]*\) )`)
	// kafkaLoggerPattern matches the logger, which Kafka puts at the end of the line.
	kafkaLoggerPattern = lazyregexp.New(`\(((?:org\.apache\.)?kafka\.[\w.$]{1,100})\)$`)

	javaExceptionPattern = lazyregexp.New(`^((?:[a-z]\w{0,30}\.){1,12}[\w$]{0,60}(?:Exception|Error)[\w$]{0,60})(?:: (.*))?$`)
	javaFramePattern     = lazyregexp.New(`^\s+(?:at |\.\.\. \d+ )`)
	// jvmErrorPattern matches the lines with which the JVM itself reports an exception that no code has handled.
	jvmErrorPattern = lazyregexp.New(`^(?:Exception in thread "[^"]*" |Terminating due to )(.*)`)
	// javaSystemErrorPattern matches the system's error at the end of the message of an I/O exception.
	javaSystemErrorPattern = lazyregexp.New(`(?:^|: )` + exhaustionGroup + `(?: \([\w ]+ failed\))?$| \(` + exhaustionGroup + `\)$`)
)

// jvmGaveUpPrefix starts the line that the JVM prints if it has too little memory even to report an exception.
const jvmGaveUpPrefix = "Exception: java.lang.OutOfMemoryError thrown from the UncaughtExceptionHandler"

// javaSystemErrorClasses are the exceptions in which the JDK reports an error of the operating system.
var javaSystemErrorClasses = []string{
	"java.io.IOException", "java.io.FileNotFoundException", "java.net.SocketException",
	"java.nio.file.FileSystemException",
}

// parseJavaLog returns the errors in a file that only a Java logging library writes.
func parseJavaLog(lines []string) []logError { return parseJavaLines(lines, false) }

// parseJavaConsole returns the errors in the output of a JVM, which may mix log entries with the JVM's own messages.
func parseJavaConsole(lines []string) []logError { return parseJavaLines(lines, true) }

// parseJavaLines returns an error for each entry of level WARN or higher.
// An exception counts only where a logging library prints it: as the whole message, in the line after the message, or
// as the cause in a stack trace.
func parseJavaLines(lines []string, isConsole bool) []logError {
	var (
		found      []*logError
		current    *logError // current is nil in an entry below the level WARN.
		hasEntries bool
		previous   string
	)
	begin := func(logger string) {
		current = &logError{Logger: logger}
		found = append(found, current)
	}

	for _, line := range lines {
		entry := javaEntryPattern.FindStringSubmatch(line)
		cause, isCause := strings.CutPrefix(line, "Caused by: ")

		switch {
		case entry != nil:
			current, hasEntries = nil, true
			if level := entry[1]; level != "TRACE" && level != "DEBUG" && level != "INFO" {
				logger, message := splitJavaLogger(line[len(entry[0]):])
				begin(logger)
				current.addException(message)
			}
		case isConsole && strings.HasPrefix(line, jvmGaveUpPrefix):
			begin("")
			current.addException("java.lang.OutOfMemoryError: Java heap space")
		case isConsole && jvmErrorPattern.MatchString(line):
			begin("")
			current.addException(jvmErrorPattern.FindStringSubmatch(line)[1])
		case isConsole && !hasEntries && javaExceptionPattern.MatchString(line):
			begin("")
			current.addException(line)
		case current == nil:
		case javaEntryPattern.MatchString(previous), isCause && javaFramePattern.MatchString(previous):
			current.addException(cause)
		}
		previous = line
	}

	return xslices.Map(found, func(err *logError) logError { return *err })
}

// splitJavaLogger splits the part of an entry after its level into the logger, which may be unknown, and the message.
func splitJavaLogger(text string) (logger, message string) {
	if match := javaLoggerPattern.FindStringSubmatch(text); match != nil {
		return match[1] + match[2], text[len(match[0]):]
	}
	if match := kafkaLoggerPattern.FindStringSubmatch(text); match != nil {
		return match[1], text
	}
	return "", text
}

// addException records the exception that the text describes, if it describes one. A cause replaces the class of the
// exception that wraps it.
func (e *logError) addException(text string) {
	match := javaExceptionPattern.FindStringSubmatch(text)
	if match == nil {
		return
	}
	class, message := match[1], match[2]
	e.Class = class

	isHeap := strings.HasPrefix(message, "Java heap space") || message == "GC overhead limit exceeded"
	if class == "java.lang.OutOfMemoryError" && isHeap {
		e.exhausted = heapResource
	}
	if reason := javaSystemErrorPattern.FindStringSubmatch(message); reason != nil && slices.Contains(javaSystemErrorClasses, class) {
		e.exhausted = systemErrorResource(reason[1] + reason[2])
	}
}

// keepLastJavaError returns the last line of a JVM's output that is not a part of a stack trace, with its stack trace.
func keepLastJavaError(lines []string) []string {
	for i, line := range slices.Backward(lines) {
		if line != "" && !javaFramePattern.MatchString(line) && !strings.HasPrefix(line, "Caused by: ") {
			return lines[i:]
		}
	}
	return nil
}
