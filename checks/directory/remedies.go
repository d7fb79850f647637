package directory

import (
	"fmt"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

// syncreplLog shows why a link is down. The lines with the reason begin with slap_client_connect
// or do_syncrep2; those of do_syncrepl only give a number.
const syncreplLog = "journalctl -u carbonio-openldap | grep -E 'syncrep|slap_client'"

// whyDown finds out why a server gets no changes, which only its log says.
func whyDown(m *member) checks.Remedy {
	return checks.RunOn(m.Name, syncreplLog).Repeatable().Then(checks.Advise(`slap_client_connect: wrong password (49), certificate, or network
Size limit exceeded: the other server needs olcSizeLimit: unlimited in olcDatabase={3}mdb,cn=config
mods check, or an undefined attribute: the schema of the other server has more`))
}

// slapd is the command that starts, stops or restarts a server. Before Ubuntu 24.04 and RHEL 9
// zmcontrol runs it, and systemctl would neither stop that one nor may it start another. A node
// that did not look is taken to have the system of the one that did.
func (v view) slapd(m *member, verb string) string {
	os := v.scope.Vantage(m.Name).OS
	if os.ID == "" {
		os = v.scope.Vantage(v.Vantage).OS
	}
	if os.UsesZmcontrol() {
		return "su - zextras -c 'ldap " + verb + "'"
	}
	return "systemctl " + verb + " carbonio-openldap"
}

// revive is what to do about a server that does not respond. Only one that was seen to hang is
// restarted: one that was not reached may be at work for all others.
func (v view) revive(m *member) checks.Remedy {
	status := reachable.Remedy.OnNode(m.Name).Repeatable()
	switch c := m.LDAP.Contact; {
	case c.State == peer.AcceptsButSilent:
		return checks.RunOn(m.Name, v.slapd(m, "restart")+"   # it hangs: no disk space, or no threads left")
	case !c.ReachedHost() && m.Address.IsValid():
		return checks.RunHere(fmt.Sprintf("ip route get %s; ping -c 3 %[1]s   # the network may be at fault, not the server", m.Address.WithZone(""))).Repeatable().Then(status)
	}
	return status
}

const (
	exports = "/opt/zextras/data/ldap/merge"
	mainDB  = "/opt/zextras/data/ldap/mdb/db"

	// exportNow has what was written since the first export.
	exportNow = "su - zextras -c '/opt/zextras/libexec/zmslapcat " + exports + "/now'"

	// union prints every entry of several exports once: the copy that was changed last, and no
	// placeholder where there is the entry. The order in which they first appear has parents before
	// their children, as slapadd needs them.
	union = `perl -00 -ne 's/\n //g; ($dn) = /(.*)/; $csn = /^objectClass: glue$/m ? "" : /^entryCSN: (.*)/m && $1;
  unless ($entry{$dn}) { push @order, $dn; warn "adding $dn\n" if $ARGV ne "now/ldap.bak" }
  $entry{$dn} = [$csn, $_] if not $entry{$dn} or $csn gt $entry{$dn}[0];
  END { print $entry{$_}[1] for @order }'`
)

// export saves the entries of servers. It comes before all else: a server that compares its
// entries with another one's deletes those that the other one lacks.
func export(servers []*member) (out checks.Remedy) {
	for _, m := range servers {
		out = out.Then(checks.RunOn(m.Name, "install -d -o zextras -g zextras -m 700 "+exports+" && su - zextras -c '/opt/zextras/libexec/zmslapcat "+exports+"'"))
	}
	return out
}

// merge gives servers what any of the exported ones holds, one after the other, so that the
// directory stays up. No server is loaded from just one other: a count says which has more, not
// which has all.
func (v view) merge(into, exported []*member) (out checks.Remedy) {
	for _, m := range into {
		commands := []string{"cd " + exports}
		for _, other := range exported {
			if other != m {
				commands = append(commands, fmt.Sprintf(`ssh -n %s "%s >&2 && cat %s/{now/,}ldap.bak" > %[1]s.ldif`, other.Name, exportNow, exports))
			}
		}
		commands = append(commands,
			v.slapd(m, "stop"),
			exportNow,
			union+" now/ldap.bak ldap.bak *.ldif > merged && chown zextras: merged",
			"mv "+mainDB+" "+mainDB+".before-$(date +%s) && install -d -o zextras -g zextras -m 700 "+mainDB,
			"su - zextras -c '/opt/zextras/libexec/zmslapadd "+exports+"/merged'",
			v.slapd(m, "start"))
		out = out.Then(checks.RunOn(m.Name, strings.Join(commands, " &&\n")))
	}
	return out.Then(checks.Advise("read the lines that say \"adding\": an entry that was deleted or renamed on only one server, or meanwhile, is back, and must be deleted again\n" +
		"once the checks pass, remove " + exports + " and " + mainDB + ".before-* on each server: they hold passwords"))
}
