package video

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/probe/dial"
	"carbonio-check/internal/x/xnetip"
	"carbonio-check/platform"
)

// The Carbonio manual tells administrators to forward this range of UDP ports to the video servers.
const (
	firstForwardedUDPPort = 20000
	lastForwardedUDPPort  = 40000
)

// A videoServer is a node whose janus.jcfg was read.
type videoServer struct {
	checks.LocalResult[janusConfig]
	config   janusConfig
	topology *platform.Topology
	// inventoryAddress is the node's public_ip_address in the inventory, or "" if there is none.
	inventoryAddress string
}

func judge(scope checks.Scope, observations checks.Observations) ([]checks.Finding, []checks.Cluster) {
	var findings []checks.Finding
	statuses := map[string]janusStatus{}
	for result := range janusProbe.Results(observations) {
		statuses[result.Vantage], _ = result.Data()
		findings = append(findings, judgeJanusResponse(result))
	}

	configs := map[string]janusConfig{}
	for result := range configProbe.Results(observations) {
		configs[result.Vantage], _ = result.Data()
	}

	addresses := inventoryPublicAddresses(scope.Topology.Inventory)
	for result := range configProbe.Results(observations) {
		node := result.Vantage
		config, ok := result.Data()

		switch {
		case !ok:
			findings = append(findings, publicAddressCheck.UnknownFromProbe(result, node),
				udpPortRangeCheck.UnknownFromProbe(result, node))
		case config.Missing:
			findings = append(findings, judgeMissingConfig(result)...)
		default:
			server := videoServer{
				LocalResult:      result,
				config:           config,
				topology:         &scope.Topology,
				inventoryAddress: addresses[node],
			}
			findings = append(findings, server.judgePublicAddress(statuses[node]),
				server.judgePortRange(configs, addresses))
		}
	}
	return findings, nil
}

// inventoryPublicAddresses returns each host's public_ip_address, by host name.
// Invalid addresses are left out because the inventory checks report them.
func inventoryPublicAddresses(inventory *platform.Inventory) map[string]string {
	if inventory == nil {
		return nil
	}

	addresses := inventory.KnownValuesByHost("public_ip_address")
	maps.DeleteFunc(addresses, func(_, address string) bool {
		_, err := netip.ParseAddr(address)
		return err != nil
	})
	return addresses
}

func judgeMissingConfig(result checks.LocalResult[janusConfig]) []checks.Finding {
	node := result.Vantage
	remedy := checks.Fixf("Run the pending-setups command to create the file. The command prompts for the cluster credential password.").
		RunHere("pending-setups -a")

	return []checks.Finding{
		publicAddressCheck.Fail(result, node, "%s is missing", janusConfigPath).
			Want("the file that the video server's setup creates").
			WithRemedy(remedy),
		udpPortRangeCheck.Skip(result, node, "%s is missing", janusConfigPath).CausedBy(publicAddressCheck.Ref(node)),
	}
}

func judgeJanusResponse(result checks.LocalResult[janusStatus]) checks.Finding {
	node := result.Vantage
	status, ok := result.Data()

	switch {
	case !ok:
		return janusRespondsCheck.UnknownFromProbe(result, node)
	case status.State == peer.Open:
		return janusRespondsCheck.Pass(result, node, "Janus is responding on %s", node)
	}
	return janusRespondsCheck.Fail(result, node, "Janus on %s %s", node, dial.Describe(status.Contact))
}

// judgePublicAddress checks the public address in janus.jcfg, and that the running Janus announces that address.
func (s videoServer) judgePublicAddress(running janusStatus) checks.Finding {
	node, _ := s.topology.Node(s.Vantage)
	mapping := valueOrEmpty(s.config.PublicAddress)
	addresses := strings.Split(mapping, ",")
	first, err := netip.ParseAddr(strings.TrimSpace(addresses[0]))
	matchesInventory := slices.ContainsFunc(addresses, func(address string) bool {
		return strings.TrimSpace(address) == s.inventoryAddress
	})

	switch {
	case mapping == "" && xnetip.IsPublic(node.Address):
		return publicAddressCheck.Pass(s, s.Vantage, "%s has a public address, so it needs no NAT mapping", s.Vantage)
	case mapping == "":
		finding := s.publicAddressFailure("%s does not advertise a public address, so calls will have no audio or video", s.Vantage)
		return headline.Mark(finding, "no public address is set for calls", "a public address is set for calls")
	case err != nil:
		return s.publicAddressFailure("the public address configured on %s is not a valid IP address", s.Vantage)
	case s.inventoryAddress != "" && !matchesInventory:
		return s.publicAddressFailure("%s advertises a different public address than the one in the inventory", s.Vantage)
	case first.IsLoopback() || first.IsUnspecified() || first.IsMulticast() || first.IsLinkLocalUnicast():
		return s.publicAddressFailure("%s advertises an address that users cannot reach", s.Vantage)
	case running.State == peer.Open && !slices.Contains(running.PublicAddresses, first.String()):
		return publicAddressCheck.Fail(s, s.Vantage,
			"the video server on %s is still using its old public address because it has not been restarted", s.Vantage).
			Got("%s", cmp.Or(strings.Join(running.PublicAddresses, ", "), "none")).
			Want("%s", first).
			WithRemedy(restartJanusRemedy)
	case !xnetip.IsPublic(first) && s.inventoryAddress == "":
		finding := publicAddressCheck.Warn(s, s.Vantage,
			"%s advertises a private address, so calls work only inside the local network", s.Vantage).
			Got("%s", first).
			Want("a public address")
		return headline.Mark(finding, "video calls work only locally", "video calls now work from outside")
	}
	return publicAddressCheck.Pass(s, s.Vantage, "%s advertises the address %s", s.Vantage, strings.Join(addresses, ","))
}

