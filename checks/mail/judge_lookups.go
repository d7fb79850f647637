package mail

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/remedy/permissions"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const (
	// domainLookupTable is the LDAP table in which Carbonio's Postfix looks up every recipient's domain.
	// Observations of release 0.4 and older are about this table only.
	domainLookupTable = "ldap:/opt/zextras/conf/ldap-vmd.cf"
	// postfixBindDN is the account with which Carbonio's tables log in to LDAP (mtainit.sh in carbonio-core-utils).
	postfixBindDN = "uid=zmpostfix,cn=appaccts,cn=zimbra"
)

// hasFault reports whether the lookups keep Postfix from accepting or delivering mail.
func (d ldapLookupData) hasFault() bool { return d.QueryFailed || len(d.MissingFrom) > 0 }

// judgeLDAPLookup returns a failure, marked as an outage, if Postfix cannot query LDAP or does not find what is there.
func judgeLDAPLookup(scope checks.Scope, result checks.LocalResult[ldapLookupData]) checks.Finding {
	mta := result.Target.Name
	data, ok := result.Data()
	switch {
	case !ok:
		return ldapLookupsCheck.UnknownFromProbe(result, mta).CausedBy(address.LDAP(mta))
	case len(data.ClosedPaths) > 0:
		return judgeClosedTables(result, scope.Vantage(mta).OS, mta, data)
	case data.QueryFailed:
		table := strings.TrimPrefix(cmp.Or(data.FailedTable, domainLookupTable), "proxy:")
		finding := ldapLookupsCheck.Fail(result, mta,
			"Postfix on %s cannot query LDAP, so it is refusing mail", mta).
			Got("%s: query error", table).
			Want("a successful query").
			WithRemedy(failedQueryRemedy(apply.On(scope, mta), table)).
			CausedBy(checks.DirectoryPasswordsRef(mta), address.LDAP(mta)).
			Shows(allSessions.refusedAt(mta, "Postfix cannot query LDAP")...).
			AsOutage()
		finding.Marks.Add(mark.NeedsPostfixReload)
		return finding
	case len(data.MissingFrom) > 0:
		return judgeMissingRecipient(result, scope, mta, data)
	case len(data.FailedIn) > 0:
		return ldapLookupsCheck.Fail(result, mta, "Postfix on %s gets an error from %s for a recipient in %s, so it defers such mail",
			mta, strings.Join(data.FailedIn, " and "), data.Domain).
			Got("query error").
			Want("a successful query").
			WithRemedy(checks.Fixf("Find the tables of these parameters, and fix the error that Postfix logs for them.").
				InspectHere("%s", fix.AsZextras("%s %s", carbonio.PostconfPath, data.FailedIn)).
				InspectHere("grep -E 'postfix/.*warning:' %s | tail", programs.MailLog).
				Then(apply.PostfixReload)).
			CausedBy(address.LDAP(mta)).
			Shows(incomingMail.brokenAt(mta, "Postfix cannot look up recipients")...)
	case data.LacksOwner:
		const evidence = "Postfix does not find who owns an address"
		return ldapLookupsCheck.Fail(result, mta,
			"Postfix on %s does not find the owner of an address in %s, so it refuses the mail of users outside mynetworks", mta, data.Domain).
			Got("no result from %s", ownersParameter).
			WithRemedy(checks.Fixf("Make sure that the Postfix parameter below refers to Carbonio's lookup table ldap-slm.cf.").
				InspectHere("%s", fix.AsZextras("%s %s", carbonio.PostconfPath, ownersParameter)).
				Then(regenerateLookupsRemedy(apply.On(scope, mta), ownersParameter))).
			Shows(userservice.MailClients.Broken(evidence).Through(platform.ComponentMTA, mta), userservice.OutgoingMail.Degraded(evidence))
	case data.HasNoTables:
		return ldapLookupsCheck.Skip(result, mta, "Postfix uses no LDAP table")
	case data.RecipientErr != checks.ProbeError{}:
		return ldapLookupsCheck.Unknown(result, mta,
			"Postfix can query LDAP, but no account could be chosen to test its lookups because %s", data.RecipientErr).
			CausedBy(address.LDAP(mta))
	case data.LookupErr != checks.ProbeError{}:
		return ldapLookupsCheck.Unknown(result, mta,
			"Postfix can query LDAP, but its lookup of a recipient in %s could not be tested because %s", data.Domain, data.LookupErr).
			CausedBy(address.LDAP(mta))
	case slices.Equal(data.FoundIn, []string{domainsParameter, mailboxesParameter, transportParameter}):
		return ldapLookupsCheck.Pass(result, mta, "Postfix finds the domain %s, a mailbox in it and its mailstore", data.Domain)
	case slices.Contains(data.FoundIn, domainsParameter):
		return ldapLookupsCheck.Pass(result, mta, "Postfix finds the domain %s", data.Domain)
	case data.MailOwner != "" && data.Domain == "":
		// Release 0.4 recorded neither field.
		return ldapLookupsCheck.Pass(result, mta, "Postfix can query LDAP, but the check found no open domain in which to look up a recipient")
	}
	return ldapLookupsCheck.Pass(result, mta, "Postfix can query LDAP")
}

