package replica

import (
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

type targetWithoutParams = checks.Target[checks.NoParams]

// platformMayReplicate reports whether the platform may have Carbonio Advanced, Kafka and at least two mailstores.
// Only an inventory rules out Kafka. Without one, Carbonio's own configuration later shows whether replication is set up.
func platformMayReplicate(scope checks.Scope) bool {
	if scope.Edition() == checks.EditionCommunity {
		return false
	}

	topology := scope.Topology
	if topology.KnowsAllNodesWith(platform.ComponentMailstore) && len(topology.NodesWith(platform.ComponentMailstore)) < 2 {
		return false
	}
	return topology.Inventory == nil || len(topology.NodesWith(platform.ComponentKafka)) > 0
}

// licenceParams tells the judge of the licence which warnings it must give itself.
type licenceParams struct {
	// OnlyReplication is set if advanced.licence is selected too, which warns of the licence's end and of its seats.
	OnlyReplication bool `json:"only_replication,omitempty"`
}

// licenceTargets returns the licence as the only target, or none if the platform cannot replicate mailboxes.
func licenceTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[licenceParams], error) {
	if !platformMayReplicate(scope) {
		return nil, nil
	}

	params := licenceParams{OnlyReplication: scope.IsSelected(checks.AdvancedLicenceID)}
	return []checks.Target[licenceParams]{{Name: "licence", Ask: params}}, nil
}

// platformWideTargetFunc returns a function that lists what a probe examines, for something that all mailstores share,
// such as the brokers. The list has a single item with the given name. It is empty if the platform cannot replicate
// mailboxes.
func platformWideTargetFunc(name string) func(checks.Scope, checks.Host) ([]targetWithoutParams, error) {
	return func(scope checks.Scope, _ checks.Host) ([]targetWithoutParams, error) {
		if !platformMayReplicate(scope) {
			return nil, nil
		}
		return []targetWithoutParams{{Name: name}}, nil
	}
}

// replicaSubcommand returns the subcommand of the carbonio tool that manages replicas on the local node's release.
func replicaSubcommand(scope checks.Scope) string {
	if scope.Self().Release.Before(platform.Release25_9) {
		return "ha"
	}
	return "MailReplica"
}

// replicationServiceParams tells the service probe which subcommand of the carbonio tool to run.
type replicationServiceParams struct {
	Command string `json:"command"`
}

// replicationServiceTargets lists the nodes whose replication service the probe examines. That is the local node if the
// platform may replicate mailboxes, and no node otherwise.
func replicationServiceTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[replicationServiceParams], error) {
	if !platformMayReplicate(scope) {
		return nil, nil
	}

	self := scope.Self().Node
	params := replicationServiceParams{Command: replicaSubcommand(scope)}
	return []checks.Target[replicationServiceParams]{{Name: self, Node: self, Ask: params}}, nil
}

// accountsParams holds the limits by which the accounts probe classifies each account.
type accountsParams struct {
	// Command is the subcommand of the carbonio tool: "ha" or "MailReplica".
	Command string `json:"command"`
	// MaxLag is the number of changes that a replica may be behind.
	MaxLag int `json:"lag"`
	// Mailstores lists all mailstores of the platform. It is empty if they are not all known.
	Mailstores []string `json:"mailstores,omitempty"`
}

// accountTargets lists what the accounts probe examines: a single item for one mailstore.
//
// By default each mailstore probes only its own accounts. The flag --of names another mailstore instead, which may be
// down. Carbonio's command getAccountStatus could list those of the whole platform, but every mailstore would then
// start a JVM that loads all accounts.
func accountTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[accountsParams], error) {
	if !platformMayReplicate(scope) {
		return nil, nil
	}

	params := accountsParams{Command: replicaSubcommand(scope), MaxLag: maxLagSetting.Value(scope)}
	if scope.Topology.KnowsAllNodesWith(platform.ComponentMailstore) {
		params.Mailstores = xslices.Map(scope.Topology.NodesWith(platform.ComponentMailstore),
			func(n platform.Node) string {
				return n.Name
			})
	}

	mailstore := scope.Self().Node
	if requested := targetMailstoreSetting.Value(scope); requested != "" {
		candidates := params.Mailstores
		if len(candidates) == 0 && platform.IsValidFQDN(requested) {
			candidates = []string{requested}
		}

		i := slices.IndexFunc(candidates, func(candidate string) bool { return matchesNodeName(requested, candidate) })
		if i < 0 {
			return nil, fmt.Errorf("--of %s: unknown mailstore; expected one of %s", requested,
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

// habeatTargets lists what the probe of the failover tool habeat examines: a single item with the path of habeat's
// configuration file. It tries habeat's default path first, and then the path in the Carbonio manual. The list is empty
// if neither file exists.
func habeatTargets(_ checks.Scope, host checks.Host) ([]targetWithoutParams, error) {
	for _, path := range []string{"/etc/habeat/habeat.yml", "/etc/hamon/habeat.yml"} {
		if exists, err := host.Exists(path); err != nil || exists {
			return []targetWithoutParams{{Name: path}}, err
		}
	}
	return nil, nil
}

// activateScriptTargets lists what the probe of Carbonio's script activateReplica examines: a single item with the
// script's path. The list is empty if the script is not installed.
func activateScriptTargets(_ checks.Scope, host checks.Host) ([]targetWithoutParams, error) {
	if exists, err := host.Exists(activateScriptPath); !exists {
		return nil, err
	}
	return []targetWithoutParams{{Name: activateScriptPath}}, nil
}
