package services

import (
	"slices"
	"strings"
)

// meshAgentUnit is the systemd unit of the Consul agent. systemd starts it even where zmcontrol starts the other
// services.
const meshAgentUnit = "service-discover"

// mailTargetUnits are the four systemd targets that group the mail services.
var mailTargetUnits = []string{
	"carbonio-directory-server.target",
	"carbonio-appserver.target",
	"carbonio-proxy.target",
	"carbonio-mta.target",
}

// serviceDescription holds the fixed facts about a Carbonio service.
// For a service that is not listed in this file, only the unit is set.
type serviceDescription struct {
	unit string
	// zmcontrolNames lists the names that zmcontrol and configd use for the service, separated by commas.
	zmcontrolNames string
	// ldapServices lists the values of zimbraServiceEnabled that need the unit. The unit is switched off if the node's
	// LDAP entry has none of them. It is empty if LDAP has no switch for the unit.
	ldapServices []string
	// programs are the kernel's names for the processes that hold the service's ports.
	programs []string
	// impact describes the effect of the service being down.
	impact string
	// requires is the unit without which the service cannot run.
	requires string
	// minor is set if users do not notice that the service is down.
	minor bool
	// optional is set if the service runs only on servers where it is enabled.
	// It may therefore be stopped on a healthy node.
	optional bool
}

// serviceDescriptions lists the Consul agent and the services in Carbonio's four systemd targets for mail. The sources
// are targets.rst in the Carbonio manual, control.pl in carbonio-core-utils, the service
// registry of carbonio-configd, and the units in carbonio-thirds.
var serviceDescriptions = []serviceDescription{
	{
		unit:           "carbonio-openldap",
		zmcontrolNames: "directory-server,directory server",
		ldapServices:   []string{"directory-server", "ldap"},
		programs:       []string{"slapd"},
		impact:         "LDAP on this node, which is needed for logins and for starting services",
	},
	{
		unit:           "carbonio-configd",
		zmcontrolNames: "config service,zmconfigd",
		impact:         "the startup of other services that depend on this service",
	},
	{
		unit:         "carbonio-appserver-db",
		ldapServices: []string{"mailbox"},
		impact:       "access to the mailboxes on this node",
		requires:     "carbonio-configd",
	},
	{
		unit:           "carbonio-appserver",
		zmcontrolNames: "mailbox,service webapp",
		programs:       []string{"java"},
		ldapServices:   []string{"mailbox"},
		impact:         "access to the mailboxes on this node",
		requires:       "carbonio-appserver-db",
	},
	{
		unit:           "carbonio-nginx",
		zmcontrolNames: "proxy",
		programs:       []string{"nginx"},
		ldapServices:   []string{"proxy"},
		impact:         "webmail, IMAP and POP3 through this node",
		requires:       "carbonio-configd",
	},
	{
		unit:           "carbonio-memcached",
		zmcontrolNames: "memcached",
		programs:       []string{"memcached"},
		ldapServices:   []string{"memcached"},
		minor:          true,
		requires:       "carbonio-configd",
	},
	{
		unit:           "carbonio-postfix",
		zmcontrolNames: "mta",
		programs:       []string{"master", "postscreen", "smtpd"},
		ldapServices:   []string{"mta"},
		impact:         "mail delivery to and from this node",
		requires:       "carbonio-configd",
	},
	{
		unit:           "carbonio-mailthreat",
		zmcontrolNames: "amavis,antispam",
		ldapServices:   []string{"amavis", "antispam", "antivirus"},
		impact:         "mail filtering, so mail waits in the queue",
		requires:       "carbonio-configd",
	},
	{
		unit:           "carbonio-antivirus",
		zmcontrolNames: "antivirus",
		programs:       []string{"clamd"},
		ldapServices:   []string{"antivirus"},
		// amavis passes a message on if no scanner works, unless $virus_scanners_failure_is_fatal is set. Carbonio does not
		// set it (carbonio-amavis: amavisd.conf.in).
		impact:   "virus scanning, so mail is delivered unscanned",
		requires: "carbonio-configd",
	},
	{
		unit:           "carbonio-opendkim",
		zmcontrolNames: "opendkim",
		ldapServices:   []string{"opendkim"},
		impact:         "the mail that users send, because Postfix defers it until it can be signed",
		requires:       "carbonio-configd",
	},
	{
		unit:           "carbonio-saslauthd",
		zmcontrolNames: "saslauthd",
		ldapServices:   []string{"mta"},
		impact:         "logins for sending mail",
		requires:       "carbonio-configd",
	},
	{unit: "carbonio-freshclam", zmcontrolNames: "freshclam", ldapServices: []string{"antivirus"}, minor: true},
	// A single-server installation may run without carbonio-stats.
	{unit: "carbonio-stats", zmcontrolNames: "stats", ldapServices: []string{"stats"}, minor: true, optional: true},
	{unit: "carbonio-milter", zmcontrolNames: "milter", optional: true},
	{unit: "carbonio-policyd", zmcontrolNames: "cbpolicyd", ldapServices: []string{"cbpolicyd"}, optional: true},
	{
		unit:           meshAgentUnit,
		zmcontrolNames: "service-discover,service discover",
		impact:         "connections between the services on this node and other services",
	},
}

// serviceForUnit returns the description of the Carbonio service behind a systemd unit.
// For an unlisted unit it returns a default description, which marks a Prometheus exporter as a minor service.
func serviceForUnit(unit string) serviceDescription {
	unit = strings.TrimSuffix(unit, ".service")
	for _, service := range serviceDescriptions {
		if service.unit == unit {
			return service
		}
	}
	return serviceDescription{unit: unit, minor: strings.Contains(unit, "-exporter")}
}

// serviceForZmcontrolName returns the service that zmcontrol lists under the given name.
func serviceForZmcontrolName(name string) serviceDescription {
	for _, service := range serviceDescriptions {
		if strings.Contains(","+service.zmcontrolNames+",", ","+name+",") {
			return service
		}
	}
	return serviceDescription{unit: name}
}

// isMailService reports whether zmcontrol starts the service on older systems.
// That excludes the mesh agent, which systemd starts everywhere.
func (s serviceDescription) isMailService() bool {
	return s.unit != meshAgentUnit &&
		slices.ContainsFunc(serviceDescriptions, func(known serviceDescription) bool { return known.unit == s.unit })
}

// isEssential reports whether this is a mail service whose loss users notice at once.
func (s serviceDescription) isEssential() bool { return s.isMailService() && !s.minor && !s.optional }

// needsMeshAgent reports whether the service cannot start without Consul. The message broker takes a lock there.
func (s serviceDescription) needsMeshAgent() bool {
	return s.unit == brokerUnit || s.isSidecar()
}

func (s serviceDescription) isSidecar() bool { return strings.HasSuffix(s.unit, "-sidecar") }

// dependsOn reports whether the service requires the unit, directly or through other services.
func (s serviceDescription) dependsOn(unit string) bool {
	return s.requires != "" && (s.requires == unit || serviceForUnit(s.requires).dependsOn(unit))
}

// isStartedByZmcontrol reports whether zmcontrol starts the service on the systems that use zmcontrol.
func isStartedByZmcontrol(unit string) bool {
	return unit != meshAgentUnit &&
		slices.ContainsFunc(serviceDescriptions, func(service serviceDescription) bool { return service.unit == unit })
}
