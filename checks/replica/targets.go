package replica

import (
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

type plainTarget = checks.Target[checks.NoParams]

// mayReplicate reports whether the platform has Kafka and at least two mailstores.
// Without an inventory it returns true, and Carbonio's own configuration later shows whether replication is set up.
func mayReplicate(scope checks.Scope) bool {
	topology := scope.Topology
	return topology.Inventory == nil ||
		len(topology.NodesWith(platform.ComponentMailstore)) > 1 && len(topology.NodesWith(platform.ComponentKafka)) > 0
}

// platformWideTarget returns a function that lists a probe's only target, for something that all mailstores share, such
// as the licence.
func platformWideTarget(name string) func(checks.Scope, checks.Host) ([]plainTarget, error) {
	return func(scope checks.Scope, _ checks.Host) ([]plainTarget, error) {
		if !mayReplicate(scope) {
			return nil, nil
		}
		return []plainTarget{{Name: name}}, nil
	}
}

// replicaSubcommand returns the subcommand of the carbonio tool that manages replicas on the local node's release.
func replicaSubcommand(scope checks.Scope) string {
	if scope.Self().Release.Before(platform.Release25_9) {
		return "ha"
	}
	return "MailReplica"
}

// serviceParams tells the service probe which subcommand of the carbonio tool to run.
type serviceParams struct {
	Command string `json:"command"`
}

// serviceTargets returns the local node as the only target if the platform may replicate mailboxes.
func serviceTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[serviceParams], error) {
	if !mayReplicate(scope) {
		return nil, nil
	}

	self := scope.Self().Node
	params := serviceParams{Command: replicaSubcommand(scope)}
	return []checks.Target[serviceParams]{{Name: self, Node: self, Ask: params}}, nil
}

// accountsParams holds the limits by which the accounts probe classifies each account.
type accountsParams struct {
	// Command is the subcommand of the carbonio tool: "ha" or "MailReplica".
	Command string `json:"command"`
	// MaxLag is the number of changes that a replica may be behind.
	MaxLag int `json:"lag"`
	// Mailstores lists all mailstores of the inventory. It is empty if there is no inventory.
	Mailstores []string `json:"mailstores,omitempty"`
}

// accountTargets returns the mailstore whose accounts are probed: the local one, or the one named by the flag --of,
// which may be down.
//
// Each mailstore probes only its own accounts. Carbonio's command getAccountStatus could list those of the whole
// platform, but every mailstore would then start a JVM that loads all accounts.
func accountTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[accountsParams], error) {
	if !mayReplicate(scope) {
		return nil, nil
	}

	params := accountsParams{Command: replicaSubcommand(scope), MaxLag: maxLagSetting.Value(scope)}
	if scope.Topology.Inventory != nil {
		params.Mailstores = xslices.Map(scope.Topology.NodesWith(platform.ComponentMailstore),
			func(n platform.Node) string {
				return n.Name
			})
	}

	mailstore := scope.Self().Node
	if requested := mailstoreSetting.Value(scope); requested != "" {
		candidates := params.Mailstores
		if len(candidates) == 0 && platform.IsValidFQDN(requested) {
			candidates = []string{requested}
		}

		i := slices.IndexFunc(candidates, func(candidate string) bool { return matchesNodeName(requested, candidate) })
		if i < 0 {
			return nil, fmt.Errorf("--of %s: no such mailstore: want one of %s", requested,
				strings.Join(candidates, ", "))
		}
		mailstore = candidates[i]
	}
	return []checks.Target[accountsParams]{{Name: mailstore, Node: mailstore, Ask: params}}, nil
}

// matchesNodeName reports whether name is the node's full or short host name, ignoring case.
func matchesNodeName(name, node string) bool {
	shortName, _, _ := strings.Cut(node, ".")
	return strings.EqualFold(name, node) || strings.EqualFold(name, shortName)
}

// habeatTargets returns habeat's configuration file, if there is one. It tries habeat's default path first, and then
// the path in the Carbonio manual.
func habeatTargets(_ checks.Scope, host checks.Host) ([]plainTarget, error) {
	for _, path := range []string{"/etc/habeat/habeat.yml", "/etc/hamon/habeat.yml"} {
		if exists, err := host.Exists(path); err != nil || exists {
			return []plainTarget{{Name: path}}, err
		}
	}
	return nil, nil
}

// activateTargets returns the script activateReplica, if it is installed.
func activateTargets(_ checks.Scope, host checks.Host) ([]plainTarget, error) {
	if exists, err := host.Exists(activateScriptPath); !exists {
		return nil, err
	}
	return []plainTarget{{Name: activateScriptPath}}, nil
}
