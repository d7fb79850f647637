package availability

// This file lists the programs that each service needs, and turns their failures into effects. The modules that check
// units, ports and disks therefore need not know what the programs are for.

import (
	"slices"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/graph"
	"carbonio-check/internal/model/userservice"
)

// A program runs as one systemd unit on the nodes of one role.
type program struct {
	name string
	role *role
	unit string
}

var (
	slapd     = program{"LDAP", ldapRole, "carbonio-openldap"}
	mariaDB   = program{"the mailbox database", mailstoreRole, "carbonio-appserver-db"}
	mailbox   = program{"the mailbox service", mailstoreRole, "carbonio-appserver"}
	postfix   = program{"Postfix", mtaRole, "carbonio-postfix"}
	saslauthd = program{"the login service for sending mail", mtaRole, "carbonio-saslauthd"}
	amavis    = program{"amavis", mtaRole, "carbonio-mailthreat"}
	openDKIM  = program{"OpenDKIM", mtaRole, "carbonio-opendkim"}
	nginx     = program{"nginx", proxyRole, "carbonio-nginx"}

	proxySidecar   = program{"the proxy's sidecar", proxyRole, "carbonio-proxy-sidecar"}
	mailboxSidecar = program{"the mailbox's sidecar", mailstoreRole, "carbonio-mailbox-sidecar"}
)

// A part is one job of a program.
type part struct {
	program
	// ports are the TCP ports of the job. One of them is enough.
	ports []int
	// provenBy is a service whose own check finds the program's port. If it succeeds, the usual ports do not matter.
	provenBy userservice.Service
	// data is what the program keeps on disk, if anything.
	data checks.DataStore
	// breaks lists the services that fail without the part, and mayAffect those that depend on it only in some cases.
	breaks, mayAffect services
}

type services = []userservice.Service

const (
	incoming = userservice.IncomingMail
	outgoing = userservice.OutgoingMail
	webmail  = userservice.Webmail
	clients  = userservice.MailClients
)

// parts lists what the services need. The ports are those of the manual's port table; see the package platform.
var parts = []part{
	{program: slapd, ports: []int{389}, data: checks.LDAPData, breaks: userservice.All},

	// Without a mailstore nobody can log in to send mail, but Postfix still sends what it has, and what applications submit.
	{program: mariaDB, data: checks.MariaDBData, breaks: services{incoming, webmail, clients}, mayAffect: services{outgoing}},
	{program: mailbox, data: checks.MailboxData, mayAffect: userservice.All},
	{program: mailbox, ports: []int{8080}, breaks: services{webmail}, mayAffect: services{outgoing}},
	{program: mailbox, ports: []int{7025}, breaks: services{incoming}},                              // LMTP
	{program: mailbox, ports: []int{7143, 7993}, breaks: services{clients}},                         // IMAP
	{program: mailbox, ports: []int{7072}, breaks: services{clients}, mayAffect: services{webmail}}, // the route lookup
	{program: mailbox, ports: []int{7073}, breaks: services{clients}},                               // logins for saslauthd

	{program: postfix, ports: []int{25}, data: checks.MailQueueData, breaks: services{incoming, outgoing}},
	{program: postfix, ports: []int{587, 465}, breaks: services{clients}},
	{program: saslauthd, breaks: services{clients}},

	// Only the module mail knows whether Postfix uses a filter, and for which mail.
	{program: amavis, mayAffect: services{incoming, outgoing}},
	{program: openDKIM, mayAffect: services{outgoing}},

	{program: nginx, ports: []int{443}, provenBy: webmail, breaks: services{webmail}},
	{program: nginx, ports: []int{993, 143}, breaks: services{clients}},

	// The login page is a file, but the login behind it goes through the service mesh.
	{program: proxySidecar, mayAffect: services{webmail}},
	{program: mailboxSidecar, mayAffect: services{webmail}},
}

// addEffectsOfParts adds effects to the findings that report a problem with a part. It returns where a service's
// port takes no connections, so that its clients turn to another node.
func addEffectsOfParts(scope checks.Scope, g *graph.Graph) map[laneNode]bool {
	seen := collectSuccesses(g)
	isClosed := map[laneNode]bool{}

	for _, part := range parts {
		for _, node := range part.role.nodeNames(scope) {
			instance := partOnNode{part, node, g, seen, isClosed}
			instance.addEffectsOfOwnFindings()
			instance.addEffectsSeenByOthers()
		}
	}
	return isClosed
}

// successes holds what a run has seen to work.
type successes struct {
	ofPort    map[checks.FindingRef]bool
	ofService map[serviceOnNode]bool
}

type serviceOnNode struct {
	service userservice.Service
	node    string
}

