// Package mesh checks the service mesh: Consul, which Carbonio calls service-discover.
//
// Every node queries its own Consul agent, because each agent has its own opinion of which members are alive.
// The agent probe (observe.go) records the leader, the Raft peers, the gossip members, the health checks and
// autopilot's report. The replication probe watches servers that are behind the leader. Smaller probes read the agent's
// log and certificate, the node's LDAP entry and the pending setup scripts.
//
// The judge builds a meshState for each node (state.go) and compares the nodes. It first decides whether a node's
// agent is cut off from the mesh (judge_agent.go), because such an agent's opinion of the others is worthless.
// This file declares the checks, probes and settings. Start reading at judge in judge.go.
package mesh

import (
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/judge/localserver"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/cite"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/words/limits"
	"carbonio-check/platform"
)

// Module holds the mesh checks, their settings and their judge.
var Module = &checks.Module{
	Name:        "mesh",
	Topic:       "Consul",
	Checks:      allChecks,
	Settings:    []checks.AnySetting{meshTokenSetting, certificateWarnSetting},
	Judge:       judge,
	Summarize:   summary.Func(summarize),
	RemedyScope: checks.RemedyInCluster,
}

var allChecks = []*checks.Check{
	agentCheck, certificateCheck, leaderCheck, raftPeersCheck, membersCheck, replicationCheck, autopilotCheck,
	serviceHealthCheck, failureToleranceCheck, adminTokenCheck, ldapServerEntryCheck, pendingSetupsCheck,
}

// wholeMeshTargetName is the name under which findings about the mesh as a whole are reported.
const wholeMeshTargetName = "mesh"

const (
	// agentAddress is where the HTTP API of Consul listens on every node.
	agentAddress = "127.0.0.1:8500"
	agentPort    = 8500
	// gossipPort is the port on which all agents exchange membership information.
	gossipPort = 8301
	// serverRPCPort is the port on which the Consul servers accept requests from agents.
	serverRPCPort = 8300
	// pendingSetupsDir holds the scripts that the command pending-setups would run.
	pendingSetupsDir = "/etc/zextras/pending-setups.d"
	consulConfigDir  = "/etc/zextras/service-discover"
	consulCAPath     = "/var/lib/service-discover/consul-agent-ca.pem"
	consulDataDir    = "/var/lib/service-discover/data"

	// agentTimeout is the time limit for probing the Consul agent.
	// It leaves time to query the leader again after another request has timed out.
	agentTimeout = 12 * time.Second
	// replicationTimeout is the time limit for watching the servers that are behind the leader.
	replicationTimeout = stallDuration + requestTimeout
)

var meshTokenSetting = checks.SecretSetting("logins.mesh_token",
	"The file or environment variable that contains the Consul administration token. It is not needed if you "+
		"run as root on a Consul server, because the token is stored there.",
	"{file: /root/mesh.token}", platform.SourceManualTroubleshooting.WithDetail("mesh"))

var certificateWarnSetting = &checks.Setting[int]{
	Key:     "policy.mesh_certificate_warn",
	Default: 30,
	Unit:    "days",
	Doc: "Warn this many days before the Consul agent's certificate expires. There is no warning until three quarters " +
		"of the certificate's lifetime have passed.",
	Sources: []platform.Source{platform.SourcePolicy},
	Within:  checks.Between(0, 3650),
}

// rootForToken explains why the probes that use the administration token need root.
const rootForToken = "the Consul token is read from a file on the Consul server"

var (
	healthPhaseList = []checks.Phase{checks.Health}

	agentProbe = &checks.Probe[agentParams, agentReport]{
		Kind:    "agent",
		Root:    rootForToken,
		Timeout: agentTimeout,
		Targets: agentTargets,
		Observe: observeAgent,
		// Other requests hang without a leader, which a busy node must not take for its own slowness.
		Certain: func(report agentReport) bool {
			return report.Contact.State == "" && report.Leader == apiReply[string]{}
		},
	}
	// replicationProbe is optional, because only nodes with the administration token can run it.
	replicationProbe = &checks.Probe[agentParams, replicationReport]{
		Kind:     "replication",
		Root:     rootForToken,
		Timeout:  replicationTimeout,
		Optional: true,
		Targets:  replicationTargets,
		Observe:  observeReplication,
		Certain:  checks.AlwaysConclusive[replicationReport],
	}
	certificateProbe = &checks.LocalProbe[agentCertificate]{
		Kind:    "certificate",
		Root:    "Consul's configuration is read",
		Targets: checks.ThisNode,
		Observe: observeCertificate,
	}
	nodeIDProbe = &checks.LocalProbe[nodeIDConflict]{
		Kind:     "node-id",
		Root:     checks.RootForJournal,
		Optional: true,
		Targets:  singleTargetFunc(programs.Consul.Unit),
		Observe:  observeNodeIDConflict,
	}
	memberFailuresProbe = &checks.LocalProbe[memberFailureCounts]{
		Kind:    "journal",
		Root:    checks.RootForJournal,
		Targets: singleTargetFunc("service-discover"),
		Observe: observeMemberFailures,
	}
	ldapProbe = &checks.Probe[consulDaemonMode, []string]{
		Kind:    "ldap",
		Root:    provisioning.RootReason,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: ldapTargets,
		Observe: observeEnabledServices,
		Certain: checks.AlwaysConclusive[[]string],
	}
	pendingSetupsProbe = &checks.LocalProbe[[]string]{
		Kind:    "setups",
		Targets: singleTargetFunc(pendingSetupsDir),
		Observe: observePendingSetups,
	}

	agentProbeList = []checks.AnyProbe{agentProbe}
)