// publicAddressFailure returns a failure of the check video.nat.
// If the inventory has a public address for the server, the remedy writes that address to janus.jcfg.
func (s videoServer) publicAddressFailure(format string, args ...any) checks.Finding {
	finding := publicAddressCheck.Fail(s, s.Vantage, format, args...).
		Got("%s", describeConfigValue("nat_1_1_mapping", s.config.PublicAddress)).
		Want("%s", cmp.Or(s.inventoryAddress, "the address at which users reach this node"))
	if s.inventoryAddress == "" {
		return finding
	}

	return finding.WithRemedy(setValueRemedy("nat_1_1_mapping", s.config.PublicAddress, s.inventoryAddress))
}

// judgePortRange checks that the server's UDP ports are forwarded, and that no other server behind the same public
// address uses them. The arguments configs and inventoryAddresses are keyed by node name.
func (s videoServer) judgePortRange(configs map[string]janusConfig, inventoryAddresses map[string]string) checks.Finding {
	const forwardedRange = "20000-40000"

	sharing, position := s.serversSharingPublicAddress(configs, inventoryAddresses)
	suggested := suggestPortRange(position, max(len(sharing), 1))
	withFix := func(finding checks.Finding) checks.Finding {
		return finding.Got("%s", describeConfigValue("rtp_port_range", s.config.PortRange)).
			Want("%s", suggested).
			WithRemedy(setValueRemedy("rtp_port_range", s.config.PortRange, suggested))
	}

	first, last, valid := parsePortRange(valueOrEmpty(s.config.PortRange))
	switch {
	case s.config.PortRange == nil:
		return withFix(udpPortRangeCheck.Fail(s, s.Vantage,
			"%s may use any UDP port for calls, but only ports %s are forwarded", s.Vantage, forwardedRange))
	case !valid:
		return withFix(udpPortRangeCheck.Fail(s, s.Vantage, "the UDP port range configured on %s is not valid", s.Vantage))
	case first < firstForwardedUDPPort || last > lastForwardedUDPPort:
		return withFix(udpPortRangeCheck.Warn(s, s.Vantage,
			"%s uses UDP ports %s-%s, but Carbonio's documentation says to forward only %s", s.Vantage,
			strconv.Itoa(first), strconv.Itoa(last), forwardedRange))
	}

	for _, other := range sharing {
		if other != s.Vantage && configs[other].overlapsPorts(first, last) {
			finding := withFix(udpPortRangeCheck.Fail(s, s.Vantage,
				"%s and %s use the same UDP ports behind one public address, so calls can reach the wrong server", s.Vantage, other))
			return headline.Mark(finding, "video servers share UDP ports", "video servers now have their own ports")
		}
	}
	return udpPortRangeCheck.Pass(s, s.Vantage,
		"%s uses UDP ports %s-%s for calls", s.Vantage, strconv.Itoa(first), strconv.Itoa(last))
}

// serversSharingPublicAddress returns the video servers that have the same public address as s, including s itself,
// and the position of s in that list.
func (s videoServer) serversSharingPublicAddress(
	configs map[string]janusConfig, inventoryAddresses map[string]string,
) (names []string, position int) {
	address := cmp.Or(valueOrEmpty(s.config.PublicAddress), s.inventoryAddress)

	for _, node := range s.topology.NodesWith(platform.ComponentVideo) {
		nodeAddress := cmp.Or(valueOrEmpty(configs[node.Name].PublicAddress), inventoryAddresses[node.Name])
		if node.Name == s.Vantage {
			position = len(names)
		}
		if node.Name == s.Vantage || address != "" && nodeAddress == address {
			names = append(names, node.Name)
		}
	}
	return names, position
}

// overlapsPorts reports whether the UDP port range in janus.jcfg is certain to overlap the given range. If the range in
// janus.jcfg is unknown, it returns true only if the given range is the whole range that the Carbonio manual says to
// forward to the video servers.
func (c janusConfig) overlapsPorts(first, last int) bool {
	from, to, known := parsePortRange(valueOrEmpty(c.PortRange))
	if !known {
		return first == firstForwardedUDPPort && last == lastForwardedUDPPort
	}
	return from <= last && first <= to
}

// suggestPortRange returns an equal share of the forwarded ports for the server at the given position.
// Two servers get 20000-30000 and 30001-40000.
func suggestPortRange(position, servers int) string {
	const width = lastForwardedUDPPort - firstForwardedUDPPort

	first := firstForwardedUDPPort + position*width/servers
	if position > 0 {
		first++
	}
	return fmt.Sprintf("%d-%d", first, firstForwardedUDPPort+(position+1)*width/servers)
}

// parsePortRange parses a range such as "20000-40000". Like Janus, it swaps bounds that are in the wrong order.
func parsePortRange(text string) (first, last int, ok bool) {
	from, to, _ := strings.Cut(text, "-")
	first, firstErr := strconv.Atoi(strings.TrimSpace(from))
	last, lastErr := strconv.Atoi(strings.TrimSpace(to))
	if cmp.Or(firstErr, lastErr) != nil {
		return 0, 0, false
	}

	first, last = min(first, last), max(first, last)
	return first, last, first > 0 && last <= 65535
}

func valueOrEmpty(value *string) string {
	if value == nil {
		return ""
	}
	return *value
}

func describeConfigValue(key string, value *string) string {
	if value == nil {
		return "no value for " + key
	}
	return key + " = " + strconv.Quote(*value)
}
