package impact

// This file says what needs what. The modules that check units, ports and disks need not know what those are for.

import (
	"carbonio-check/checks"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/spare"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/model/webpage"
	"carbonio-check/platform"
)

type services = []userservice.Service

const (
	incoming = userservice.IncomingMail
	outgoing = userservice.OutgoingMail
	webmail  = userservice.Webmail
	clients  = userservice.MailClients
)

// A Role is a task that several nodes can share. The third kind of role, a cluster, brings its own rule; see
// [checks.Cluster].
type Role struct {
	// Name fits into "no other MTA".
	Name       string
	components []platform.Component
	// hasOwnUsers is set if no member serves the users of another. Otherwise any member that the clients are configured
	// to reach suffices.
	hasOwnUsers bool
	// facesUsers is set if the clients are outside the platform, so that DNS or a balancer leads them to a member. The
	// platform's own programs leave a member that fails, but those clients only one that turns them away.
	facesUsers bool
}

// IsShared reports whether one member can take over the clients of another.
func (r *Role) IsShared() bool { return !r.hasOwnUsers }

// SpareName returns the name by which a message refers to the role's redundancy.
func (r *Role) SpareName() string {
	if r == ldap {
		return spare.LDAP
	}
	return "the " + r.Name
}

// FacesUsers reports whether users connect to the role's members themselves.
func (r *Role) FacesUsers() bool { return r.facesUsers }

var (
	mta       = &Role{Name: "MTA", components: []platform.Component{platform.ComponentMTA}, facesUsers: true}
	proxy     = &Role{Name: "proxy", components: []platform.Component{platform.ComponentProxy}, facesUsers: true}
	mailstore = &Role{Name: "mailstore", components: []platform.Component{platform.ComponentMailstore}, hasOwnUsers: true}
	ldap      = &Role{Name: "LDAP server", components: []platform.Component{platform.ComponentDirectory, platform.ComponentDirectoryReplica}}

	// loginServer is a mailstore as nginx and saslauthd use it. Each has a list of mailstores, and any of them finds or
	// authenticates any user (carbonio-proxy: nginx.conf.zmlookup.template; carbonio-core: saslauthd.conf.in).
	loginServer = &Role{Name: "mailstore", components: []platform.Component{platform.ComponentMailstore}}
)

// roles lists the roles in the order in which they explain a service's state.
var roles = []*Role{ldap, mailstore, loginServer, mta, proxy}

// A program is an entry of the table of programs, with the name by which the service lines explain what it is for.
type program struct {
	*programs.Program
	name string
}

var (
	slapd     = program{programs.LDAP, programs.LDAP.Name}
	mariaDB   = program{programs.MariaDB, "the mailbox database"}
	mailbox   = program{programs.Mailbox, "the mailbox service"}
	postfix   = program{programs.Postfix, programs.Postfix.Name}
	saslauthd = program{programs.Saslauthd, "the login service for sending mail"}
	amavis    = program{programs.Amavis, programs.Amavis.Name}
	openDKIM  = program{programs.OpenDKIM, programs.OpenDKIM.Name}
	nginx     = program{programs.Nginx, programs.Nginx.Name}

	consulAgent    = program{programs.Consul, "the proxy's Consul agent"}
	catalog        = program{programs.Catalog, "the service catalog"}
	catalogSidecar = program{programs.SidecarOf(webpage.Catalog.ConsulService), "the service catalog's sidecar"}
	loginSidecar   = program{programs.SidecarOf(webpage.LoginVersions.ConsulService), "the sidecar for web logins"}
	proxySidecar   = program{programs.ProxySidecar, "the proxy's sidecar"}
	mailboxSidecar = program{programs.MailboxSidecar, "the mailbox's sidecar"}

	// Consul's check of a database connector connects to 127.0.0.1:5432, where HAProxy listens (carbonio-files-db:
	// carbonio-files-db.hcl). The mailbox's connector is not public, and is assumed to do the same. So the reasons name
	// the connector, whose check was seen, and not HAProxy.
	haProxy = program{&programs.Program{ConsulServices: []string{programs.MailboxDatabaseService}}, "the mailbox's database connector"}
)