var localServerProbe = localserver.NewProbe(programs.Consul)

var agentCheck = &checks.Check{
	ID:       checks.MeshAgentID,
	Title:    "The local Consul agent responds and reaches the Consul servers",
	Headline: checks.Headline{Problem: "the Consul agent fails requests", Repair: "the Consul agent works again"},
	Why: "Without a working Consul agent, the services on this node and those on other nodes cannot find each " +
		"other. Carbonio calls the agent service-discover.",
	Manual: "systemctl status service-discover\ncurl -s http://127.0.0.1:8500/v1/status/leader",
	Remedy: checks.Fixf("Start the Consul agent and read its log.").
		RunHere("%s", startAgentCommand),
	Sources: []platform.Source{platform.SourceManualHAStatus, platform.SourceServiceDiscoverRepo},
	Phases:  healthPhaseList,
	Probes:  []checks.AnyProbe{agentProbe, nodeIDProbe, localServerProbe},
	Limits: []string{
		"Only the local agent is queried, so the response times of the Consul servers are not compared.",
	},
}

var certificateCheck = &checks.Check{
	ID:       "mesh.certificate",
	Title:    "The Consul agent's certificate is valid and does not expire soon",
	Headline: checks.Headline{Problem: "Consul's certificate expires soon", Repair: "Consul's certificate is valid now"},
	Why: "With an expired certificate, the agent cannot reach the Consul servers, so the node's services cannot " +
		"find other services. Existing connections keep working, so the problem may appear only after a restart.",
	Manual: "grep cert_file /etc/zextras/service-discover/*.json\n" +
		"openssl x509 -noout -dates -in /var/lib/service-discover/dc1-*-consul-0.pem",
	Remedy:  checks.Fixf("Replace the certificate with a new one from the same CA, and restart service-discover."),
	Sources: []platform.Source{platform.SourceServiceDiscoverRepo, cite.Settings(certificateWarnSetting)},
	Phases:  healthPhaseList,
	Probes:  []checks.AnyProbe{certificateProbe},
	Limits: []string{
		"The check reads the file that Consul's JSON configuration in /etc/zextras/service-discover names. It cannot " +
			"detect whether the running agent has loaded that file.",
		"In HCL files, the only syntax errors that the check finds are unmatched brackets.",
	},
}

var leaderCheck = &checks.Check{
	ID:       checks.MeshLeaderID,
	Title:    "All nodes see the same Consul leader",
	Headline: checks.Headline{Problem: "Consul's leader is out of reach", Repair: "Consul's leader is reachable again"},
	Why: "Without a Consul leader, services cannot find each other and PostgreSQL cannot elect a leader, so " +
		"Carbonio stops working. Two different leaders mean that Consul has split into two clusters.",
	Manual: "curl -s http://127.0.0.1:8500/v1/status/leader     # \"IP:8300\"; \"\" means no leader",
	Remedy: diagnoseElectionAdvice.Inspect("%s", inspectAgentCommand),
	Sources: []platform.Source{
		platform.SourceManualHAStatus,
		platform.SourceInstallPlaybook.WithDetail("CHANGELOG 25.9.2"),
	},
	Phases: healthPhaseList,
	Probes: agentProbeList,
}

var raftPeersCheck = &checks.Check{
	ID:       "mesh.peers",
	Title:    "The voting members of Consul are exactly the Consul servers",
	Headline: checks.Headline{Problem: "Consul lacks a voting server", Repair: "Consul's servers all vote again"},
	Why: "A missing or extra voting member reduces redundancy, so one more failed server may stop Consul. A server " +
		"without a vote cannot replace a failed one, and a removed server that is still a Raft peer counts toward " +
		"the quorum.",
	Manual: "curl -s http://127.0.0.1:8500/v1/status/peers\n" +
		"consul operator raft list-peers     # with CONSUL_HTTP_TOKEN",
	Remedy: checks.Fixf("Read the log on the server that is missing or is not a voting member.").Inspect("%s", inspectAgentCommand),
	Sources: []platform.Source{
		platform.SourceManualScenarioHA.WithDetail("three for quorum"),
		platform.SourceInstallPlaybook.WithDetail("consul_checks"),
	},
	Phases: healthPhaseList,
	Probes: agentProbeList,
}

