package directory

import (
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/lazyregexp"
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
		return writableCheck.Skip(d, node, "%s is a replica, which is read-only by design", node)
	}
	if server.Config == nil {
		return d.unknownForServer(writableCheck, server, server.ConfigError)
	}

	restrictions := server.describeWriteRestrictions()
	if len(restrictions) == 0 {
		return writableCheck.Pass(d, node, "LDAP on %s is not set to read-only", node)
	}
	return writableCheck.Fail(d, node, "LDAP on %s is set to read-only", node).
		Got("%s", multiline.Join(restrictions)).
		Want("neither olcReadOnly nor olcRestrict").
		WithRemedy(d.allowWritesRemedy(server))
}

// describeWriteRestrictions returns one line for each setting that makes the server refuse writes.
func (s *serverState) describeWriteRestrictions() []string {
	var lines []string
	if s.Config != nil {
		for _, restriction := range s.Config.WriteRestrictions {
			lines = append(lines, fmt.Sprintf("%s: %s in %s", restriction.Attribute, restriction.Value, restriction.Entry))
		}
	}

	isReadOnlyMain := func(database databaseUsage) bool { return database.ReadOnly && database.Suffix == s.Suffix }
	if s.Last != nil && slices.ContainsFunc(s.Last.Databases, isReadOnlyMain) {
		lines = append(lines, "readOnly: TRUE in cn=monitor")
	}
	return lines
}

// databaseDNPattern matches the lower-case DN of a database's entry in cn=config. Its groups are the database's number
// and type.
var databaseDNPattern = lazyregexp.New(`^olcdatabase=\{(-?\d{1,3})\}([a-z]{1,20}),cn=config$`)

// allowWritesRemedy returns the commands that remove a server's write restrictions.
// A server-wide restriction also locks cn=config, so it can only be removed while slapd is stopped.
func (d directoryState) allowWritesRemedy(server *serverState) checks.Remedy {
	var changes []shell.Command
	configIsLocked := false
	for _, restriction := range server.Config.WriteRestrictions {
		// The attribute and the DN come from a server, so only the expected ones are deleted.
		if restriction.Attribute != "olcReadOnly" && restriction.Attribute != "olcRestrict" {
			continue
		}
		dn, isServerWide := restrictedEntryDN(restriction.Entry)
		configIsLocked = configIsLocked || isServerWide

		change := shell.Commandf("dn: %s\nchangetype: modify\ndelete: %s", dn, restriction.Attribute)
		if !slices.Contains(changes, change) {
			changes = append(changes, change)
		}
	}

	node := server.Name
	if len(changes) == 0 {
		return d.asRestart(checks.Fixf("Restart slapd to remove the read-only restriction, which was set through cn=monitor.").
			RunOn(node, "%s", d.slapdServiceCommand(server, programs.Restart)))
	}

	ldif := shell.Join("\n\n", changes...)
	if !configIsLocked {
		return modifyConfigRemedy(
			checks.Fixf(
				"Remove the read-only restriction, unless it was set on purpose."+rootPasswordHint),
			node, ldif)
	}

	modifyOffline := fix.AsUser("zextras", "/opt/zextras/common/sbin/slapmodify -n 0 -F /opt/zextras/data/ldap/config")
	change := checks.Fixf("Remove the read-only restriction, unless it was set on purpose. The commands export cn=config and stop "+
		"slapd briefly, because the restriction also locks cn=config.").
		RunOn(node, "%s &&\n%s &&\n%s <<'EOF'\n%s\nEOF", exportConfigCommand, d.slapdServiceCommand(server, programs.Stop), modifyOffline, ldif)
	return d.asRestart(change).
		Then(checks.Fixf("Start slapd again, even if the change has failed.").RunOn(node, "%s", d.slapdServiceCommand(server, programs.Start)))
}

// restrictedEntryDN returns the DN of the entry that holds a write restriction, and whether the restriction applies to
// the whole server. Anything but a database's DN stands for cn=config.
func restrictedEntryDN(entry string) (dn shell.Command, isServerWide bool) {
	match := databaseDNPattern.FindStringSubmatch(strings.ToLower(entry))
	if match == nil {
		return shell.Commandf("cn=config"), true
	}

	// The database with the number -1 is the frontend, whose settings apply to the whole server.
	number, databaseType := match[1], match[2]
	if number == "-1" {
		return shell.Commandf("olcdatabase={-1}%s,cn=config", databaseType), true
	}
	return shell.Commandf("olcdatabase={%s}%s,cn=config", number, databaseType), false
}
