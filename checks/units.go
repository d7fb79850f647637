package checks

import (
	"cmp"
	"strings"

	"carbonio-check/platform"
)

// This file serves the exported API. The project itself reads internal/model/programs, which imports this package, and
// whose test compares the two.

// unitByComponent maps a component to the systemd unit that listens on most of its ports.
var unitByComponent = map[platform.Component]string{
	platform.ComponentDirectory:        "carbonio-openldap",
	platform.ComponentDirectoryReplica: "carbonio-openldap",
	platform.ComponentMTA:              "carbonio-postfix",
	platform.ComponentProxy:            "carbonio-nginx",
	platform.ComponentMailstore:        "carbonio-appserver",
	platform.ComponentMesh:             "service-discover",
	platform.ComponentVideo:            "carbonio-videoserver",
	platform.ComponentKafka:            "carbonio-kafka",
	platform.ComponentZooKeeper:        "carbonio-zookeeper",
}

// unitByPortNumber maps a port to its systemd unit, for the ports that the main unit of their component does not serve.
var unitByPortNumber = map[int]string{
	3310:  "carbonio-antivirus",
	7026:  "carbonio-milter",
	8301:  "service-discover",
	8465:  "carbonio-opendkim",
	10024: "carbonio-mailthreat",
	11211: "carbonio-memcached",
}

// unitByMeshService lists the Consul services whose systemd unit has a different name.
var unitByMeshService = map[string]string{
	"":                                   "service-discover", // no service name stands for the Consul agent
	"carbonio-mailbox":                   "carbonio-appserver",
	"carbonio-mailbox-admin":             "carbonio-appserver",
	"carbonio-mailbox-nslookup":          "carbonio-appserver",
	"carbonio-mailbox-internal-api":      "carbonio-appserver",
	"carbonio-advanced":                  "carbonio-appserver",
	"carbonio-auth":                      "carbonio-appserver",
	"carbonio-address-book":              "carbonio-appserver",
	"carbonio-authz":                     "carbonio-appserver",
	"carbonio-license":                   "carbonio-appserver",
	"carbonio-mta":                       "carbonio-postfix",
	"carbonio-clamav":                    "carbonio-antivirus",
	"carbonio-proxy":                     "carbonio-nginx",
	"carbonio-clamav-signature-provider": "carbonio-nginx",
	"carbonio-message-dispatcher-http":   "carbonio-message-dispatcher",
	"carbonio-message-dispatcher-xmpp":   "carbonio-message-dispatcher",

	// RabbitMQ registers the first service itself, and serves the metrics of the second.
	"carbonio-message-broker-clustered":   "carbonio-message-broker",
	"carbonio-prometheus-rabbit-exporter": "carbonio-message-broker",
}

// UnitOfMeshService returns the systemd unit that runs a Consul service. For "" it returns the unit of the agent.
func UnitOfMeshService(service string) string {
	if name, isSidecar := strings.CutSuffix(service, "-sidecar-proxy"); isSidecar {
		return name + "-sidecar"
	}
	return cmp.Or(unitByMeshService[service], service)
}
