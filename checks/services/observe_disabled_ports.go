package services

import (
	"context"

	"carbonio-check/checks"
	"carbonio-check/internal/probe/provisioning"
)

// A portSwitch is the value of an LDAP attribute that switches a port off.
type portSwitch struct {
	attribute provisioning.Attribute
	value     string
}

var mailProxySwitch = portSwitch{provisioning.ReverseProxyMailEnabled, "FALSE"}

// switchesByPort maps a default port to the values that switch it off on a server.
// The sources are ProxyConfGen.java in carbonio-proxy and ServerManager.java in carbonio-mailbox.
var switchesByPort = map[int][]portSwitch{
	80:   {{provisioning.ReverseProxyMailMode, "https"}},
	110:  {{provisioning.ReverseProxyMailPop3Enabled, "FALSE"}, mailProxySwitch},
	143:  {{provisioning.ReverseProxyMailImapEnabled, "FALSE"}, mailProxySwitch},
	993:  {{provisioning.ReverseProxyMailImapsEnabled, "FALSE"}, mailProxySwitch},
	995:  {{provisioning.ReverseProxyMailPop3sEnabled, "FALSE"}, mailProxySwitch},
	7110: {{provisioning.Pop3ServerEnabled, "FALSE"}},
	7143: {{provisioning.ImapServerEnabled, "FALSE"}},
	7993: {{provisioning.ImapSSLServerEnabled, "FALSE"}},
	7995: {{provisioning.Pop3SSLServerEnabled, "FALSE"}},
}

// ldapServiceByPort maps a port to the value of zimbraServiceEnabled without which nothing listens on it.
var ldapServiceByPort = map[int]string{clamdPort: "antivirus", memcachedPort: "memcached"}

// disabledPorts maps each default port that is switched off to the LDAP setting that does so.
type disabledPorts map[int]string

// disabledPortsTargets returns what the probe examines: the local node, with those of its ports that a setting in LDAP
// can disable. It returns nil if the node has no such port.
func disabledPortsTargets(scope checks.Scope, host checks.Host) ([]checks.Target[[]int], error) {
	node := scope.Node(scope.Self().Node)

	var optionalPorts []int
	for _, port := range node.ListeningPorts(scope.Self().Release) {
		if port.Number == memcachedPort && !runsMemcached(scope, host, node) {
			continue
		}
		if switchesByPort[port.Number] != nil || ldapServiceByPort[port.Number] != "" {
			optionalPorts = append(optionalPorts, port.Number)
		}
	}

	if len(optionalPorts) == 0 {
		return nil, nil
	}
	return []checks.Target[[]int]{{Name: node.Name, Node: node.Name, Ask: optionalPorts}}, nil
}

// observeDisabledPorts returns those ports in target.Ask that a setting in LDAP disables.
func observeDisabledPorts(ctx context.Context, host checks.Host, target checks.Target[[]int]) (disabledPorts, error) {
	snapshot, err := provisioning.Read(ctx, host)
	if err != nil {
		return nil, err
	}

	disabled := disabledPorts{}
	for _, port := range target.Ask {
		for _, off := range switchesByPort[port] {
			if snapshot.Server.Has(off.attribute, off.value) {
				disabled[port] = string(off.attribute) + ": " + off.value
			}
		}
		if service := ldapServiceByPort[port]; service != "" && !snapshot.Server.Has(provisioning.ServiceEnabled, service) {
			disabled[port] = service + " is not in zimbraServiceEnabled"
		}
	}
	return disabled, nil
}
