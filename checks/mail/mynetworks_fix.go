package mail

// This file computes the new value of mynetworks. A fix replaces the whole list, so every finding about it has the same one.

import (
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/read/mynetworks"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/x/xslices"
)

// A mynetworksFix holds all that a run knows about whom one MTA should trust.
type mynetworksFix struct {
	mynetworksData
	scope   checks.Scope
	mta     string
	webmail webmailPaths
	// refusedNodes are the addresses of the platform whose mail the log shows as refused.
	refusedNodes []netip.Addr
}

// remedy returns a sentence for each fault of the list, and the commands that correct them all. These first append the
// old list to a file, because the new one derives from Postfix's copy, and LDAP may have had other entries.
func (f mynetworksFix) remedy() checks.Remedy {
	corrected, advice := f.correct()
	mta := apply.On(f.scope, f.mta)
	byHand := advice.Then(mta.Edit(apply.MyNetworks).OnNode(f.mta))

	// The meaning of a file, a table or an exclusion depends on what the faulty entry beside it has matched.
	if slices.ContainsFunc(f.Networks, isFaultyEntry) && !xslices.All(f.Networks, isAddressOrCIDR) {
		return byHand
	}

	backUp := shell.Commandf("%s >> ~/mynetworks.before-fix.bak", fix.AsZextras("carbonio prov gs %s zimbraMtaMyNetworks", f.mta))
	return advice.Then(mta.Set(apply.MyNetworks, strings.Join(corrected, " "), backUp)).Or(byHand)
}

func isFaultyEntry(entry string) bool {
	return networkIncludesOutsiders(entry) || mynetworks.HasHostBits(entry)
}

// correct returns the new entries, and a sentence for each change.
func (f mynetworksFix) correct() (entries []string, advice checks.Remedy) {
	missing := f.findMissingClients()
	if len(missing) > 0 {
		advice = checks.Fixf("Add the addresses from which webmail and the nodes send to mynetworks (%s). "+
			"If an address has changed, remove the old one.", xslices.Map(missing, netip.Addr.String))
	}

	trusted := f.listPlatformAddresses(f.scope)
	shared, _ := f.classifyPublicEntries(trusted)
	invalid := xslices.Filter(f.Networks, mynetworks.HasHostBits)
	tooWide := slices.Concat(shared, xslices.Filter(f.Networks, isFaultyEntry))

	for _, entry := range invalid {
		network, _ := mynetworks.ParseEntry(entry)
		trusted = append(trusted, network.Addr())
	}
	if len(invalid) > 0 {
		advice = advice.Then(checks.Fixf("Replace %s in mynetworks with single addresses. If every machine in that network "+
			"should be allowed to relay mail, you can use the network address instead.", invalid))
	}
	if len(cluster.Difference(tooWide, invalid)) > 0 {
		advice = advice.Then(checks.Fixf("Replace the public network in mynetworks with the addresses of the nodes. " +
			"Add other machines only if they need to relay mail."))
	}

	entries = xslices.Map(missing, formatSingleAddress)
	if f.GatewaySenders >= minGatewaySenders {
		entries = append(entries, "!"+formatSingleAddress(f.Gateway))
		advice = advice.Then(checks.Fixf("Exclude the gateway from mynetworks. If possible, also make the router keep the " +
			"clients' addresses when it forwards port 25."))
	}
	return append(entries, narrowEntries(f.Networks, tooWide, trusted)...), advice
}

// findMissingClients returns the platform's addresses that mynetworks must have, but lacks.
func (f mynetworksFix) findMissingClients() []netip.Addr {
	isUntrusted := func(client netip.Addr) bool { return f.Networks.Includes(client) == cluster.No }

	missing := slices.Concat(f.findRefusedPaths(f.webmail).clients(), xslices.Filter(f.refusedNodes, isUntrusted))
	if address, isMissing := f.findUntrustedOwnAddress(f.scope.Node(f.mta)); isMissing {
		missing = append(missing, address)
	}
	if len(missing) > 0 && isUntrusted(ipv4Loopback) {
		missing = slices.Insert(missing, 0, ipv4Loopback)
	}
	return xslices.AppendMissing([]netip.Addr{}, missing...)
}

// narrowEntries returns the entries with each that is too wide replaced by the trusted addresses in it.
// The order stays, so exclusions and tables keep their meaning.
func narrowEntries(entries, tooWide []string, trusted []netip.Addr) []string {
	var narrowed []string
	for _, entry := range entries {
		if !slices.Contains(tooWide, entry) {
			narrowed = append(narrowed, entry)
			continue
		}

		network, _ := mynetworks.ParseEntry(entry)
		for _, address := range slices.Concat(loopbackAddresses, trusted) {
			if network.Contains(address) && mynetworks.List(narrowed).Includes(address) != cluster.Yes {
				narrowed = append(narrowed, formatSingleAddress(address))
			}
		}
	}
	return narrowed
}
