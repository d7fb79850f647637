package mail

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"net/netip"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/paste"
	"carbonio-check/platform"
)

// judgeSingleServer returns the finding on mynetworks for a single server whose address comes from the given source.
func judgeSingleServer(addressFrom, networks, ownAddresses string) checks.Finding {
	node := checkstest.Node("mail.example.com", "10.0.0.11", platform.ComponentMTA)
	node.AddressFrom = addressFrom

	data, _ := json.Marshal(map[string][]string{"networks": strings.Fields(networks), "own_addresses": strings.Fields(ownAddresses)})
	findings, _ := judge(checkstest.Scope(node), checks.NewObservations([]checks.Observation{
		{Kind: mynetworksProbe.Kind, Target: checks.Target[json.RawMessage]{Name: node.Name}, Data: data},
	}))
	return findings[0]
}

func TestMynetworks(t *testing.T) {
	const own = "10.0.0.11 93.184.216.34 2a01:db8:1:2::11"

	// Each case has the value that the fix sets, or "" if there is no warning.
	for networks, corrected := range map[string]string{
		"127.0.0.0/8 [::1]/128 10.0.0.0/24 [fe80::]/64":           "",
		"10.0.0.0/8 172.16.0.0/12 100.64.0.0/10 [fd00::]/8":       "",
		"10.0.0.11 [::ffff:127.0.0.0]/104":                        "",
		"10.0.0.11 93.184.216.34/32 93.184.216.99 [2a01:db8::9]":  "",
		"10.0.0.11 93.184.216.32/30":                              "",
		"10.0.0.11 [2a01:db8:1:2::]/64":                           "",
		"10.0.0.11 !93.184.0.0/16 93.184.216.0/24":                "",
		"127.0.0.0/8 cidr:/opt/zextras/conf/networks":             "",
		"127.0.0.0/8 /opt/zextras/conf/networks mail.example.com": "",

		"10.0.0.11 93.184.216.0/24":                   "10.0.0.11 93.184.216.34/32",
		"10.0.0.11 93.184.216.32/29":                  "10.0.0.11 93.184.216.34/32",
		"10.0.0.11 93.184.217.0/28":                   "10.0.0.11",
		"10.0.0.0/7":                                  "10.0.0.11/32",
		"10.0.0.11 172.0.0.0/8":                       "10.0.0.11",
		"10.0.0.11 [2a01:db8::]/32":                   "10.0.0.11 [2a01:db8:1:2::11]/128",
		"10.0.0.11 [::]/0":                            "10.0.0.11 [::1]/128 [2a01:db8:1:2::11]/128",
		"10.0.0.11 !93.184.216.1 93.184.216.0/24 /f":  "10.0.0.11 !93.184.216.1 93.184.216.34/32 /f",
		"10.0.0.11 93.184.216.0/24 !93.184.216.0/24":  "10.0.0.11 93.184.216.34/32 !93.184.216.0/24",
		"127.0.0.0/8":                                 "10.0.0.11/32 127.0.0.0/8",
		"127.0.0.0/8 10.0.0.12/32 93.184.216.34":      "10.0.0.11/32 127.0.0.0/8 10.0.0.12/32 93.184.216.34",
		"127.0.0.0/8 !10.0.0.0/28 10.0.0.0/24":        "10.0.0.11/32 127.0.0.0/8 !10.0.0.0/28 10.0.0.0/24",
		"127.0.0.0/8 192.168.1.0/24 93.184.216.32/27": "10.0.0.11/32 127.0.0.0/8 192.168.1.0/24 93.184.216.34/32",
	} {
		finding := judgeSingleServer("/etc/hosts", networks, own)
		if corrected == "" {
			assert.Equal(t, checks.Skip, finding.Status, "%s: %s", networks, finding.Message)
			continue
		}

		assert.Equal(t, checks.Warn, finding.Status, networks)
		unquoted := strings.NewReplacer(`\`, "", "'", "", `"`, "").Replace(paste.Unwrap(finding.Remedy.String()))
		assert.Contains(t, unquoted, "zimbraMtaMyNetworks "+corrected+" &&\n", networks)
		assert.Equal(t, checks.Skip, judgeSingleServer("/etc/hosts", corrected, own).Status, "after the fix of %s", networks)
	}
}

// Each combination of faults gets one list, in which no later run finds another.
func TestOneFixCorrectsAllOfMynetworks(t *testing.T) {
	const own = "10.0.0.11 93.184.216.34"
	entries := []string{"127.0.0.0/8", "192.168.1.7/24", "93.184.216.0/24", "192.0.0.0/8", "10.0.0.0/24"}
	newValue := regexp.MustCompile(`prov ms \S+ zimbraMtaMyNetworks '?([^'"]+)`)

	for subset := 1; subset < 1<<len(entries); subset++ {
		var networks string
		for i, entry := range entries {
			if subset>>i&1 == 1 {
				networks += entry + " "
			}
		}

		if match := newValue.FindStringSubmatch(paste.Unwrap(judgeSingleServer("/etc/hosts", networks, own).Remedy.String())); match != nil {
			networks = match[1]
		}
		assert.Equal(t, checks.Skip, judgeSingleServer("/etc/hosts", networks, own).Status, networks)
	}
}

func TestSingleForeignAddressesAreListed(t *testing.T) {
	finding := judgeSingleServer("/etc/hosts", "10.0.0.11 93.184.216.34 93.184.216.99", "10.0.0.11 93.184.216.34")
	assert.Equal(t, "93.184.216.99", finding.Evidence["not nodes"].String())
}

func TestOnlyAnAddressThatTheNodeUsesMustBeTrusted(t *testing.T) {
	for _, test := range []struct {
		addressFrom, own string
		want             checks.Status
	}{
		{"ansible_host", "10.0.0.11 192.168.1.5", checks.Skip}, // The inventory has the address of a management network.
		{"DNS", "192.168.1.5", checks.Skip},                    // DNS has the address of a NAT router.
		{"DNS", "", checks.Skip},                               // An old observation has no addresses.
		{"/etc/hosts", "", checks.Warn},
		{"DNS", "192.168.2.5", checks.Warn},
	} {
		assert.Equal(t, test.want, judgeSingleServer(test.addressFrom, "127.0.0.0/8 192.168.1.0/24", test.own).Status, test)
	}
}

func TestTheGatewayIsMentionedOnlyIfOutsideMailComesFromIt(t *testing.T) {
	messages := func(client, sender string) string {
		return repeatNumbered(5, logged(time.Minute, "smtpd", "A#: client="+client)+
			logged(time.Minute, "qmgr", "A#: from=<"+sender+">, size=300, nrcpt=1 (queue active)"))
	}
	const gateway, subnet = "unknown[10.0.0.1]", "10.0.0.0/24"

	for name, test := range map[string]struct {
		networks, log string
		want          checks.Status
	}{
		"no log":                       {subnet, "", checks.Skip},
		"outsiders of one domain":      {subnet, messages(gateway, "a#@example.org"), checks.Warn},
		"outsiders of many domains":    {subnet, messages(gateway, "a@d#.example.org"), checks.Warn},
		"the router's own alerts":      {subnet, messages(gateway, "router@example.org"), checks.Skip},
		"printers behind the gateway":  {subnet, messages(gateway, "printer#@example.com"), checks.Skip},
		"users who have logged in":     {subnet, messages(gateway+", sasl_method=PLAIN", "a#@example.org"), checks.Skip},
		"the router keeps the address": {subnet, messages("unknown[192.0.2.7]", "a#@example.org"), checks.Skip},
		"the gateway is excluded":      {"!10.0.0.1/32 " + subnet, messages(gateway, "a#@example.org"), checks.Skip},
	} {
		host := mtaWithLog(test.log, map[string]string{
			carbonio.PostconfPath + " -x mynetworks": "mynetworks = " + test.networks,
			carbonio.PostconfPath + " -x virtual_mailbox_domains virtual_alias_domains mydestination": "virtual_mailbox_domains = " +
				"example.com\nvirtual_alias_domains =\nmydestination =\n",
		})
		host.Files.(fstest.MapFS)["proc/net/route"] = &fstest.MapFile{Data: fmt.Appendf(nil,
			"eth0\t00000000\t%08X\t0003\t0\t0\t0\t00000000\t0\t0\t0\n", binary.NativeEndian.Uint32(netip.MustParseAddr("10.0.0.1").AsSlice()))}

		finding := findingOnMTA(t, openRelayCheck, host)
		assert.Equal(t, test.want, finding.Status, "%s: %s", name, finding.Message)
		assert.Equal(t, test.want == checks.Warn, strings.Contains(paste.Unwrap(finding.Remedy.String()), "!10.0.0.1/32"), name)
	}
}
