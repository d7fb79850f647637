package services

import (
	"slices"
	"strings"
)

// A part is a service of Carbonio's mail, which a target of systemd starts, or zmcontrol.
type part struct {
	unit    string
	control string // what zmcontrol and configd call it, each name between commas
	stops   string // what stops with it
	needs   string // the unit without which it does not run
	// minor: its loss stops nothing that users see.
	minor bool
	// idle: it runs only where it is enabled for the server, so that one that is stopped
	// says nothing.
	idle bool
}

// parts are those of the four targets (targets.rst of the manual; control.pl of
// carbonio-core-utils; the units of carbonio-thirds).
var parts = []part{
	{unit: "carbonio-openldap", control: "directory-server,directory server", stops: "the directory on this node: logins, and whatever is started"},
	{unit: "carbonio-configd", control: "config service,zmconfigd", stops: "services that are started wait for it"},
	{unit: "carbonio-appserver-db", stops: "the mailboxes of this node", needs: "carbonio-configd"},
	{unit: "carbonio-appserver", control: "mailbox,service webapp", stops: "the mailboxes of this node", needs: "carbonio-appserver-db"},
	{unit: "carbonio-nginx", control: "proxy", stops: "webmail, IMAP and POP3 through this node", needs: "carbonio-configd"},
	{unit: "carbonio-memcached", control: "memcached", minor: true, needs: "carbonio-configd"},
	{unit: "carbonio-postfix", control: "mta", stops: "mail to and from this node", needs: "carbonio-configd"},
	{unit: "carbonio-mailthreat", control: "amavis,antispam", stops: "mail waits in the queue: nothing examines it", needs: "carbonio-configd"},
	{unit: "carbonio-antivirus", control: "antivirus", stops: "mail waits in the queue: nothing examines it", needs: "carbonio-configd"},
	{unit: "carbonio-opendkim", control: "opendkim", stops: "outgoing mail is not signed", needs: "carbonio-configd"},
	{unit: "carbonio-saslauthd", stops: "nobody can log in to send mail", needs: "carbonio-configd"},
	{unit: "carbonio-freshclam", minor: true},
	{unit: "carbonio-stats", control: "stats", minor: true, idle: true}, // a single server may do without
	{unit: "carbonio-milter", idle: true},
	{unit: "carbonio-policyd", control: "cbpolicyd", idle: true},
	{unit: "service-discover", control: "service-discover,service discover", stops: "the services of this node find no others, and are not found"},
}

// partOf is the part that a unit is, or one that is not of the mail.
func partOf(unit string) part {
	unit = strings.TrimSuffix(unit, ".service")
	for _, p := range parts {
		if p.unit == unit {
			return p
		}
	}
	return part{unit: unit, minor: strings.Contains(unit, "-exporter")}
}

// partNamed is the part that zmcontrol calls so.
func partNamed(name string) part {
	for _, p := range parts {
		if strings.Contains(","+p.control+",", ","+name+",") {
			return p
		}
	}
	return part{unit: name}
}

// mail says whether it is one of the mail services, which zmcontrol starts on older systems.
// The agent of the mesh is none: systemd starts it everywhere.
func (p part) mail() bool {
	return p.unit != agentUnit && slices.ContainsFunc(parts, func(known part) bool { return known.unit == p.unit })
}

// noticed says whether users notice at once that it is gone.
func (p part) noticed() bool { return p.mail() && !p.minor && !p.idle }

// follows says whether it needs a unit, itself or through others.
func (p part) follows(unit string) bool {
	return p.needs != "" && (p.needs == unit || partOf(p.needs).follows(unit))
}
