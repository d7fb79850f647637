package dns

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

// singleServerScope returns the scope of an installed MTA at 10.0.0.1 that is the only node, and has no inventory.
func singleServerScope(name string) checks.Scope {
	node := checkstest.Node(name, "10.0.0.1")
	node.Components = []platform.Component{platform.ComponentMTA}

	return checks.Scope{
		Topology: platform.Topology{Nodes: []platform.Node{node}},
		Vantages: []checks.Vantage{{Node: name, Phase: checks.Health}},
	}
}

// judgeWithResolver returns the findings of the given checks, if the first node's only resolver returned this data.
func judgeWithResolver(t *testing.T, scope checks.Scope, server, data string, wanted ...*checks.Check) []checks.Finding {
	t.Helper()
	suite, err := checks.Assemble(Module)
	require.NoError(t, err)

	observation := func(kind, target, data string) checks.Observation {
		return checks.Observation{
			Subject: Module.Name,
			Kind:    kind,
			Target:  checks.Target[json.RawMessage]{Name: target},
			Vantage: scope.Self().Node,
			Data:    json.RawMessage(data),
		}
	}
	run := runner.MergedRun{Scope: scope, Observations: []checks.Observation{
		observation("configuration", resolvConfPath, `{"servers": ["`+server+`"]}`),
		observation("hosts", hostsPath, `{"`+scope.Self().Node+`": ["10.0.0.1"]}`),
		observation("resolver", server, data),
	}}

	var findings []checks.Finding
	for _, check := range wanted {
		findings = append(findings, xslices.Filter(runner.Judge(suite, run).Findings, func(f checks.Finding) bool {
			return f.Check == check
		})...)
	}
	require.NotEmpty(t, findings)
	return findings
}

func TestDKIMOfAnInternalDomainIsSkipped(t *testing.T) {
	findings := judgeWithResolver(t, singleServerScope("mail.example.test"), "10.0.0.53",
		`{"records": ["A mail.example.test 10.0.0.1"]}`, dkimCheck)

	assert.Equal(t, checks.Skip, findings[0].Status)
	assert.Contains(t, findings[0].Message.String(), "example.test is for internal use only")
}

// Carbonio's manual suggests dnsmasq as a local resolver, which answers from /etc/hosts.
func TestALocalResolverIsEnoughOnlyForASingleServer(t *testing.T) {
	const data = `{"records": ["A mail.example.com 10.0.0.1 local", "PTR 10.0.0.1 mail.example.com local"],
		"answers": [{"type": "MX", "name": "example.com", "rcode": "NOERROR", "values": ["10 mail.example.com"]}]}`

	scope := singleServerScope("mail.example.com")
	for _, finding := range judgeWithResolver(t, scope, "127.0.0.1", data,
		forwardLookupCheck, hostsFileAgreementCheck, reverseLookupCheck, mxCheck) {
		assert.Equal(t, checks.Skip, finding.Status, "%s: %s", finding.Check.ID, finding.Message)
	}

	scope.Topology.Nodes = append(scope.Topology.Nodes, checkstest.Node("mbox1.example.com", "10.0.0.2"))
	assert.Equal(t, checks.Unknown, judgeWithResolver(t, scope, "127.0.0.1", data, forwardLookupCheck)[0].Status)
}

func TestALocalResolverIsSentAQueryThatItMustForward(t *testing.T) {
	asksOutside := func(node, server string) bool {
		files := checkstest.FakeFiles(map[string]string{"etc/resolv.conf": "nameserver " + server + "\n"})
		targets, err := resolverTargets(singleServerScope(node), checks.Host{Files: files})
		require.NoError(t, err)

		questions := targets[0].Ask
		return questions[len(questions)-1].Name == packageRepositoryHostname
	}

	assert.True(t, asksOutside("mail.example.test", "127.0.0.1"))
	assert.False(t, asksOutside("mail.example.test", "10.0.0.53"))
	assert.False(t, asksOutside("mail.example.com", "127.0.0.1"), "the mail records are queried")
}

func TestSenderThatALocalResolverKnowsIsSkipped(t *testing.T) {
	data := `{"helo": "mail.example.com", "addresses": ["203.0.113.5"], "server": "127.0.0.1", "answers": [
		{"type": "PTR", "name": "203.0.113.5", "rcode": "NOERROR", "values": ["mail.example.com"], "local": true}]}`
	observations := []checks.Observation{{Subject: Module.Name, Kind: "outgoing", Vantage: "mail.example.com", Data: []byte(data)}}

	findings, _ := checkstest.RunJudge(Module, singleServerScope("mail.example.com"), observations)
	require.Len(t, findings, 1)
	assert.Equal(t, checks.Skip, findings[0].Status)
}

func TestDiscoveredNames(t *testing.T) {
	const data = `{"records": ["A mail.example.com 10.0.0.1", "PTR 10.0.0.9 kafka1.example.com", "A webmail.example.lan 10.0.0.1"]}`

	scope := singleServerScope("mail.example.com")
	scope.Topology.Discovery = &platform.Discovery{WebmailHostname: "webmail.example.lan"}
	broker := checkstest.Node("10.0.0.9", "10.0.0.9")
	broker.AddressFrom = platform.AddressFromConfiguration
	scope.Topology.Nodes = append(scope.Topology.Nodes, broker)

	assert.Equal(t, checks.Skip, judgeWithResolver(t, scope, "10.0.0.53", data, reverseLookupCheck)[0].Status)
	assert.Equal(t, checks.Skip, judgeWithResolver(t, scope, "10.0.0.53", data, webmailNameCheck)[0].Status)
}
