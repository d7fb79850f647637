package runner

import (
	"strings"

	"carbonio-check/internal/model/checkid"
)

// subjectByAlias maps the words that administrators try first to the subjects that they mean.
var subjectByAlias = map[string]string{
	"consul":  "mesh",
	"disk":    "storage",
	"ldap":    "directory",
	"ntp":     "clock",
	"patroni": "postgres",
	"smtp":    "mail",
	"tls":     "certificate",
}

// AliasOf returns the other name under which [Select] accepts a subject, or "" if it has none.
func AliasOf(subject string) string {
	for alias, meant := range subjectByAlias {
		if meant == subject {
			return alias
		}
	}
	return ""
}

// resolveAlias returns the name of a subject or check with an alias replaced: "directory.csn" for "ldap.csn".
func resolveAlias(name string) string {
	alias := checkid.SubjectOf(name)
	if subject, isAlias := subjectByAlias[alias]; isAlias {
		return subject + strings.TrimPrefix(name, alias)
	}
	return name
}
