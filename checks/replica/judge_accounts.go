package replica

import (
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/errortext"
	"carbonio-check/internal/x/xslices"
)

type accountsResult = checks.ProbeResult[accountsParams, accountsData]

// problemDescriptions maps each replication problem to the words that follow a count in a message, such as "paused" in
// "2 are paused".
var problemDescriptions = map[replicaProblem]string{
	problemSameMailstore:      "replicated only to the same mailstore",
	problemUnavailable:        "unavailable",
	problemNoKafka:            "not connected to Kafka",
	problemPaused:             "paused",
	problemStalled:            "behind and not receiving changes",
	problemUnknownDestination: "set to replicate to a node that is not a mailstore",
	problemAccountGone:        "left over from a deleted or moved account",
	problemNoReplica:          "not replicated",
	problemEqualPriority:      "tied in priority with another replica",
	problemCatchingUp:         "still catching up",
}

// judgeAccounts returns a finding on whether another mailstore could serve each account with all of its changes.
// A missing replica is only a warning, because the licence limits the number of replicated accounts, so some accounts
// may have no replica on purpose.
func judgeAccounts(result accountsResult) checks.Finding {
	finding := judgeReplicasOfAccounts(result)
	data, _ := result.Data()
	if data.Replicated > 0 {
		finding.Marks.Add(mark.HasReplicatedAccounts)
	}
	if result.Proof().IsComplete() && data.LDAPError == "" {
		finding = summary.With(finding, data.countReplicas(result.Target.Name))
	}
	return finding
}

func judgeReplicasOfAccounts(result accountsResult) checks.Finding {
	mailstore := result.Target.Name
	data, ok := result.Data()
	if !ok {
		return accountReplicasCheck.UnknownFromProbe(result, mailstore).CausedBy(replicationServiceCheck.Ref(mailstore), address.LDAP(result.Vantage))
	}

	broken, brokenSummary := data.countProblems(
		problemSameMailstore, problemUnavailable, problemNoKafka, problemPaused, problemStalled,
		problemUnknownDestination)
	degraded, degradedSummary := data.countProblems(problemNoReplica, problemEqualPriority, problemCatchingUp)

	var finding checks.Finding
	switch {
	case broken > 0:
		finding = accountReplicasCheck.Fail(result, mailstore,
			"there is no up-to-date replica for %d of %s, because %s",
			broken, checks.CountOf(data.Accounts, "account"), brokenSummary)
		switch broken {
		case data.Problems[problemUnknownDestination]:
			finding = finding.CausedBy(orphanedReplicasCheck.Ref(mailstore))
		case data.Problems[problemNoKafka]:
			finding = headline.Mark(finding, "a replica is not connected to Kafka", "replicas are connected to Kafka again")
		case data.Problems[problemPaused]:
			finding = headline.Mark(finding, "a mailbox replica is paused", "no mailbox replica is paused")
		}
	case data.LDAPError != "":
		return accountReplicasCheck.Unknown(result, mailstore,
			"could not check which accounts have no replica because the LDAP search failed (%s)", errortext.Clause(data.LDAPError)).
			WithAnswerSample(data.LDAPSample)
	case data.Accounts == 0:
		finding = accountReplicasCheck.Pass(result, mailstore, "there are no accounts on %s", mailstore)
		finding.Marks.Add(mark.HasNoAccounts)
		return finding
	case data.Replicated == 0:
		finding = accountReplicasCheck.Fail(result, mailstore,
			"no mailbox on %s has a replica, so %s will be unavailable if this mailstore fails",
			mailstore, checks.CountOf(data.Accounts, "account"))
		finding = headline.Mark(finding, "no mailbox has a replica", "mailboxes have replicas now")
	case degraded > 0:
		finding = accountReplicasCheck.Warn(result, mailstore,
			"replication needs attention for %d of %s, because %s",
			degraded, checks.CountOf(data.Accounts, "account"), degradedSummary)
	default:
		return accountReplicasCheck.Pass(result, mailstore,
			"every account has an up-to-date replica (%s checked)", checks.CountOf(data.Accounts, "account"))
	}

	for _, account := range data.Worst {
		if account.Problem == problemUnavailable || account.Problem == problemNoKafka {
			finding = finding.CausedBy(replicationServiceCheck.Ref(account.Destination))
		}
	}

	existing := xslices.Filter(data.Worst, func(a problemAccount) bool { return a.Problem != problemAccountGone })
	return finding.
		Got("%s", formatProblemAccounts(existing)).
		Want("an available replica on another mailstore for each account").
		CausedBy(replicationServiceCheck.Ref(mailstore), brokersCheck.Ref("brokers")).
		WithRemedy(fixWorstAccountsRemedy(result))
}

