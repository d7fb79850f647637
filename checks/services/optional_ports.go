package services

import (
	"context"
	"errors"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/peer"
)

const (
	noMailProxy = "zimbraReverseProxyMailEnabled: FALSE"
	scannerPort = 3310
)

// switches are the values of a server's attributes with which a port stays closed (carbonio-proxy,
// ProxyConfGen.java; carbonio-mailbox, ServerManager.java).
var switches = map[int][]string{
	80:   {"zimbraReverseProxyMailMode: https"},
	110:  {"zimbraReverseProxyMailPop3Enabled: FALSE", noMailProxy},
	143:  {"zimbraReverseProxyMailImapEnabled: FALSE", noMailProxy},
	993:  {"zimbraReverseProxyMailImapsEnabled: FALSE", noMailProxy},
	995:  {"zimbraReverseProxyMailPop3sEnabled: FALSE", noMailProxy},
	7110: {"zimbraPop3ServerEnabled: FALSE"},
	7143: {"zimbraImapServerEnabled: FALSE"},
	7993: {"zimbraImapSSLServerEnabled: FALSE"},
	7995: {"zimbraPop3SSLServerEnabled: FALSE"},
}

// switchedOff are ports, each with the setting that closes it.
type switchedOff map[int]string

var switchLook = &checks.Probe[[]int, switchedOff]{
	Kind:     "switches",
	Optional: true,
	Root:     checks.RootForCarbonioCommands,
	Timeout:  checks.CarbonioCommandTimeout,
	Targets:  switchTargets,
	Observe:  observeSwitches,
	Certain:  checks.AlwaysConclusive[switchedOff],
}

func switchTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[[]int], error) {
	node := scope.Node(scope.Self().Node)
	var optional []int
	for _, p := range node.Listens(scope.Self().Release) {
		if switches[p.Number] != nil || p.Number == scannerPort {
			optional = append(optional, p.Number)
		}
	}
	if len(optional) == 0 {
		return nil, nil
	}
	return []checks.Target[[]int]{{Name: node.Name, Node: node.Name, Ask: optional}}, nil
}

// observeSwitches starts Carbonio's command, a JVM, only where one of the ports is closed.
func observeSwitches(ctx context.Context, host checks.Host, t checks.Target[[]int]) (switchedOff, error) {
	listeners, _ := host.Machine.Listeners(ctx) // without them, all are asked for
	closed := slices.DeleteFunc(slices.Clone(t.Ask), func(port int) bool {
		return slices.ContainsFunc(listeners, func(l checks.Listener) bool { return l.Protocol == "tcp" && l.Port == port })
	})
	off := switchedOff{}
	if len(closed) == 0 {
		return off, nil
	}
	server, err := readSwitches(ctx, host, closed)
	if err != nil {
		return nil, err
	}
	for _, port := range closed {
		for _, line := range switches[port] {
			if slices.Contains(server, line) {
				off[port] = line
			}
		}
		if port == scannerPort && !slices.Contains(server, "zimbraServiceEnabled: antivirus") {
			off[port] = "antivirus is not in zimbraServiceEnabled"
		}
	}
	return off, nil
}

// readSwitches returns the lines that carbonio prov prints of the attributes of some ports.
func readSwitches(ctx context.Context, host checks.Host, ports []int) ([]string, error) {
	var attributes []string
	for _, port := range ports {
		for _, line := range switches[port] {
			if attribute, _, _ := strings.Cut(line, ":"); !slices.Contains(attributes, attribute) {
				attributes = append(attributes, attribute)
			}
		}
	}
	text, err := carbonio.ServerAttributes(ctx, host, attributes...)
	if err == nil && !strings.Contains(text, "\nzimbraServiceEnabled: ") {
		err = errors.New("carbonio prov gs printed no server")
	}
	return strings.Split(text, "\n"), err
}

// judgePorts does not fail a port that is closed on purpose, or may be.
func (all views) judgePorts(scope checks.Scope, seen checks.Observations) []checks.Finding {
	asked := map[string]checks.ProbeResult[[]int, switchedOff]{}
	for s := range switchLook.Results(seen) {
		asked[s.Vantage] = s
	}
	var out []checks.Finding
	for s := range portLook.Results(seen) {
		f, port, node := all.judgePort(scope, s), s.Target.Ask.Port, asked[s.Vantage]
		contact, _ := s.Data()
		switch off, known := node.Data(); {
		case f.Status != checks.Fail || contact.State != peer.Refused:
		case off[port] != "":
			f = ports.Skip(s, f.Target, "it is switched off (%s)", off[port])
		case !known && slices.Contains(node.Target.Ask, port):
			f = ports.Unknown(s, f.Target, "%s, and whether it is switched off is not known: %s", f.Message, node.ProbeError()).CausedBy(f.Needs...)
		}
		out = append(out, f)
	}
	for s := range meshedLook.Results(seen) {
		out = append(out, all.judgePort(scope, s))
	}
	return out
}