var membersCheck = &checks.Check{
	ID:       checks.MeshMembersID,
	Title:    "All nodes are live members of Consul, and there are no other members",
	Headline: checks.Headline{Problem: "the node is not in Consul", Repair: "the node is back in Consul"},
	Why: "Other nodes cannot find the services on a node that is not a live member of Consul. If a node is flapping " +
		"(repeatedly leaving and rejoining), its services are unavailable each time it leaves.",
	Manual:  "consul members\njournalctl -u service-discover --since -1h | grep EventMember",
	Remedy:  checks.Fixf("Read the log on the node that Consul does not list as alive. "+gossipPortsHint).Inspect("%s", inspectAgentCommand),
	Sources: []platform.Source{platform.SourceManualHAStatus, platform.SourceManualTroubleshooting.WithDetail("mesh")},
	Phases:  healthPhaseList,
	Probes:  []checks.AnyProbe{agentProbe, memberFailuresProbe},
	Limits: []string{
		limits.Sentence("To find flapping nodes, the check reads at most the newest %s entries of the agent's journal.",
			maxJournalEntries),
		"If an agent loses at least half of the other members at once, the check takes that for a loss of the agent's own " +
			"connection.",
		"Consul lists a node as alive for some seconds after it has stopped. A run in that time reports a broken " +
			"connection to it.",
	},
}

var replicationCheck = &checks.Check{
	ID:       "mesh.replication",
	Title:    "Every Consul server stores the leader's changes",
	Headline: checks.Headline{Problem: "a Consul server stores no changes", Repair: "Consul is up to date again"},
	Why: "A server that stores no changes provides no redundancy, so all writes to Consul may hang when another server fails. " +
		"The usual causes are a full disk and a blocked port 8300. Consul itself reports such a server as healthy until it is 250 changes " +
		"behind. This check needs the administration token, so by default it runs only on the Consul servers.",
	Manual: "curl -s -H \"X-Consul-Token: $CONSUL_HTTP_TOKEN\" http://127.0.0.1:8500/v1/operator/autopilot/health | " +
		"jq '.Servers[] | {Name, LastIndex}'",
	Remedy:  checks.Fixf("Check the disk space and the log of the Consul server that is behind.").Inspect("%s", inspectAgentCommand),
	Sources: []platform.Source{cite.Page(platform.SourceConsulDocs, "api-docs/operator/autopilot", "autopilot")},
	Phases:  healthPhaseList,
	Probes:  []checks.AnyProbe{agentProbe, replicationProbe},
	Limits: []string{
		"A server's full disk is detected only after Consul has tried to write a change, and not from a node without " +
			"the administration token.",
	},
}

var autopilotCheck = &checks.Check{
	ID:       "mesh.autopilot",
	Title:    "Consul's autopilot reports that all servers are healthy and that there is redundancy",
	Headline: checks.Headline{Problem: "Consul has no server to spare", Repair: "Consul is redundant again"},
	Why: "An unhealthy server cannot replace a failed one. Autopilot " +
		"is Consul's built-in monitor, which checks that each server is alive, stable and up to date.",
	Manual: "curl -s -H \"X-Consul-Token: $CONSUL_HTTP_TOKEN\" http://127.0.0.1:8500/v1/operator/autopilot/health",
	Remedy: checks.Fixf("Read the log on the unhealthy server.").Inspect("%s", inspectAgentCommand),
	Sources: []platform.Source{
		cite.Page(platform.SourceConsulDocs, "api-docs/operator/autopilot", "autopilot"),
		platform.SourceManualScenarioHA,
	},
	Phases: healthPhaseList,
	Probes: agentProbeList,
}

