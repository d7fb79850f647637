package directory

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"carbonio-check/checks"
)

// judgeWritable checks that an LDAP master is not set to read-only.
//
// It reads the configuration and does not try a write, because a write in every run would fill the change log, and some
// servers must not be written to. Only the option --canary writes. A probing node without an LDAP login cannot read the
// configuration. It assumes that a responding master accepts writes, unless another probing node found that master
// read-only.
func (d directoryState) judgeWritable(server *serverState) checks.Finding {
	node := server.Name
	if server.Replica {
		return writableCheck.Skip(d, node, "%s is a replica, which accepts no changes by design", node)
	}
	if server.Config == nil {
		return d.unknownForServer(writableCheck, server, server.ConfigError)
	}

	restrictions := server.describeWriteRestrictions()
	if len(restrictions) == 0 {
		return writableCheck.Pass(d, node, "%s is not set to read-only", node)
	}
	return writableCheck.Fail(d, node, "%s accepts no changes: it is set to read-only", node).
		Got("%s", strings.Join(restrictions, "\n")).
		Want("neither olcReadOnly nor olcRestrict").
		WithRemedy(checks.RunOn(node, d.allowWritesCommands(server)), node)
}

// describeWriteRestrictions returns one line for each setting that makes the server refuse writes.
func (s *serverState) describeWriteRestrictions() []string {
	var lines []string
	if s.Config != nil {
		for _, restriction := range s.Config.WriteRestrictions {
			lines = append(lines, fmt.Sprintf("%s: %s in %s", restriction.Attribute, restriction.Value, restriction.Entry))
		}
	}

	isReadOnlyMain := func(database databaseUsage) bool { return database.ReadOnly && database.isMainDatabase() }
	if s.Last != nil && slices.ContainsFunc(s.Last.Databases, isReadOnlyMain) {
		lines = append(lines, "readOnly: TRUE in cn=monitor")
	}
	return lines
}

// databaseDNPattern matches the lower-case DN of a database's entry in cn=config.
var databaseDNPattern = regexp.MustCompile(`^olcdatabase=\{-?\d{1,3}\}[a-z]{1,20},cn=config$`)

// allowWritesCommands returns the shell commands that remove a server's write restrictions.
// A server-wide restriction also locks cn=config, so it can only be removed while slapd is stopped.
func (d directoryState) allowWritesCommands(server *serverState) string {
	var changes []string
	configIsLocked := false
	for _, restriction := range server.Config.WriteRestrictions {
		// The attribute and the DN end up in a shell command, so only expected attribute names and DNs are accepted.
		if restriction.Attribute != "olcReadOnly" && restriction.Attribute != "olcRestrict" {
			continue
		}
		dn := strings.ToLower(restriction.Entry)
		if !databaseDNPattern.MatchString(dn) {
			dn = "cn=config"
		}

		// The database with the number -1 is the frontend, whose settings apply to the whole server.
		if dn == "cn=config" || strings.Contains(dn, "{-1}") {
			configIsLocked = true
		}
		change := fmt.Sprintf("dn: %s\nchangetype: modify\ndelete: %s\n", dn, restriction.Attribute)
		if !slices.Contains(changes, change) {
			changes = append(changes, change)
		}
	}

	// A restriction that was set only through cn=monitor lasts until the next restart.
	if len(changes) == 0 {
		return d.slapdServiceCommand(server, "restart")
	}

	ldif := " <<EOF\n" + strings.Join(changes, "\n") + "EOF"
	if configIsLocked {
		return d.slapdServiceCommand(server, "stop") +
			"\nsu zextras -s /bin/sh -c '/opt/zextras/common/sbin/slapmodify -n 0 -F /opt/zextras/data/ldap/config'" +
			ldif + "\n" + d.slapdServiceCommand(server, "start")
	}
	return "ldapmodify -x -ZZ -H ldap://" + server.Name + " -D cn=config -W" + ldif
}
