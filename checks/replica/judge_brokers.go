package replica

import (
	"fmt"
	"net"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/peer"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/errortext"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const kafkaPort = 9092

type brokersResult = checks.LocalResult[brokersData]

// judgeBrokers returns a finding for each configured broker that this mailstore cannot reach, and one on whether the
// configured brokers are the Kafka nodes of the inventory.
func judgeBrokers(scope checks.Scope, result brokersResult) []checks.Finding {
	if !result.Proof().IsComplete() {
		return []checks.Finding{brokersCheck.UnknownFromProbe(result, result.Target.Name)}
	}

	data, _ := result.Data()
	kafkaNodes := scope.Topology.NodesWith(platform.ComponentKafka)

	var findings []checks.Finding
	for _, broker := range data.Brokers {
		finding, unreachable := judgeBrokerConnection(result, broker)
		if !unreachable {
			continue
		}

		if i := slices.IndexFunc(kafkaNodes, broker.isOnNode); i >= 0 {
			finding = finding.CausedBy(address.Port(kafkaNodes[i].Name, kafkaPort))
		}
		findings = append(findings, finding)
	}
	return append(findings, judgeBrokerList(scope, result))
}

// judgeBrokerConnection returns a finding and true if the connection to a broker did not succeed.
func judgeBrokerConnection(result brokersResult, broker configuredBroker) (checks.Finding, bool) {
	if broker.DialError != "" {
		return brokersCheck.Unknown(result, broker.Address,
			"the connection to the Kafka broker %s could not be tested because %s", broker.Address, errortext.Clause(broker.DialError)), true
	}
	if broker.Contact.State == peer.Open {
		return checks.Finding{}, false
	}

	remedy := checks.Fixf("Find out where the connection fails.").InspectHere("carbonio-check network.port kafka")
	return brokersCheck.Fail(result, broker.Address, "the Kafka broker %s %s", broker.Address, broker.Contact).
		WithRemedy(remedy), true
}

// judgeBrokerList returns a finding on whether Carbonio's list of brokers matches the platform's Kafka nodes.
func judgeBrokerList(scope checks.Scope, result brokersResult) checks.Finding {
	target := result.Target.Name
	data, _ := result.Data()
	kafkaNodes := scope.Topology.NodesWith(platform.ComponentKafka)

	expected := xslices.Map(kafkaNodes, formatBrokerAddress)
	setBrokers := func(addresses []string) shell.Command {
		return fix.AsZextras("carbonio config set global brokers %s", strings.Join(addresses, ","))
	}

	if len(data.Brokers) == 0 {
		finding := brokersCheck.Fail(result, target, "no Kafka brokers are configured in Carbonio, so no mailboxes are replicated").
			Want("%s", multiline.Join(expected)).
			WithRemedy(checks.Fixf("Configure the list of Kafka brokers in Carbonio.").RunOn(result.Vantage, "%s", setBrokers(expected)))
		return headline.Mark(finding, "Carbonio lists no Kafka brokers", "Carbonio now lists Kafka brokers")
	}

	var configured, missing, foreign []string
	for _, broker := range data.Brokers {
		configured = append(configured, broker.Address)
		if scope.Topology.Inventory != nil && !slices.ContainsFunc(kafkaNodes, broker.isOnNode) {
			foreign = append(foreign, broker.Address)
		}
	}
	for _, node := range kafkaNodes {
		if !slices.ContainsFunc(data.Brokers, func(broker configuredBroker) bool { return broker.isOnNode(node) }) {
			missing = append(missing, formatBrokerAddress(node))
		}
	}

	var finding checks.Finding
	switch {
	case len(missing) > 0:
		finding = brokersCheck.Warn(result, target,
			"Carbonio's list of Kafka brokers is missing %s, so replication will stop if the others fail",
			english.List(missing)).
			WithRemedy(checks.Fixf("Add the missing brokers to Carbonio's list.").
				RunOn(result.Vantage, "%s", setBrokers(slices.Concat(configured, missing))))
		finding = headline.Mark(finding,
			fmt.Sprintf("Carbonio lists %d of %d Kafka brokers", len(expected)-len(missing), len(expected)), "Carbonio now lists all Kafka brokers")
	case len(foreign) > 0:
		finding = brokersCheck.Warn(result, target,
			"Carbonio's list of Kafka brokers includes %s, but the inventory does not", english.List(foreign)).
			WithRemedy(checks.Fixf("If the broker is still in use, add it to the inventory. Otherwise, remove it from " +
				"Carbonio's global setting \"brokers\"."))
		finding = headline.Mark(finding, "Carbonio lists an unknown Kafka broker", "Carbonio's Kafka brokers are all known now")
	default:
		finding = brokersCheck.Pass(result, target, "Carbonio is configured with the %s", english.Named("Kafka broker", configured))
	}
	return finding.Got("%s", multiline.Join(configured)).Want("%s", multiline.Join(expected))
}

func formatBrokerAddress(node platform.Node) string {
	return fmt.Sprintf("%s:%d", node.Name, kafkaPort)
}

// isOnNode reports whether the broker's address has the node's full name, short name or IP address.
func (b configuredBroker) isOnNode(node platform.Node) bool {
	host, _, err := net.SplitHostPort(b.Address)
	return err == nil && (matchesNodeName(host, node.Name) || node.Address.IsValid() && host == node.Address.String())
}