// A job is something that a program does on each member of a role.
type job struct {
	role *Role
	program
	// ports are the default TCP ports of the job. One of them is enough.
	ports []int
	// callers are the programs of other roles that connect to those ports.
	callers []caller
	// provenBy is a service whose own check finds the program's port. If it succeeds, the usual ports do not matter.
	provenBy userservice.Service
	// usesDisk is set if the job needs the disk with the program's data.
	usesDisk bool
	// breaks lists the services that fail without the job, and mayAffect those that depend on it only in some cases.
	breaks, mayAffect services
	// isProvenByErrors is set if the job breaks all that it may affect, once the node's mailbox fails requests too.
	isProvenByErrors bool
	// appliesTo is nil if every platform has the job.
	appliesTo func(checks.Scope) bool
}

func mayBeAdvanced(scope checks.Scope) bool { return scope.Edition() != checks.EditionCommunity }

func needsCatalog(scope checks.Scope) bool {
	return webpage.Catalog.IsMadeOn(scope.Release, scope.Edition())
}

func logsInThroughMesh(scope checks.Scope) bool { return needsCatalog(scope) || mayBeAdvanced(scope) }

func isHA(scope checks.Scope) bool { return scope.Scenario() == checks.HA }

// A caller is a role that needs something for some of its services.
type caller struct {
	role     *Role
	services services
}

const ldapPort = 389

// ldapCallers lists who queries LDAP for each message or login (carbonio-mta: postfix_main.cf; carbonio-mailbox:
// LdapProvisioning.java). A running nginx does not; it gets its routes from a mailstore.
var ldapCallers = []caller{
	{mta, userservice.All},
	{mailstore, services{incoming, webmail, clients}},
	{loginServer, services{clients}},
}

// jobs lists what the services need. The ports are those of the manual's port table; see the package platform.
var jobs = []job{
	{role: ldap, program: slapd, ports: []int{ldapPort}, callers: ldapCallers, usesDisk: true, breaks: userservice.All},

	{role: mailstore, program: mariaDB, usesDisk: true, breaks: services{incoming, webmail, clients}},
	{role: mailstore, program: mailbox, usesDisk: true, mayAffect: services{incoming, webmail, clients}},
	{role: mailstore, program: mailbox, ports: []int{7025}, callers: []caller{{mta, services{incoming}}}, breaks: services{incoming}},
	{role: mailstore, program: mailbox, ports: []int{8080}, callers: []caller{{proxy, services{webmail}}}, breaks: services{webmail}},
	{role: mailstore, program: mailbox, ports: []int{7143, 7993}, callers: []caller{{proxy, services{clients}}}, breaks: services{clients}},
	// Only the node itself can tell whether its LDAP goes through HAProxy too; see needs. The others see that by its errors.
	{role: mailstore, program: haProxy, mayAffect: services{incoming, webmail, clients}, isProvenByErrors: true, appliesTo: isHA},

	// Port 7072 has the route lookup, and 7073 the logins for saslauthd.
	{
		role: loginServer, program: mailbox, ports: []int{7072}, callers: []caller{{proxy, services{clients}}},
		breaks: services{clients}, mayAffect: services{webmail},
	},
	{role: loginServer, program: mailbox, ports: []int{7073}, callers: []caller{{mta, services{clients}}}, breaks: services{clients}},
	// Without any mailstore nobody can log in to send mail, but Postfix still sends what it has, and what applications submit.
	{role: loginServer, program: mailbox, ports: []int{8080}, usesDisk: true, mayAffect: services{outgoing}},

	// Only the module mail knows whether webmail sends through Postfix.
	{role: mta, program: postfix, ports: []int{25}, usesDisk: true, breaks: services{incoming, outgoing}, mayAffect: services{webmail}},
	{role: mta, program: postfix, ports: []int{587, 465}, breaks: services{clients}},
	{role: mta, program: saslauthd, breaks: services{clients}},
	// Only the module mail knows whether Postfix uses a filter, and for which mail.
	{role: mta, program: amavis, mayAffect: services{incoming, outgoing}},
	{role: mta, program: openDKIM, mayAffect: services{outgoing}},

	{role: proxy, program: nginx, ports: []int{443}, provenBy: webmail, breaks: services{webmail}},
	{role: proxy, program: nginx, ports: []int{993, 143}, breaks: services{clients}},

	// The login page is a file, but its first requests go through the service mesh; see the package webpage. A sidecar keeps
	// its last routes, and another proxy's catalog may answer, so a fault of the mesh is an outage only if such a request fails.
	{role: proxy, program: proxySidecar, mayAffect: services{webmail}},
	{role: proxy, program: consulAgent, mayAffect: services{webmail}, appliesTo: logsInThroughMesh},
	{role: proxy, program: catalog, mayAffect: services{webmail}, appliesTo: needsCatalog},
	{role: proxy, program: catalogSidecar, mayAffect: services{webmail}, appliesTo: needsCatalog},
	{role: loginServer, program: loginSidecar, mayAffect: services{webmail}, appliesTo: mayBeAdvanced},
	{role: mailstore, program: mailboxSidecar, mayAffect: services{webmail}},
}

