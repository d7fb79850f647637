package dns_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/fakedns"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

var hosterNodes = []string{"core.acme.net", "mbox.acme.net", "video.acme.net"}

// A hosterCase is a platform whose nodes have the addresses 10.0.0.N in /etc/hosts and 203.0.113.N in DNS. By default, each
// node has both on its interfaces, only the public ones have PTR records, and Carbonio is not installed.
type hosterCase struct {
	// isLocalRun is set if only core runs the checks.
	isLocalRun  bool
	isInstalled bool
	// moreOwn are further addresses of every node.
	moreOwn  string
	changes  fakedns.Zone
	settings checks.Settings
	// route is core's observation of how its Postfix reaches mbox.
	route string

	problems []string
	shows    []string
}

func (c hosterCase) judge(t *testing.T, nodeSource string) []checks.Finding {
	t.Helper()
	zone := fakedns.ZoneFromRecords(map[string][]string{
		"acme.net":        {"MX 10 core.acme.net.", `TXT "v=spf1 mx -all"`},
		"_dmarc.acme.net": {dmarcCheck},
		"repo.zextras.io": {"A 198.51.100.1"},
	})
	hosts := "127.0.0.1 localhost\n"
	for i, name := range hosterNodes {
		hosts += fmt.Sprintf("10.0.0.%d %s\n", i+1, name)
		zone[name] = records(fmt.Sprint("A 203.0.113.", i+1))
		zone[fakedns.ReverseName(fmt.Sprint("203.0.113.", i+1))] = records("PTR " + name + ".")
	}
	maps.Copy(zone, c.changes)

	scope := checks.Scope{
		Release:  platform.Newest,
		Topology: platform.TopologyWithoutInventory(hosterNodes[0], nil, platform.ParseHosts(hosts)),
		Settings: healthyScope().Settings,
	}
	maps.Copy(scope.Settings, c.settings)
	switch nodeSource {
	case "names":
		scope.Topology.Assumed, scope.Topology.HostList = "", &platform.Inventory{IsHostList: true}
	case "inventory":
		scope.Topology.Assumed, scope.Topology.Inventory = "", &platform.Inventory{}
	}

	var observations []checks.Observation
	for i, name := range hosterNodes {
		if c.isLocalRun && i > 0 {
			break
		}

		local := scope
		local.Vantages = []checks.Vantage{{Node: name, Phase: checks.Preinstall}}
		observations = append(observations, observeScenario(t, local, scenario{
			zones: onOneResolver(zone),
			files: map[string]string{"etc/hosts": hosts},
			own:   fmt.Sprintf("10.0.0.%d/24 203.0.113.%[1]d/24 %s", i+1, c.moreOwn),
		})...)

		if c.isInstalled {
			local.Vantages[0].Phase = checks.Health
		}
		scope.Vantages = append(scope.Vantages, local.Vantages...)
	}
	if c.route != "" {
		route := checks.Observation{Subject: "dns", Kind: "lmtp", Vantage: hosterNodes[0], Data: json.RawMessage(c.route)}
		observations = append(observations, route)
	}

	return judgeServer(t, scope, observations)
}

const (
	unseenMbox  = "warn dns.forward mbox.acme.net"
	unseenVideo = "warn dns.forward video.acme.net"
	brokenRoute = `[{"mailstore": "mbox.acme.net", "uses_dns": true, "address": "203.0.113.2",
		"public": {"state": "silent"}, "private": {"state": "open"}}]`
)