// fixWorstAccountsRemedy returns the remedy for the account with the most severe replication problem.
// The remedy also covers the other recorded accounts with the same problem and destination mailstore.
// It returns nil if the check's general remedy says enough.
func fixWorstAccountsRemedy(result accountsResult) checks.Remedy {
	data, _ := result.Data()
	if len(data.Worst) == 0 {
		return nil
	}

	worst := data.Worst[0]
	var names []string
	for _, account := range data.Worst {
		if account.Problem == worst.Problem && account.Destination == worst.Destination &&
			shell.IsPlain(account.Name) {
			names = append(names, account.Name)
		}
	}

	params := result.Target.Ask
	accounts := strings.Join(names, ",")
	restart := fix.AsZextras("carbonio %s restartReplicas accounts %s", params.Command, accounts)

	switch worst.Problem {
	case problemSameMailstore, problemNoReplica:
		others := xslices.Filter(params.Mailstores, func(name string) bool { return name != result.Target.Name })
		if len(others) == 0 {
			return nil
		}
		return checks.Fixf("Create a replica on %s for each listed account that needs one. Each "+
			"replicated account counts against the license.", others[0]).
			RunOn(result.Vantage, "%s",
				fix.AsZextras("carbonio %s setAccountDestination %s 10 accounts %s", params.Command, others[0], accounts))

	case problemNoKafka:
		return checks.Fixf("Find out why %s is not connected to Kafka.", worst.Destination).
			InspectOn(worst.Destination, "carbonio-check replica.brokers replica.service network.port kafka")
	case problemPaused:
		return checks.Fixf("Find out why replication was paused, because a replica may hold the last copy of deleted "+
			"messages. To resume replication, uncomment and run this command.").
			RunOn(result.Vantage, "# %s", restart)
	case problemUnavailable, problemStalled:
		return checks.Fixf("Restart replication for the affected accounts.").RunOn(result.Vantage, "%s", restart)
	case problemEqualPriority:
		return checks.Fixf("Decide which replica should be promoted first. Give that replica the lowest priority number "+
			"by using the setAccountDestination command of the %s module.", params.Command)
	}
	return nil
}

// judgeOrphanedReplicas returns a finding on replicas whose account or destination no longer exists.
func judgeOrphanedReplicas(result accountsResult) checks.Finding {
	mailstore := result.Target.Name
	data, ok := result.Data()
	if !ok {
		return orphanedReplicasCheck.UnknownFromProbe(result, mailstore).CausedBy(replicationServiceCheck.Ref(mailstore), address.LDAP(result.Vantage))
	}

	count, reasons := data.countProblems(problemUnknownDestination, problemAccountGone)
	if count == 0 {
		if data.LDAPError != "" {
			return orphanedReplicasCheck.Unknown(result, mailstore,
				"could not check which accounts exist because the LDAP search failed (%s)", errortext.Clause(data.LDAPError)).
				WithAnswerSample(data.LDAPSample)
		}
		return orphanedReplicasCheck.Pass(result, mailstore,
			"every replica belongs to an account on %s and is stored on a mailstore", mailstore)
	}

	// An orphaned replica is normally a warning. It is a failure if its destination mailstore is unknown, because the
	// account then has fewer replicas than intended.
	newFinding := orphanedReplicasCheck.Warn
	if data.Problems[problemUnknownDestination] > 0 {
		newFinding = orphanedReplicasCheck.Fail
	}

	orphans := xslices.Filter(data.Worst, func(account problemAccount) bool {
		return account.Problem == problemUnknownDestination || account.Problem == problemAccountGone
	})
	finding := newFinding(result, mailstore, "some mailbox replicas are orphaned, because %s", reasons).
		Got("%s", formatProblemAccounts(orphans))
	if len(orphans) == 0 {
		return finding
	}
	return finding.WithRemedy(orphanRemedy(result, orphans[0]))
}

// orphanRemedy returns the remedy that investigates one orphaned replica. It has no command that removes the replica,
// because the mailstore may only be down and missing from the inventory.
func orphanRemedy(result accountsResult, orphan problemAccount) checks.Remedy {
	if orphan.Problem == problemAccountGone {
		return checks.Fixf("Find out whether the account was deleted or moved to another mailstore.").
			InspectOn(result.Vantage, "%s", fix.AsZextras("carbonio prov -l ga %s zimbraMailHost", orphan.Name))
	}

	return checks.Fixf("Find out whether %s is still a mailstore.", orphan.Destination).
		InspectOn(result.Vantage, "%s", fix.AsZextras("carbonio prov -l gas mailbox")).
		Then(checks.Fixf("If the mailstore has been removed permanently, delete its replicas with the "+
			"removeAccountDestination command of the %s module. This cannot be undone.", result.Target.Ask.Command))
}

// countProblems returns how many accounts have one of the problems, and a summary such as "2 are paused and 1 is
// unavailable".
func (d accountsData) countProblems(problems ...replicaProblem) (int, checks.Text) {
	total := 0
	var parts checks.TextLines
	for _, problem := range problems {
		if count := d.Problems[problem]; count > 0 {
			total += count
			verb := checks.Amount(english.ByCount(count, "is", "are"))
			parts = append(parts, checks.Textf("%d %s %s", count, verb, problemDescriptions[problem]))
		}
	}
	return total, checks.JoinTexts(parts, " and ")
}

// formatProblemAccounts returns a line for each account, with its problem, destination and lag.
func formatProblemAccounts(accounts []problemAccount) checks.TextLines {
	return xslices.Map(accounts, func(account problemAccount) checks.Text {
		description := problemDescriptions[account.Problem]
		line := checks.Textf("%s is %s", account.Name, description)
		switch {
		case account.Destination == "":
		case account.Problem == problemUnknownDestination:
			line = checks.Textf("%s is set to replicate to %s, which is not a mailstore", account.Name, account.Destination)
		default:
			line = checks.Textf("the replica of %s on %s is %s", account.Name, account.Destination, description)
		}

		if account.Lag > 0 {
			line = checks.Textf("%s, with a backlog of %s", line, checks.CountOf(int(account.Lag), "change"))
		}
		return line
	})
}