// regenerateLookupsRemedy returns the step that writes the parameters and their LDAP tables again.
func regenerateLookupsRemedy(mta apply.Node, parameters ...string) checks.Remedy {
	return mta.Load(append(apply.PostfixParameters(parameters...), apply.PostfixPassword)...)
}

// failedQueryRemedy returns the steps for a table whose query fails.
func failedQueryRemedy(mta apply.Node, table string) checks.Remedy {
	return mta.Plan(apply.PostfixPassword).
		Remedy(shell.Sentencef("Give the current LDAP password and URL to Postfix, and to OpenDKIM, which uses the same account.")).
		Then(checks.Fixf("If Postfix still refuses mail, this query shows whether the cause is the password, the certificate or the network.").
			InspectHere("%s", queryCommand(table)))
}

func queryCommand(table string) shell.Command {
	return fix.AsZextras("%s -q %s %s", postmapPath, nonexistentDomain, table)
}

// judgeClosedTables returns the finding for tables whose owner and mode keep Postfix's user out.
func judgeClosedTables(basis checks.Basis, system checks.OS, mta string, data ldapLookupData) checks.Finding {
	finding := ldapLookupsCheck.Unknown(basis, mta,
		"the owner and mode of the LDAP tables seem to keep the user %s from reading them; run carbonio-check as root to test that",
		data.MailOwner)
	if data.QueryFailed {
		finding = ldapLookupsCheck.Fail(basis, mta,
			"Postfix on %s is refusing mail because the %s user cannot read the LDAP tables", mta, data.MailOwner).
			Shows(allSessions.refusedAt(mta, "Postfix cannot read its LDAP tables")...).
			AsOutage()
	}

	evidence := xslices.Map(data.ClosedPaths, func(closed closedPath) string {
		return fmt.Sprintf("%s with owner %s, group %s and mode %s", closed.Path, closed.Owner, closed.Group, closed.Mode)
	})
	remedy := openTablesRemedy(system, data)

	return finding.Got("%s", multiline.Join(evidence)).
		Want("files that the group %s can read", data.MailGroup).
		WithRemedy(remedy)
}

// judgeMissingRecipient returns the failure for tables that do not return a domain or an account that LDAP has.
func judgeMissingRecipient(basis checks.Basis, scope checks.Scope, mta string, data ldapLookupData) checks.Finding {
	var finding checks.Finding
	switch {
	case slices.Contains(data.MissingFrom, domainsParameter):
		finding = ldapLookupsCheck.Fail(basis, mta,
			"Postfix on %s is refusing external mail because it cannot find the domain %s, which does exist in LDAP",
			mta, data.Domain).
			Shows(incomingMail.brokenAt(mta, "Postfix does not find the domain")...).
			AsOutage()
	case slices.Contains(data.MissingFrom, transportParameter):
		finding = ldapLookupsCheck.Fail(basis, mta,
			"Postfix on %s does not find the mailstore of an account in %s, so it cannot deliver mail", mta, data.Domain).
			Shows(incomingMail.brokenAt(mta, "Postfix does not find the mailstore")...).
			AsOutage()
	default:
		// This need not be an outage, because Postfix also accepts the recipients in virtual_alias_maps.
		finding = ldapLookupsCheck.Fail(basis, mta,
			"Postfix on %s does not find a mailbox in %s that LDAP has, so it may refuse mail for existing users", mta, data.Domain).
			Shows(incomingMail.degraded("Postfix does not find a mailbox")...)
	}

	remedy := checks.Fixf("Make sure that the Postfix parameters below refer to Carbonio's LDAP lookup tables.").
		InspectHere("%s", fix.AsZextras("%s %s", carbonio.PostconfPath, data.MissingFrom)).
		Then(checks.Fixf("If the Postfix parameters are correct, change the LDAP server's access rules (olcAccess) so that %s can read "+
			"domains and accounts.", postfixBindDN)).
		Then(regenerateLookupsRemedy(apply.On(scope, mta), data.MissingFrom...))
	return finding.Got("no result from %s", strings.Join(data.MissingFrom, ", ")).
		Want("the entry that \"carbonio prov -l\" finds").
		WithRemedy(remedy)
}

// openTablesRemedy returns the remedy that lets Postfix's group read the closed tables.
func openTablesRemedy(system checks.OS, data ldapLookupData) checks.Remedy {
	sentence := checks.Fixf("Give the group %s read access to Postfix's LDAP lookup tables, and restart Postfix. These files "+
		"contain a password, so do not make them world-readable.", data.MailGroup)

	directories := permissions.Change{Mode: "go+x"}
	files := permissions.Change{Group: data.MailGroup, Mode: "g+r"}
	for _, closed := range data.ClosedPaths {
		switch {
		case closed.Target == (permissions.Target{}) && !strings.HasPrefix(closed.Path+"/", "/opt/zextras/"):
			return sentence // Release 0.5.0 did not record whose link leads there.
		case closed.IsDirectory:
			directories.Targets = append(directories.Targets, closed.Target.Or(closed.Path))
		default:
			files.Targets = append(files.Targets, closed.Target.Or(closed.Path))
		}
	}

	commands := safecmd.Chain(directories.Command(), files.Command(), programs.Postfix.Command(system, programs.Restart))
	return permissions.Objection(slices.Concat(directories.Targets, files.Targets)...).Or(sentence.RunHere("%s", commands))
}
