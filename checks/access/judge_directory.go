package access

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// maxListed limits the servers or domains that a message names.
const maxListed = 3

type directoryResult = checks.ProbeResult[checks.NoParams, directoryData]

func judgeDirectories(observations checks.Observations) []checks.Finding {
	var findings []checks.Finding
	for result := range directoryProbe.Results(observations) {
		data, _ := result.Data()
		node := result.Target.Name

		switch {
		case !result.Proof().IsComplete():
			findings = append(findings, directoryCheck.UnknownFromProbe(result, node).CausedBy(address.LDAP(node)))
			continue
		case data.Untested > 0:
			findings = append(findings, directoryCheck.Skip(result, node,
				"the limit of %d servers leaves %d of the outside directories untested", maxDirectoryServers, data.Untested))
		case len(data.Directories) == 0:
			findings = append(findings, directoryCheck.Skip(result, node, "no domain uses an outside directory"))
		}

		for _, directory := range data.Directories {
			findings = append(findings, judgeDirectory(result, directory))
		}
	}
	return findings
}

func judgeDirectory(result directoryResult, directory outsideDirectory) checks.Finding {
	node := result.Target.Name
	domains := checks.Textf("%s", directory.Domain)
	if directory.OtherDomains > 0 {
		domains = checks.Textf("%s and %s", directory.Domain, checks.CountOf(directory.OtherDomains, "other domain"))
	}

	down := xslices.Filter(directory.Servers, func(server directoryServer) bool { return server.State != peer.Open })
	if len(down) == 0 {
		return directoryCheck.Pass(result, directory.Domain, "the external directory of %s accepts connections", domains)
	}
	faults := english.ListUpTo(xslices.Map(down, directoryServer.describeFault), maxListed)

	finding := directoryCheck.Fail(result, directory.Domain,
		"the users of %s cannot log in because their external directory is unreachable", domains)
	finding = headline.Mark(finding, "logins by outside directory fail", "outside directory logins work again")
	for _, service := range []userservice.Service{userservice.Webmail, userservice.MailClients} {
		effect := service.Degraded("the external directory of some users is unreachable")
		switch {
		case len(down) < len(directory.Servers):
			effect = service.MayBeAffectedBy("a server of the external directory is unreachable")
		case directory.IsDefault:
			effect = service.Broken("the external directory that verifies passwords is unreachable")
		}
		finding = finding.Shows(effect.Through(platform.ComponentMailstore, node))
	}

	if len(down) < len(directory.Servers) {
		finding = directoryCheck.Warn(result, directory.Domain,
			"only %d of the %d external directory servers of %s can be reached",
			len(directory.Servers)-len(down), len(directory.Servers), domains).
			Shows(finding.Effects...)
		finding.MayBeConsequence = true
	}
	if slices.ContainsFunc(down, func(server directoryServer) bool { return server.IsUnresolved }) {
		finding = finding.CausedBy(checks.ResolversRef(node))
	}
	if slices.ContainsFunc(down, func(server directoryServer) bool { return server.State == peer.Unreachable }) {
		finding = finding.CausedBy(checks.DefaultRouteRef(node))
	}

	return finding.Got("%s", faults).
		Want("a connection to each server in zimbraAuthLdapURL").
		WithRemedy(checks.Fixf("Start the external directory server and make sure that the mailstore can reach it, or correct the domain's zimbraAuthLdapURL.").
			InspectHere("%s", fix.AsZextras("carbonio prov -l gd %s zimbraAuthLdapURL", directory.Domain)))
}

func (s directoryServer) describeFault() string {
	if s.IsUnresolved {
		return s.Address + " does not resolve"
	}
	return s.Address + " " + s.String()
}
