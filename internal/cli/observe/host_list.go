package observe

// This file accepts a list of names in the forms in which people type it.

import (
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/dns"
	"carbonio-check/checks/network"
	"carbonio-check/internal/words/hostlist"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/machine"
	"carbonio-check/platform"
)

// NameListedHosts returns the values of -i with a full name for each item of a list, as Ansible and the nodes need it.
func NameListedHosts(sources []string) ([]string, error) {
	host, err := machine.FilesOnlyHost("/")
	if err != nil {
		return nil, err
	}
	return nameListedHosts(host, sources), nil
}

func nameListedHosts(host checks.Host, sources []string) []string {
	return xslices.Map(sources, func(source string) string {
		items := hostlist.Split(source)
		if !hostlist.Is(source) || len(items) == 0 {
			return source
		}

		lines := readHostsFile(host)
		return hostlist.Join(xslices.Map(items, func(item string) string { return fullNameOf(item, lines) }))
	})
}

// fullNameOf returns a name without its final dot, or the first full name that /etc/hosts has for an address. It returns
// any other item unchanged.
func fullNameOf(item string, lines []platform.HostsLine) string {
	address, err := netip.ParseAddr(item)
	if err != nil {
		return strings.TrimSuffix(item, ".")
	}

	for _, line := range lines {
		if i := slices.IndexFunc(line.Names, platform.IsValidFQDN); i >= 0 && line.Address == address && !address.IsLoopback() {
			return line.Names[i]
		}
	}
	return item
}

// withThisMachine returns a list of names that also has this machine, if the run only tests the way from here to the
// listed hosts. People then name only the hosts that they would ping or look up.
func (b scopeBuilder) withThisMachine(inventory *platform.Inventory, hostname string) (*platform.Inventory, error) {
	asksAboutOthers := inventory != nil && inventory.IsHostList && b.opts.NodeName == "" && b.opts.FleetRequest == nil &&
		b.selection.HasOnlyModules(network.Module.Name, dns.Module.Name)
	if !asksAboutOthers || !platform.IsValidFQDN(hostname) {
		return inventory, nil
	}

	if _, isListed := findNodeName(inventory.Topology(), hostname); isListed {
		return inventory, nil
	}
	return platform.ReadInventory(hostname + "," + inventory.File)
}