var serviceHealthCheck = &checks.Check{
	ID:       checkid.MeshServices,
	Consults: []string{checks.MeshLDAPID}, // LDAP shows whether the virus scanner is switched off.
	Title:    "No Consul health check is critical",
	Headline: checks.Headline{Problem: "a Consul health check fails", Repair: "the Consul check passes again"},
	Why:      "Consul sends no traffic to a service that fails a health check or is in maintenance mode, even if the service is running.",
	Manual:   "curl -s http://127.0.0.1:8500/v1/health/state/critical",
	Remedy:   checks.Fixf("Look for a stopped systemd unit on the node that runs the service.").Inspect(listUnitsCommand),
	Sources: []platform.Source{
		platform.SourceManualHAStatus,
		platform.SourceCoreRepo.WithDetail("the .hcl files of the services"),
		platform.SourceReleaseNotes.WithDetail("CO-3821"),
	},
	Phases: healthPhaseList,
	Probes: agentProbeList,
	Limits: []string{
		"If a service on another node repeats a secret of its Consul definition in a reply, that secret is removed " +
			"from the report only if a local definition has it too.",
		limits.Sentence("The check waits for a local health check that has not run yet, if its interval is at most %s. One with "+
			"an interval of up to %s is skipped. The result is unknown if the first run is overdue or further away.",
			maxAwaitedInterval, maxCheckInterval),
	},
}

var failureToleranceCheck = &checks.Check{
	ID:       "mesh.tolerance",
	Title:    "Consul keeps working if one more server fails",
	Headline: checks.Headline{Problem: "Consul has no server to spare", Repair: "Consul is redundant again"},
	Why: "If Consul stops, services cannot find each other, and PostgreSQL stops accepting writes after 30 seconds. " +
		"Consul works as long as more than half of its servers work.",
	Manual: "consul members | grep server; curl -s http://127.0.0.1:8500/v1/status/peers",
	Remedy: checks.Fixf("Start service-discover on the Consul server that is down.").Run("%s", startAgentCommand),
	Sources: []platform.Source{
		platform.SourceManualScenarioHA,
		cite.Page(cite.ConsulManual, "concept/consensus", "the quorum is n/2+1"),
	},
	Phases:   healthPhaseList,
	Probes:   []checks.AnyProbe{agentProbe, replicationProbe, standbyPort.Probe},
	Clusters: true,
	Limits:   []string{limits.OwnConnections, limits.Spares},
}

var adminTokenCheck = &checks.Check{
	ID:       checkid.MeshToken,
	Title:    "The Consul administration token is available and valid",
	Headline: checks.Headline{Problem: "Consul rejects the admin token", Repair: "Consul accepts the token again"},
	Why: "Without this token, the voting rights and the health of the Consul servers cannot be checked. Members and " +
		"services are still checked, because each agent has a separate token.",
	Manual: "gpg -qdo - /etc/zextras/service-discover/cluster-credentials.tar.gpg | tar xOf - consul-acl-secret.json | jq .SecretID -r",
	Remedy: checks.Fixf(
		"Run carbonio-check as root on a Consul server, or set logins.mesh_token to a file that contains the token."),
	Sources: []platform.Source{
		platform.SourceManualTroubleshooting.WithDetail("mesh"),
		platform.SourceServiceDiscoverRepo,
	},
	Phases: healthPhaseList,
	Probes: agentProbeList,
}

var ldapServerEntryCheck = &checks.Check{
	ID:       checks.MeshLDAPID,
	Title:    "The node's LDAP entry matches its role in Consul",
	Headline: checks.Headline{Problem: "the node's Consul role in LDAP is wrong", Repair: "the Consul role in LDAP is right now"},
	Why: "If a node's LDAP entry does not match its role in Consul, its Consul agent fails to start after the next reboot. " +
		"The entry must list service-discover on a Consul server, and must not list it on any " +
		"other node. Setting up a second LDAP master is known to remove service-discover from the entry.",
	Manual: "su - zextras -c 'carbonio prov -l gs $(zmhostname)' | grep -i service",
	Remedy: checks.Fixf("List this node as a Consul server in LDAP.").RunHere("%s", fix.AsZextras(
		"zmprov -l ms $(zmhostname) +zimbraServiceInstalled service-discover +zimbraServiceEnabled service-discover")),
	Sources: []platform.Source{
		platform.SourceManualRedundantStatus,
		platform.SourceServiceDiscoverRepo,
		platform.SourceReleaseNotes.WithDetail("ZCT-1765"),
	},
	Phases: healthPhaseList,
	Probes: []checks.AnyProbe{ldapProbe},
}

var pendingSetupsCheck = &checks.Check{
	ID:       "mesh.pending",
	Title:    "No setup scripts are pending",
	Headline: checks.Headline{Problem: "setup scripts have not run", Repair: "setup scripts have now run"},
	Why: "Until its setup script has run, a new or upgraded service may have no credentials, be unreachable or keep " +
		"old settings. Carbonio's packages use these scripts to register their services in Consul.",
	Manual: "ls /etc/zextras/pending-setups.d",
	Remedy: apply.PendingSetups,
	Sources: []platform.Source{
		platform.SourceReleaseNotes.WithDetail("CO-2745, CO-3732"),
		platform.SourceManualPendingSetups,
	},
	Phases: healthPhaseList,
	Probes: []checks.AnyProbe{pendingSetupsProbe},
}
