package mail

// This file finds the content filters that Postfix chooses with a FILTER action, as access(5) describes it.
// Carbonio sends its users' mail to amavis in this way (postfix_tag_as_originating.re.in in carbonio-mta).

import (
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

var (
	// accessTablePattern captures the file of the table in a restriction such as "check_sender_access regexp:/path".
	accessTablePattern = lazyregexp.New(`\bcheck_\w+_access[\s,]+(?:\w+:)+(/[^\s,}]+)`)
	// contentChecksPattern captures the tables in a parameter such as header_checks, which have that action too.
	contentChecksPattern = lazyregexp.New(`(?m)^(?:\w*header|body)_checks =(.*)$`)
	commentLinePattern   = lazyregexp.New(`(?m)^[ \t]*#.*$`)
	filterActionPattern  = lazyregexp.New(`(?i)[\s{:=]FILTER\s+(\S+)`)
)

// findTableFilters returns the filters in the tables that main.cf names. mainCF is the output of "postconf -nx".
// For an indexed table it reads the source file, which has the table's name. It passes over a file that it cannot read.
func findTableFilters(host checks.Host, mainCF string) []mailFilter {
	var files []string
	for _, match := range accessTablePattern.FindAllStringSubmatch(mainCF, -1) {
		files = append(files, match[1])
	}
	for _, match := range contentChecksPattern.FindAllStringSubmatch(mainCF, -1) {
		for _, table := range splitPostfixList(match[1]) {
			if _, file, found := strings.Cut(table, ":/"); found {
				files = append(files, "/"+file)
			}
		}
	}

	// main.cf itself holds the tables of the types static and inline.
	filters := parseFilterActions(mainCF)
	for _, file := range xslices.SortedUnique(files) {
		content, _ := host.ReadFile(file)
		for _, filter := range parseFilterActions(content) {
			filter.IsForOutsideMail = path.Base(file) == foreignTable
			filters = append(filters, filter)
		}
	}
	return filters
}

// foreignTable is the last of Carbonio's sender restrictions, which users and the platform's own networks never reach.
const foreignTable = "tag_as_foreign.re"

// parseFilterActions returns the filters in the FILTER actions of a table. It leaves out other mail servers, because
// the action also serves to send some mail through a relay host.
func parseFilterActions(table string) []mailFilter {
	var filters []mailFilter
	for _, match := range filterActionPattern.FindAllStringSubmatch(commentLinePattern.ReplaceAllString(table, ""), -1) {
		filters = append(filters, parseTCPFilters(match[1], false)...)
	}

	return slices.DeleteFunc(filters, func(filter mailFilter) bool {
		return slices.Contains(delivery.SubmissionPorts, filter.port()) && !isLoopbackEndpoint(filter.Address)
	})
}
