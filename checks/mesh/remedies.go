package mesh

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/remedy/safecmd"
)

var (
	restartAgentCommand = shell.Commandf("systemctl restart %s", programs.Consul.Unit)
	agentLogCommand     = shell.Commandf("journalctl -u %s -n 50", programs.Consul.Unit)
	inspectAgentCommand = shell.Commandf("systemctl status %s\n%s", programs.Consul.Unit, agentLogCommand)
	startAgentCommand   = shell.Commandf("systemctl start %s\n%s", programs.Consul.Unit, agentLogCommand)
	// grepRecentLogCommand searches the last hour of the agent's log. The caller appends the pattern.
	grepRecentLogCommand = shell.Commandf("journalctl -u %s --since -1h | grep -i", programs.Consul.Unit)
)

const (
	// showAdvertisedAddressCommand prints the address that a node advertises to the other members.
	showAdvertisedAddressCommand = "grep -rE '(bind|advertise)_addr' /etc/zextras/service-discover"
	listPeersCommand             = "consul operator raft list-peers"

	// exportAdminTokenCommand is the manual's command for loading the administration token. It prompts for a password.
	exportAdminTokenCommand = "export CONSUL_HTTP_TOKEN=$(gpg -qdo - " + credentialsPath +
		" | tar xOf - " + aclSecretFileName + " | jq .SecretID -r)"

	gossipPortsHint = "Ports 8301/tcp and 8301/udp must be open in both directions, without NAT."
)

// The agent copies the gossip key to its keyrings at its first start, and ignores the setting from then on. Only a server has
// the second keyring.
const (
	mainConfigPath = "/etc/zextras/service-discover/main.json"
	keyringDir     = "/var/lib/service-discover/data/serf"
)

// rejoinRemedy is for an agent that runs, but has not joined the others. The watches of its sidecars flood its log, so the
// last lines seldom have the reason.
var rejoinRemedy = checks.Fixf("Find out why the agent cannot join. It needs a valid certificate, the gossip key, "+
	"and access to 8300/tcp, 8301/tcp and 8301/udp on the servers. If an address in its settings is wrong, correct it and restart the agent.").
	InspectHere("%sE 'failed to (join|resolve)|x509' | tail\n"+showAdvertisedAddressCommand, grepRecentLogCommand).
	Then(checks.Fixf(`If no installed key "could decrypt" a message, take the first key from %s/local.keyring on a server that works. `+
		`Put it into the setting "encrypt" in %s. Then make the agent forget its old key.`, keyringDir, mainConfigPath).
		RunHere("%s", safecmd.Commented(
			shell.Commandf("find %s -name '*.keyring' -execdir mv -T --backup=numbered {} {}.old ';'", keyringDir),
			restartAgentCommand)))

var diagnoseElectionAdvice = checks.Fixf(
	"Find out why no leader is elected. A majority of the Consul servers must be running and able to reach each other " +
		"on ports 8300 and 8301.")

// backUpBeforeSetupAdvice follows advice to set a server up again. A setup that starts a new mesh replaces the
// credentials, and the services' passwords and settings exist only in Consul.
var backUpBeforeSetupAdvice = checks.Fixf("Before you set a server up again, save Consul's data with consul snapshot save, and keep a copy of %s.",
	credentialsPath)

// runOnServers returns the advice followed by the same commands for each server, or nil if there is no server.
func runOnServers(advice checks.Remedy, servers []serverName, commands shell.Command) checks.Remedy {
	if len(servers) == 0 {
		return nil
	}

	remedy := advice
	for _, server := range servers {
		remedy = remedy.RunOn(server.host(), "%s", commands)
	}
	return remedy
}

// runWithAdminToken returns the advice followed by commands that need the administration token.
// They run on a server, because only servers hold the token.
func (s meshState) runWithAdminToken(advice checks.Remedy, format shell.Format, args ...any) checks.Remedy {
	commands := shell.Lines(shell.Commandf(exportAdminTokenCommand), shell.Commandf(format, args...))
	if len(s.servers) == 0 {
		return advice.Run("%s", commands)
	}

	firstAlive := max(slices.IndexFunc(s.servers, s.isAliveServer), 0)
	return advice.RunOn(s.servers[firstAlive].host(), "%s", commands)
}

// recoverServersRemedy returns commands that restart the dead servers, and that inspect those that are alive.
// A server that is alive may have rejoined a moment ago, and then recovers by itself.
func recoverServersRemedy(dead, alive []serverName) checks.Remedy {
	restart := checks.Fixf("Restart service-discover on the server that has lost its connection to Consul.")
	inspect := checks.Fixf("Find out why the Consul server is not keeping up with the leader, although it is running.")

	return runOnServers(restart, dead, restartAgentCommand).
		Then(runOnServers(inspect, alive, inspectAgentCommand).AsReadOnly())
}

// listPeersRemedy returns the commands that show the Raft peers and the gossip members.
func (s meshState) listPeersRemedy() checks.Remedy {
	advice := checks.Fixf("Compare the Raft peers with Consul's member list to find the missing or extra server.")
	return s.runWithAdminToken(advice, listPeersCommand+"\nconsul members").AsReadOnly()
}

// awaitVoteRemedy returns the command that shows whether a server that has just rejoined has got its vote.
func (s meshState) awaitVoteRemedy() checks.Remedy {
	advice := checks.Fixf("Wait a minute, and then confirm that every server is a voting member.")
	return s.runWithAdminToken(advice, listPeersCommand).AsReadOnly()
}

// electionLogRemedy returns the command that shows the recent elections on each server.
func (s meshState) electionLogRemedy() checks.Remedy {
	advice := checks.Fixf("Check again in a minute. If the leader keeps changing, look for elections in the logs.")
	return runOnServers(advice, s.servers, shell.Commandf("%s leader", grepRecentLogCommand)).AsReadOnly()
}

// checkLDAPEntryRemedy returns the command that shows how to correct a node's LDAP entry.
func checkLDAPEntryRemedy(node string) checks.Remedy {
	return checks.Fixf("Correct the node's LDAP entry with the command that the following check prints.").
		InspectOn(node, "carbonio-check mesh.ldap")
}
