package programs

import (
	"slices"

	"carbonio-check/platform"
)

// A Role is a component with the mail services that its package brings. The sources are the packages' PKGBUILD files, and
// PartOf in the units.
type Role struct {
	Component platform.Component
	// Target starts the programs, unless zmcontrol does.
	Target string
	// Programs starts with the one that serves the role's clients.
	Programs []*Program
	// Sidecar is nil if the role has none.
	Sidecar *Program
}

// Roles lists the roles that a server's LDAP entry records.
var Roles = []Role{
	{Component: platform.ComponentDirectory, Target: "carbonio-directory-server.target", Programs: []*Program{LDAP}},
	{Component: platform.ComponentMailstore, Target: "carbonio-appserver.target", Programs: []*Program{Mailbox, MariaDB}, Sidecar: MailboxSidecar},
	{Component: platform.ComponentProxy, Target: "carbonio-proxy.target", Programs: []*Program{Nginx, Memcached}, Sidecar: ProxySidecar},
	{
		Component: platform.ComponentMTA,
		Target:    "carbonio-mta.target",
		Programs:  []*Program{Postfix, Amavis, ClamAV, OpenDKIM, Saslauthd, Freshclam, Milter, Policyd},
		Sidecar:   SidecarOf(Postfix.ConsulService()),
	},
}

// Main returns the program that serves the role's clients.
func (r Role) Main() *Program { return r.Programs[0] }

// BelongsOn reports whether one of a node's roles brings the mail service. Every role brings configd.
func (p *Program) BelongsOn(node platform.Node) bool {
	return slices.ContainsFunc(Roles, func(role Role) bool {
		return node.Has(role.Main().Components...) && (p == Configd || slices.Contains(role.Programs, p))
	})
}
