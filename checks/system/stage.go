package system

import (
	"cmp"

	"carbonio-check/checks"
	"carbonio-check/internal/model/stage"
	"carbonio-check/internal/probe/installation"
	"carbonio-check/platform"
)

// A nodeInstallation is the stage of a node's installation, with the signs that show it.
type nodeInstallation struct {
	installation.Signs
	basis checks.Origin
	node  string
	stage stage.Stage
}

// findInstallations returns the installation of each node that has observed its signs.
func findInstallations(scope checks.Scope, observations checks.Observations) map[string]nodeInstallation {
	found := map[string]nodeInstallation{}
	for _, probe := range []*checks.LocalProbe[installation.Signs]{leftoversProbe, installationProbe} {
		for result := range probe.Results(observations) {
			if signs, hasData := result.Data(); hasData {
				found[result.Vantage] = nodeInstallation{Signs: signs, basis: result.Origin, node: result.Vantage}
			}
		}
	}
	completeEarlierSigns(scope, observations, found)

	for name, node := range found {
		vantage := scope.Vantage(name)
		node.IsIncomplete = !node.basis.Proof().IsComplete()
		node.stage = cmp.Or(vantage.Stage, node.Stage())

		// A node can be installed without a package, as one that runs only Kafka.
		if node.stage == stage.Clean && vantage.Phase == checks.Health {
			node.stage = stage.Running
		}
		found[name] = node
	}
	return found
}

// completeEarlierSigns adds to the signs of releases up to 0.5.0, which list no packages, what their other probes show.
func completeEarlierSigns(scope checks.Scope, observations checks.Observations, found map[string]nodeInstallation) {
	for result := range packageManagerProbe.Results(observations) {
		if node, isFound := found[result.Vantage]; isFound && !node.HasPackages {
			data, _ := result.Data()
			node.AddPackages(nil, data.Broken)
			node.LockHolders = data.LockHolders
			node.LacksMesh = true
			found[result.Vantage] = node
		}
	}

	for result := range hostnameProbe.Results(observations) {
		data, _ := result.Data()
		node, isFound := found[result.Vantage]
		if isFound && node.Paths == nil && !node.HasCore && data.ServerName != "" && needsBootstrap(scope.Node(result.Vantage)) {
			node.Paths = []string{installation.DataDirs[0], installation.LocalConfigPath}
			found[result.Vantage] = node
		}
	}

	for name, node := range found {
		if node.Packages == nil && node.HasCore {
			// They took it for granted that the node has the packages of its components.
			node.AddPackages(node.MissingPackages(scope.Node(name)), node.Unfinished)
			found[name] = node
		}
	}
}

func needsBootstrap(node platform.Node) bool { return node.Has(installation.MailComponents...) }

// stageOf returns the stage of a node's installation, or "" if it is unknown.
func (in judgeInput) stageOf(node string) stage.Stage {
	return cmp.Or(in.scope.Vantage(node).Stage, in.installations[node].stage)
}
