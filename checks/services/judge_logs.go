package services

import (
	"fmt"
	"net/netip"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/firewall"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// judgeLogs returns the findings on all logs. A fault that several logs of a node show is reported once.
func judgeLogs(scope checks.Scope, observations checks.Observations) []checks.Finding {
	var findings []checks.Finding
	for result := range logProbe.Results(observations) {
		for _, finding := range judgeLog(scope, result) {
			isReported := slices.ContainsFunc(findings, func(earlier checks.Finding) bool {
				return earlier.Vantage == finding.Vantage && earlier.Target == finding.Target
			})
			if !isReported {
				findings = append(findings, finding)
			}
		}
	}
	return findings
}

// judgeLog returns a warning for each known fault message that was found in a log, or a pass if there is none.
func judgeLog(scope checks.Scope, result checks.ProbeResult[logSource, []logSignatureMatch]) []checks.Finding {
	logName, node := result.Target.Name, result.Vantage
	target := checks.ServiceTarget(logName, node)
	if !result.Proof().IsComplete() {
		return []checks.Finding{logsCheck.UnknownFromProbe(result, target)}
	}

	matches, _ := result.Data()
	var findings []checks.Finding
	for _, signature := range logSignatures {
		i := slices.IndexFunc(matches, func(match logSignatureMatch) bool { return match.Pattern == signature.pattern })
		if i < 0 || signature.log != result.Target.Ask {
			continue
		}

		finding := logsCheck.Warn(result, signature.pattern,
			"%s: %s (logged %s)", node, signature.meaning, formatOccurrences(matches[i].Count)).
			Got("%s", checks.Amount(matches[i].LastLine)).
			WithEvidence("log", "%s", logName).
			Want("no such line").
			WithSources(signature.source).
			WithRemedy(signature.remedy)
		if signature.blockedPort != (firewall.PortRange{}) {
			finding = finding.WithRemedy(openPortRemedy(scope, node, signature.blockedPort).Then(signature.remedy))
		}
		if signature.needsDatabase {
			finding = finding.CausedBy(databaseCauses(scope)...)
		}
		findings = append(findings, finding)
	}

	if len(findings) > 0 {
		return findings
	}
	return []checks.Finding{logsCheck.Pass(result, target, "%s of %s shows no known fault", logName, node)}
}

// openPortRemedy returns the commands that open a port of a node to the other nodes.
func openPortRemedy(scope checks.Scope, node string, port firewall.PortRange) checks.Remedy {
	others := xslices.Filter(scope.Topology.Nodes, func(other platform.Node) bool { return other.Name != node })

	return firewall.OpenPorts{
		Firewall: firewall.State{}.OrUsualFor(scope.Vantage(node).OS),
		Address:  scope.Node(node).Address,
		Sources:  xslices.Map(others, func(other platform.Node) netip.Addr { return other.Address }),
		Ports:    []firewall.PortRange{port},
	}.Remedy()
}

// formatOccurrences returns "once", or a text such as "3 times".
func formatOccurrences(count int) checks.Amount {
	if count == 1 {
		return "once"
	}
	return checks.Amount(fmt.Sprintf("%d times", count))
}