func collectSuccesses(g *graph.Graph) successes {
	seen := successes{ofPort: map[checks.FindingRef]bool{}, ofService: map[serviceOnNode]bool{}}
	for _, finding := range g.Vertices {
		if finding.Status == checks.Pass && finding.Check.ID == checks.ServicesPortsID {
			seen.ofPort[finding.Ref()] = true
		}

		for _, effect := range finding.Effects {
			if effect.State == userservice.Works {
				seen.ofService[serviceOnNode{effect.Service, effect.Node}] = true
			}
		}
	}
	return seen
}

// A partOnNode is a part as one node runs it.
type partOnNode struct {
	part
	node      string
	graph     *graph.Graph
	successes successes
	isClosed  map[laneNode]bool
}

// addEffectsOfOwnFindings handles what the node has found out about itself.
func (p partOnNode) addEffectsOfOwnFindings() {
	hasOpenPort := slices.ContainsFunc(p.ports, func(port int) bool {
		return p.successes.ofPort[checks.LocalPortRef(p.node, port)]
	})
	if p.successes.ofService[serviceOnNode{p.provenBy, p.node}] {
		hasOpenPort = true
		p.ports = nil
	}

	for _, unit := range p.graph.Find(checks.UnitRef(p.unit, p.node), checks.Fail, checks.Unknown) {
		switch {
		case unit.Status == checks.Unknown:
			p.doubt(unit, p.name+" is starting or stopping")
		case hasOpenPort:
			// The program may be between two crashes, or have been started by hand.
			p.doubt(unit, "the unit of "+p.name+" has failed, although its port responds")
		default:
			p.fail(unit, userservice.Broken, p.name+" is down")
		}
	}

	for _, number := range p.ports {
		for _, port := range p.graph.Find(checks.LocalPortRef(p.node, number), checks.Fail, checks.Unknown) {
			problem := p.name + " does not respond on port " + strconv.Itoa(number)
			switch {
			case port.Status == checks.Fail && hasOpenPort:
				p.fail(port, userservice.Degraded, problem)
			case port.Status == checks.Fail:
				p.fail(port, userservice.Broken, problem)
			case !hasOpenPort:
				p.doubt(port, "port "+strconv.Itoa(number)+" could not be checked")
			}
		}
	}

	if p.data != "" {
		for _, disk := range p.graph.Find(checks.DataDiskRef(p.data, p.node), checks.Fail) {
			p.doubt(disk, "the disk of "+p.name+" is full, missing or broken")
		}
	}
	if p.role == ldapRole {
		for _, server := range p.graph.Find(checks.LDAPReachableRef(p.node), checks.Fail) {
			p.doubt(server, "a connection to LDAP has failed")
		}
	}
}

// addEffectsSeenByOthers handles the connections to the node that have failed. A firewall may stop them for only one
// client, so they prove less than the node's own findings.
func (p partOnNode) addEffectsSeenByOthers() {
	for _, ping := range p.graph.Find(checks.PingRef(p.node), checks.Fail) {
		if ping.Peer == "" && ping.Vantage != p.node && (ping.Stopped || len(ping.Needs) == 0) {
			p.fail(ping, userservice.Broken, "the "+p.role.name+" "+p.node+" does not respond")
		} else if ping.Peer == "" {
			p.doubt(ping, "the "+p.role.name+" "+p.node+" could not be reached")
		}
	}

	for _, number := range p.ports {
		for _, port := range p.graph.Find(checks.PortRef(p.node, number, "tcp"), checks.Fail) {
			p.doubt(port, p.name+" could not be reached on port "+strconv.Itoa(number))
		}
	}
}

// fail records that the finding breaks or degrades the services that need the part.
func (p partOnNode) fail(finding *graph.Vertex, state userservice.State, evidence string) {
	for _, service := range p.breaks {
		p.addEffect(finding, userservice.Effect{Service: service, State: state, Evidence: evidence})
		if state == userservice.Broken && len(p.ports) > 0 {
			p.isClosed[laneNode{laneKey{service, p.role}, p.node}] = true
		}
	}
	for _, service := range p.mayAffect {
		p.addEffect(finding, service.MayBeAffectedBy("%s", evidence))
	}
}

// doubt records that the finding may affect the services that need the part.
func (p partOnNode) doubt(finding *graph.Vertex, evidence string) {
	for _, service := range slices.Concat(p.breaks, p.mayAffect) {
		p.addEffect(finding, service.MayBeAffectedBy("%s", evidence))
	}
}

func (p partOnNode) addEffect(finding *graph.Vertex, effect userservice.Effect) {
	*finding.Finding = finding.Shows(effect.Through(p.role.components[0], p.node))
}