// A need is something on its own node that a program needs on its way.
type need struct {
	callers []caller
	// fault returns the fault of a node that lacks it.
	fault func(node string) fault.Fault
	// confirmedBy is a trait that one of the node's findings must have too, if it is set.
	confirmedBy mark.Trait
	severity    severity
	evidence    string
}

var needs = []need{
	// The HA playbook sets ldap_url to localhost, where HAProxy listens (install_haproxy.yml).
	{
		callers:  ldapCallers,
		fault:    func(node string) fault.Fault { return fault.Stopped.OnPort(node, ldapPort) },
		severity: lacksLDAP,
		evidence: "HAProxy is not listening on LDAP's port",
	},
	{
		callers:  ldapCallers,
		fault:    func(node string) fault.Fault { return fault.NotForwarded.OnPort(node, ldapPort) },
		severity: lacksLDAP,
		evidence: "HAProxy forwards to no LDAP server",
	},
	// Postfix looks up the MX of each recipient, and the name of each client, sender and mailstore (carbonio-mta:
	// postfix_main.cf).
	{
		callers:  []caller{{mta, services{incoming, outgoing}}},
		fault:    fault.NoResolver.On,
		severity: failing,
		evidence: "no DNS resolver works",
	},
	// One server that cannot be reached proves nothing, and neither does one deferred message.
	{
		callers:     []caller{{mta, services{outgoing}}},
		fault:       fault.NoWayForMail.On,
		confirmedBy: mark.DeferredOutgoingMail,
		severity:    doubtful,
		evidence:    "a connection to port 25 fails and the latest message was deferred",
	},
	// A running mailbox keeps its connections, so a refused password does not prove an outage. The check mail.lookups tries
	// Postfix's own password.
	{
		callers:  []caller{{mailstore, services{incoming, webmail, clients}}, {loginServer, services{outgoing}}},
		fault:    fault.LockedOutOfLDAP.On,
		severity: doubtful,
		evidence: "LDAP rejects the mailbox's password",
	},
	{
		callers:     []caller{{mailstore, services{webmail, clients}}},
		fault:       fault.LockedOutOfLDAP.On,
		confirmedBy: mark.NoLoginSucceeds,
		severity:    failing,
		evidence:    "LDAP rejects the mailbox's password and the latest logins failed",
	},
}

// clustersOfWebLogin lists the clusters without which the web login may fail. That of Advanced goes to a module that keeps its
// data in PostgreSQL (carbonio-mailbox: carbonio-mailbox.hcl, upstream mailbox-db).
var clustersOfWebLogin = []struct {
	subject   string
	appliesTo func(checks.Scope) bool
}{
	{"mesh", logsInThroughMesh},
	{"postgres", mayBeAdvanced},
}
