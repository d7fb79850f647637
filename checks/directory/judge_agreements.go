package directory

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
)

// showAgreementsCommand lists a master's server ID and replication agreements.
const showAgreementsCommand = "su - zextras -c '" + zmldapmmrtoolPath + " -q'"

// judgeAgreements checks that a master replicates from every other master, and a replica from at least one.
func (d directoryState) judgeAgreements(server *serverState) checks.Finding {
	if d.isOnlyMaster(server) {
		return d.skipAsOnlyServerOfKind(syncAgreementsCheck, server, "master: it replicates from no other")
	}
	if server.Config == nil {
		return d.unknownForServer(syncAgreementsCheck, server, server.ConfigError)
	}

	evidence := checks.TextLines(xslices.Map(server.Config.Agreements, func(agreement syncAgreement) checks.Text {
		return checks.Textf("rid %s from %s", agreement.RID, agreement.Provider)
	}))
	return d.compareAgreementsWithMasters(server).Got("%s", evidence)
}

// compareAgreementsWithMasters returns a finding on whether a server replicates from the expected masters.
// The caller adds the evidence.
func (d directoryState) compareAgreementsWithMasters(server *serverState) checks.Finding {
	node := server.Name
	config := server.Config

	masters := d.otherMasters(server)
	providers := xslices.Filter(masters, func(master *serverState) bool { return d.hasAgreementWith(server, master) })
	missing := xslices.Filter(masters, func(master *serverState) bool { return !d.hasAgreementWith(server, master) })
	unexpected := xslices.Filter(config.Agreements, func(agreement syncAgreement) bool {
		return !slices.Contains(masters, d.serverAtURL(agreement.Provider))
	})
	duplicateRID := config.findDuplicateRID()

	// Without an inventory, an unexpected replication agreement may point to a valid master that was not probed.
	mayHaveUnknownMaster := len(unexpected) > 0 && !d.hasInventory

	switch {
	case server.Replica && len(providers) == 0 && mayHaveUnknownMaster:
		return unknownWithoutInventory(syncAgreementsCheck, d, node)
	case server.Replica && len(providers) == 0:
		return syncAgreementsCheck.Fail(d, node, "%s replicates from no master", node).
			Want("an agreement with a master").
			WithRemedy(checks.RunOn(node, "su - zextras -c /opt/zextras/libexec/zmldapenablereplica"))
	case server.isMaster() && len(missing) > 0:
		return syncAgreementsCheck.Fail(d, node, "%s does not replicate from %s", node, formatNodes(missing)).
			Want("an agreement with each other master").
			WithRemedy(checks.RunOn(node, config.addAgreementsCommands(missing)))
	case duplicateRID != "":
		command := changeAgreementCommand(duplicateRID, "-u -o %s -r "+strconv.Itoa(config.unusedRIDs(1)[0]))
		return syncAgreementsCheck.Fail(d, node, "%s has two agreements with rid %s", node, duplicateRID).
			Want("a different rid for each").
			WithRemedy(checks.RunOn(node, command))
	case server.isMaster() && !config.MultiMaster:
		command := "ldapmodify -x -ZZ -H ldap://" + node +
			" -D cn=config -W <<EOF\ndn: olcDatabase={3}mdb,cn=config\nchangetype: modify\nreplace: olcMirrorMode\nolcMirrorMode: TRUE\nEOF"
		return syncAgreementsCheck.Fail(d, node,
			"%s accepts no changes: it replicates, but olcMirrorMode is not set", node).
			Want("olcMirrorMode: TRUE").
			WithRemedy(checks.RunOn(node, command))
	case mayHaveUnknownMaster:
		return unknownWithoutInventory(syncAgreementsCheck, d, node)
	case len(unexpected) > 0:
		return d.reportUnexpectedAgreements(server, unexpected)
	}
	return syncAgreementsCheck.Pass(d, node, "%s replicates from %s", node, formatNodes(providers))
}

// reportUnexpectedAgreements returns a warning that the server is configured to replicate from servers that are not
// other masters of the platform. If a replication connection to a server outside the platform is down, the finding is a
// failure instead. The report then shows this failure as the cause of the broken connection.
func (d directoryState) reportUnexpectedAgreements(server *serverState, unexpected []syncAgreement) checks.Finding {
	var providers []string
	commands := []string{showAgreementsCommand}
	for _, agreement := range unexpected {
		providers = append(providers, agreement.Provider)
		commands = append(commands, changeAgreementCommand(agreement.RID, "-d -o %s"))
	}

	verdict := syncAgreementsCheck.Warn
	isBrokenExternalLink := func(link replicationLink) bool { return !link.Connected && d.serverAtURL(link.Provider) == nil }
	if slices.ContainsFunc(server.Last.Links, isBrokenExternalLink) {
		verdict = syncAgreementsCheck.Fail
	}

	return verdict(d, server.Name, "%s replicates from servers that are not other masters of this platform: %s",
		server.Name, strings.Join(providers, ", ")).
		WithRemedy(checks.RunOn(server.Name, strings.Join(commands, "\n")))
}

// findDuplicateRID returns a replication ID (rid) that two agreements share, or "" if there is none.
func (c replicationConfig) findDuplicateRID() string {
	isUsed := map[string]bool{}
	for _, agreement := range c.Agreements {
		if isUsed[agreement.RID] {
			return agreement.RID
		}
		isUsed[agreement.RID] = true
	}
	return ""
}

// unusedRIDs returns the requested number of replication IDs that no agreement uses.
// Like Carbonio's tool zmldapenable-mmr, it starts at 100.
func (c replicationConfig) unusedRIDs(count int) []int {
	var rids []int
	for rid := 100; len(rids) < count; rid++ {
		if !slices.ContainsFunc(c.Agreements, func(a syncAgreement) bool { return a.RID == strconv.Itoa(rid) }) {
			rids = append(rids, rid)
		}
	}
	return rids
}

// addAgreementsCommands returns the shell commands that add an agreement with each of the masters.
func (c replicationConfig) addAgreementsCommands(masters []*serverState) string {
	var commands []string
	for i, rid := range c.unusedRIDs(len(masters)) {
		commands = append(commands, fmt.Sprintf(
			"su - zextras -c '/opt/zextras/libexec/zmldapenable-mmr -r %d -m ldap://%s:389/'", rid, masters[i].Name))
	}
	return strings.Join(commands, "\n")
}

// changeAgreementCommand returns the zmldapmmrtool command with rid inserted into optionsFormat. The rid comes from a
// server and is not trusted. If it is not a number, the command only lists the agreements.
func changeAgreementCommand(rid, optionsFormat string) string {
	if _, err := strconv.ParseUint(rid, 10, 16); err != nil {
		return showAgreementsCommand
	}
	return "su - zextras -c '" + zmldapmmrtoolPath + " " + fmt.Sprintf(optionsFormat, rid) + "'"
}