var hosterCases = map[string]hosterCase{
	"healthy": {
		shows: []string{"skip dns.hosts-agree [mbox.acme.net]", "the PTR record for 203.0.113.2 points to mbox.acme.net"},
	},
	"healthy and installed":      {isInstalled: true},
	"healthy with both in DNS":   {changes: fakedns.Zone{"mbox.acme.net": records("A 10.0.0.2", "A 203.0.113.2")}},
	"one node sees only its own": {isLocalRun: true, problems: []string{unseenMbox, unseenVideo}, shows: []string{"carbonio-check fleet"}},
	"one installed node":         {isLocalRun: true, isInstalled: true, problems: []string{unseenMbox, unseenVideo}},

	"a public address has no PTR record": {
		changes:  fakedns.Zone{fakedns.ReverseName("203.0.113.2"): noSuchRecord},
		problems: []string{"fail dns.reverse mbox.acme.net"},
		shows:    []string{"set the PTR record of 203.0.113.2 to mbox.acme.net"},
	},
	"with a relay, no PTR record is needed": {
		changes:  fakedns.Zone{fakedns.ReverseName("203.0.113.2"): noSuchRecord},
		settings: checks.Settings{"relay_host": "smtp.filter.org"},
	},
	"an address that may not be the node's has no PTR record": {
		isLocalRun: true,
		changes:    fakedns.Zone{fakedns.ReverseName("203.0.113.2"): noSuchRecord},
		problems:   []string{unseenMbox, unseenVideo},
	},
	"two records are swapped": {
		changes:  fakedns.Zone{"mbox.acme.net": records("A 203.0.113.3"), "video.acme.net": records("A 203.0.113.2")},
		problems: []string{"fail dns.forward mbox.acme.net", "fail dns.forward video.acme.net", "warn dns.reverse nodes at 10.0.0.53"},
	},
	"one node sees two swapped records": {
		isLocalRun: true,
		changes:    fakedns.Zone{"mbox.acme.net": records("A 10.0.0.3"), "video.acme.net": records("A 10.0.0.2")},
		problems:   []string{"fail dns.forward mbox.acme.net", "fail dns.forward video.acme.net", "warn dns.reverse nodes at 10.0.0.53"},
	},
	"a record has the address of a bridge that every node has": {
		moreOwn:  "172.17.0.1/16",
		changes:  fakedns.Zone{"mbox.acme.net": records("A 172.17.0.1")},
		problems: []string{"fail dns.hosts-agree mbox.acme.net", "warn dns.reverse mbox.acme.net"},
	},
	"Postfix cannot reach port 7025 at the public address": {
		isInstalled: true, route: brokenRoute,
		problems: []string{"fail dns.forward mbox.acme.net"},
		shows:    []string{"203.0.113.2:7025 is not responding"},
	},
	"one node sees that Postfix cannot reach port 7025": {
		isLocalRun: true, isInstalled: true, route: brokenRoute,
		problems: []string{"fail dns.forward mbox.acme.net", unseenVideo},
	},
}

func TestNodesWithTwoAddresses(t *testing.T) {
	for name, test := range hosterCases {
		for _, nodeSource := range []string{"names", "inventory"} {
			t.Run(name+"/"+nodeSource, func(t *testing.T) {
				findings := test.judge(t, nodeSource)
				rendered := checkstest.RenderFindings(findings)

				assert.ElementsMatch(t, test.problems, xslices.SortedUnique(listProblems(findings)), rendered)
				for _, text := range test.shows {
					assert.Contains(t, rendered, text)
				}
			})
		}
	}
}

func TestPeersWithUnseenAddressesShareOneFix(t *testing.T) {
	for _, nodeSource := range []string{"names", "inventory", "/etc/hosts"} {
		findings := hosterCase{isLocalRun: true}.judge(t, nodeSource)
		require.Equal(t, []string{unseenMbox, unseenVideo}, listProblems(findings), checkstest.RenderFindings(findings))

		warnings := xslices.Filter(findings, func(f checks.Finding) bool { return f.Status == checks.Warn })
		assert.Equal(t, warnings[0].Remedy.String(), warnings[1].Remedy.String())
	}
}

func TestPTRRecordsShowSwappedPeersToOneNode(t *testing.T) {
	swapped := hosterCases["two records are swapped"]
	swapped.isLocalRun = true

	problems := listProblems(swapped.judge(t, "inventory"))
	assert.Subset(t, problems, []string{"fail dns.forward mbox.acme.net", "fail dns.forward video.acme.net"})
}
