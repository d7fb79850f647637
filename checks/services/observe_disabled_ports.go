package services

import (
	"context"
	"errors"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/internal/x/xslices"
)

const mailProxyDisabledAttribute = "zimbraReverseProxyMailEnabled: FALSE"

// disablingAttributesByPort maps a port to the LDAP attribute values that switch that port off on a server.
// The sources are ProxyConfGen.java in carbonio-proxy and ServerManager.java in carbonio-mailbox.
var disablingAttributesByPort = map[int][]string{
	80:   {"zimbraReverseProxyMailMode: https"},
	110:  {"zimbraReverseProxyMailPop3Enabled: FALSE", mailProxyDisabledAttribute},
	143:  {"zimbraReverseProxyMailImapEnabled: FALSE", mailProxyDisabledAttribute},
	993:  {"zimbraReverseProxyMailImapsEnabled: FALSE", mailProxyDisabledAttribute},
	995:  {"zimbraReverseProxyMailPop3sEnabled: FALSE", mailProxyDisabledAttribute},
	7110: {"zimbraPop3ServerEnabled: FALSE"},
	7143: {"zimbraImapServerEnabled: FALSE"},
	7993: {"zimbraImapSSLServerEnabled: FALSE"},
	7995: {"zimbraPop3SSLServerEnabled: FALSE"},
}

// ldapServiceByPort maps a port to the value of zimbraServiceEnabled without which nothing listens on it.
var ldapServiceByPort = map[int]string{clamdPort: "antivirus", memcachedPort: "memcached"}

// disabledPorts maps each port that is closed on purpose to the LDAP setting that closes it.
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
		if disablingAttributesByPort[port.Number] != nil || ldapServiceByPort[port.Number] != "" {
			optionalPorts = append(optionalPorts, port.Number)
		}
	}

	if len(optionalPorts) == 0 {
		return nil, nil
	}
	return []checks.Target[[]int]{{Name: node.Name, Node: node.Name, Ask: optionalPorts}}, nil
}

// observeDisabledPorts returns those ports in target.Ask that are closed because a setting in LDAP disables them. It
// queries LDAP only if a port is closed, because the query runs a Carbonio command that starts a JVM.
func observeDisabledPorts(ctx context.Context, host checks.Host, target checks.Target[[]int]) (disabledPorts, error) {
	// If the listeners cannot be read, every port counts as closed and is looked up in LDAP.
	listeners, _ := host.Machine.Listeners(ctx)
	closed := xslices.Filter(target.Ask, func(port int) bool {
		return !slices.ContainsFunc(listeners, func(l checks.Listener) bool {
			return l.Protocol == "tcp" && l.Port == port
		})
	})

	disabled := disabledPorts{}
	if len(closed) == 0 {
		return disabled, nil
	}

	attributes, err := readPortAttributes(ctx, host, closed)
	if err != nil {
		return nil, err
	}
	for _, port := range closed {
		for _, attribute := range disablingAttributesByPort[port] {
			if slices.Contains(attributes, attribute) {
				disabled[port] = attribute
			}
		}
		if service := ldapServiceByPort[port]; service != "" && !slices.Contains(attributes, "zimbraServiceEnabled: "+service) {
			disabled[port] = service + " is not in zimbraServiceEnabled"
		}
	}
	return disabled, nil
}

// readPortAttributes returns the "name: value" lines of the local server's LDAP attributes that control the ports.
func readPortAttributes(ctx context.Context, host checks.Host, ports []int) ([]string, error) {
	var names []string
	for _, port := range ports {
		for _, attribute := range disablingAttributesByPort[port] {
			if name, _, _ := strings.Cut(attribute, ":"); !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}

	output, err := carbonio.ServerAttributes(ctx, host, names...)
	if err == nil && !strings.Contains(output, "\nzimbraServiceEnabled: ") {
		err = errors.New("carbonio prov gs returned no server")
	}
	return strings.Split(output, "\n"), err
}
