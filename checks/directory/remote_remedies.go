package directory

// The usual fixes need Carbonio's paths and the server's operating system. A remote run knows neither, so it gives advice.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/x/xslices"
)

var (
	exportFirstAdvice = checks.Fixf("Export every server with slapcat before any repair, because replication can delete entries.")
	compareDataAdvice = checks.Fixf("Export every server with slapcat, compare the exports, and decide which data to keep.")
)

// remoteRemedies holds the advice for the checks whose usual fixes change a server.
var remoteRemedies = map[*checks.Check]checks.Remedy{
	serverIDCheck:         checks.Fixf("Give each master an olcServerID of its own.").Then(exportFirstAdvice),
	syncAgreementsCheck:   checks.Fixf("Correct olcSyncrepl or olcMirrorMode in cn=config.").Then(exportFirstAdvice),
	writableCheck:         checks.Fixf("Remove the read-only restriction on that server, unless it was set on purpose."),
	databaseSpaceCheck:    databaseSpaceCheck.Remedy,
	entryCountCheck:       compareDataAdvice,
	contentsCheck:         compareDataAdvice,
	failureToleranceCheck: checks.Fixf(`Repeat this command with the subject "ldap", to see why a server cannot take over.`),
	canaryCheck:           checks.Fixf("Read slapd's log on the servers named above, and delete any entry whose name starts with %s.", canaryNamePrefix),
}

// withRemoteRemedy returns a problem with a fix that holds for any OpenLDAP server.
func (r remoteRun) withRemoteRemedy(finding checks.Finding) checks.Finding {
	if finding.Status != checks.Fail && finding.Status != checks.Warn || finding.Check == reachableCheck {
		return finding
	}

	remedy := remoteRemedies[finding.Check]
	switch {
	case r.hasSeparations && slices.Contains(replicationChecks, finding.Check):
		remedy = checks.Fixf("Check that these servers are meant to hold the same directory.").Then(compareDataAdvice)
	case remedy == nil && finding.Status == checks.Fail:
		return finding.WithRemedy(showSyncreplLogRemedy(finding.Target))
	case remedy == nil:
		return finding
	}

	if r.responding()[0].Suffix == "" && finding.Check != failureToleranceCheck {
		remedy = remedy.Then(checks.Fixf(`On a Carbonio LDAP server, "carbonio-check ldap" as root shows the commands.`))
	}
	return finding.WithRemedy(remedy)
}

// canaryRemedy returns how to find out whether a new pair of masters replicates.
func (d directoryState) canaryRemedy() checks.Remedy {
	if remote.IsRun(d.scope) {
		return checks.Fixf("Repeat this command with --canary, which needs %s, to test the replication with a new entry.",
			remote.LDAP.LoginOption(d.scope))
	}
	return runCanaryRemedy
}

func (r remoteRun) addLoginRemedy() checks.Remedy {
	if remote.HasTypedServers(r.scope) {
		return checks.Fixf("Give a DN with --user, and its password with --password-file.")
	}
	return checks.Fixf("Set logins.directory in a configuration file, and name that file with -c.")
}

func (r remoteRun) failedLoginRemedy(server *serverState) checks.Remedy {
	wasSent := server.LoginError.Code != codeUnauthenticatedServer

	switch {
	case wasSent && server.isTyped():
		return r.addLoginRemedy()
	case wasSent:
		return checks.Fixf("Correct the user, which is a DN, and the password in logins.directory.")
	case server.LDAP.Certificate == nil:
		return checks.Fixf("A password is sent only over TLS. Enable StartTLS on the server, or check without a login.")
	case server.isTyped():
		return checks.Fixf("Name each server as its certificate does, and give the certificate of its CA with --ca-file. " +
			"The server's certificate must be valid now. Or check without a login.")
	}
	return checks.Fixf("Name each server as its certificate does, and set the variable SSL_CERT_FILE to a file with the certificate " +
		"of its CA. The server's certificate must be valid now. Or check without logins.directory.")
}

func avoidLDAPSRemedy(server *serverState) checks.Remedy {
	remedy := checks.Fixf("Name the port for plain LDAP or StartTLS, usually 389, with --servers HOST:PORT.")
	if server.HasLDAPSOnly {
		remedy = checks.Fixf("The check needs plain LDAP or StartTLS, but this machine cannot connect to port 389.")
	}
	return remedy.Then(checks.Fixf("If that port is open only on the server, run the check there. If slapd has no such port, add an " +
		"ldap:// URL to its option -h."))
}

func nameAllServersRemedy(server *serverState) checks.Remedy {
	remedy := checks.Fixf("Name all LDAP servers with --servers, separated by commas.")
	if providers := server.otherProviders(); len(providers) > 0 {
		return remedy.Then(checks.Fixf("This one replicates from %s.", providers).Or(nil))
	}
	return remedy.Then(checks.Fixf("If there is no other, select only the check directory.reachable."))
}

func (r remoteRun) unreadableCSNsRemedy(servers []*serverState) checks.Remedy {
	remedy := r.addLoginRemedy().Then(checks.Fixf("That user must be allowed to read contextCSN."))
	withoutTLS := xslices.Filter(servers, func(server *serverState) bool { return server.LDAP.Certificate == nil })
	if len(withoutTLS) > 0 {
		remedy = checks.Fixf("Make StartTLS work on %s, because no password is sent without it.", cluster.NodeNames(withoutTLS)).Then(remedy)
	}
	return remedy.Then(checks.Fixf("A server that is empty, or is not set up for replication, has no contextCSN. " +
		"A consumer without the overlay syncprov may show none."))
}
