package replica

import (
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/headline"
)

// judge returns the findings of all replica checks.
// The exception is the check replica.promotable, whose findings the function concludePromotability adds later.
func judge(scope checks.Scope, observations checks.Observations) ([]checks.Finding, []checks.Cluster) {
	var findings []checks.Finding

	// replicationOff records, for each probing node, whether mailbox replication is switched off. intentUnknown records
	// whether the node cannot tell if the platform is meant to replicate. Without an inventory, the only sign of that
	// intent is the list of Kafka brokers in Carbonio's configuration.
	replicationOff := map[string]bool{}
	intentUnknown := map[string]bool{}
	for result := range brokersProbe.Results(observations) {
		data, _ := result.Data()
		noInventory := scope.Topology.Inventory == nil
		intentUnknown[result.Vantage] = noInventory && !result.Proof().IsComplete()
		replicationOff[result.Vantage] = noInventory && result.Proof().IsComplete() && len(data.Brokers) == 0

		if replicationOff[result.Vantage] {
			findings = append(findings, skipReplicationChecks(result)...)
		} else {
			findings = append(findings, judgeBrokers(scope, result)...)
		}
	}

	replicated := countReplicatedAccounts(observations)
	for result := range licenceProbe.Results(observations) {
		if !replicationOff[result.Vantage] {
			findings = append(findings,
				downgradeIfReplicationUncertain(judgeLicence(scope, result, replicated), result, intentUnknown))
		}
	}
	for result := range replicationServiceProbe.Results(observations) {
		if !replicationOff[result.Vantage] {
			findings = append(findings,
				downgradeIfReplicationUncertain(judgeReplicationService(result), result, intentUnknown))
		}
	}
	for result := range accountsProbe.Results(observations) {
		if !replicationOff[result.Vantage] {
			findings = append(findings, judgeAccounts(result), judgeOrphanedReplicas(result))
		}
	}
	for result := range administratorsProbe.Results(observations) {
		if !replicationOff[result.Vantage] {
			findings = append(findings, judgeNotificationRecipients(result))
		}
	}

	for result := range habeatProbe.Results(observations) {
		findings = append(findings, judgeHabeat(scope, result)...)
	}
	for result := range activateScriptProbe.Results(observations) {
		findings = append(findings, judgeActivateScript(scope, result)...)
	}
	return carbonio.AddCommandCauses(findings), nil
}

// downgradeIfReplicationUncertain turns a failure into an unknown finding if the probing node cannot tell whether the
// platform is meant to replicate mailboxes. It returns any other finding unchanged.
func downgradeIfReplicationUncertain(
	finding checks.Finding, basis checks.Basis, intentUnknown map[string]bool,
) checks.Finding {
	if finding.Status != checks.Fail || !intentUnknown[finding.Vantage] {
		return finding
	}
	return finding.Check.Unknown(basis, finding.Target,
		"%s, but without an inventory (-i) it is unknown whether this platform needs it", finding.Message)
}

// skipReplicationChecks returns a skip for each check that needs replication, for a platform that has not set it up.
func skipReplicationChecks(result brokersResult) []checks.Finding {
	var findings []checks.Finding
	for _, check := range allChecks {
		if slices.Contains(check.Probes, checks.AnyProbe(brokersProbe)) {
			findings = append(findings, check.Skip(result, "", "mailbox replication is not in use because no Kafka "+
				"brokers are configured in Carbonio"))
		}
	}
	return findings
}

// countReplicatedAccounts returns the number of accounts with a replica on all mailstores that were probed.
func countReplicatedAccounts(observations checks.Observations) int {
	// With --of, several nodes report the same mailstore.
	byMailstore := map[string]int{}
	for result := range accountsProbe.Results(observations) {
		data, _ := result.Data()
		byMailstore[result.Target.Name] = max(byMailstore[result.Target.Name], data.Replicated)
	}

	total := 0
	for _, count := range byMailstore {
		total += count
	}
	return total
}

// judgeLicence returns a finding on whether the licence is valid and covers the replicated accounts.
func judgeLicence(scope checks.Scope, result checks.ProbeResult[licenceParams, licenceData], replicated int) checks.Finding {
	target := result.Target.Name
	licence, ok := result.Data()
	if !ok {
		return licenceCheck.UnknownFromProbe(result, target)
	}

	hasEndDate := !licence.Ends.IsZero()
	daysLeft := int(licence.Ends.Sub(result.At) / (24 * time.Hour))

	warnsOfTerms := !result.Target.Ask.OnlyReplication

	switch {
	case licence.Expired, hasEndDate && licence.Ends.Before(result.At):
		finding := licenceCheck.Fail(result, target, "the license has expired").
			Got("an expiration date of %s", licence.formatEndDate()).
			CausedBy(checks.LicenceRef())
		return headline.Mark(finding, "the license has expired", "the license is valid again")
	case licence.NotYetValid:
		return licenceCheck.Fail(result, target, "the license is not valid yet").CausedBy(checks.LicenceRef())
	case licence.Included == nil || !*licence.Included:
		return licenceCheck.Fail(result, target, "the license does not include mailbox replication").
			Got("a license of type %q without %s", licence.Type, replicationFeatureName).
			Want("%s enabled", replicationFeatureName)

	case licence.Quantity > 0 && replicated > licence.Quantity:
		return licenceCheck.Warn(result, target,
			"%d accounts have a replica, but the license covers replication for only %d", replicated, licence.Quantity)
	case warnsOfTerms && licence.Seats > 0 && licence.Accounts > licence.Seats:
		finding := licenceCheck.Warn(result, target,
			"there are %d accounts, but the license covers only %d", licence.Accounts, licence.Seats)
		return headline.Mark(finding, "more accounts than the license covers", "the license now covers all accounts")
	case warnsOfTerms && hasEndDate && daysLeft < carbonio.LicenceWarnDaysSetting.Value(scope):
		finding := licenceCheck.Warn(result, target, "the license expires in %s", checks.CountOf(daysLeft, "day")).
			Got("an expiration date of %s", licence.formatEndDate())
		return headline.Mark(finding, "the license expires soon", "the license is renewed")

	case licence.Quantity <= 0:
		return licenceCheck.Pass(result, target,
			"the license includes mailbox replication and %s", licence.describeExpiry())
	}
	return licenceCheck.Pass(result, target,
		"the license includes replication for %s and %s", checks.CountOf(licence.Quantity, "account"), licence.describeExpiry())
}

// formatEndDate returns a date such as "2026-12-31", or "none".
func (l licenceData) formatEndDate() checks.Amount {
	if l.Ends.IsZero() {
		return "none"
	}
	return checks.Amount(l.Ends.Format(time.DateOnly))
}

// describeExpiry returns a phrase such as "expires on 2026-01-31".
func (l licenceData) describeExpiry() checks.Amount {
	if l.Ends.IsZero() {
		return "does not expire"
	}
	return "expires on " + l.formatEndDate()
}

// judgeReplicationService returns a failure if the replication service is not running on a mailstore.
func judgeReplicationService(result checks.ProbeResult[replicationServiceParams, replicationServiceData]) checks.Finding {
	node := result.Target.Name
	service, ok := result.Data()
	if !ok {
		return replicationServiceCheck.UnknownFromProbe(result, node)
	}
	if service.Running {
		return replicationServiceCheck.Pass(result, node, "the mailbox replication service is running")
	}

	finding := replicationServiceCheck.Fail(result, node, "the mailbox replication service is not running").
		CausedBy(licenceCheck.Ref("licence"), brokersCheck.Ref("brokers")).
		WithRemedy(checks.Fixf("Start the replication service.").
			RunOn(node, "%s", fix.AsZextras("carbonio %s doStartService module", result.Target.Ask.Command)))
	if service.StartError != "" {
		finding = finding.Got("could_not_start_because %s", service.StartError)
	}
	return finding
}

// judgeNotificationRecipients returns a warning if no active global administrator would receive notifications.
func judgeNotificationRecipients(result checks.LocalResult[int]) checks.Finding {
	target := result.Target.Name
	count, ok := result.Data()
	if !ok {
		return notificationsCheck.UnknownFromProbe(result, target).CausedBy(address.LDAP(result.Vantage))
	}

	if count == 0 {
		return notificationsCheck.Warn(result, target,
			"there is no active global administrator, so nobody is notified when a replication or promotion finishes")
	}
	return notificationsCheck.Pass(result, target, "notifications are sent to %s", checks.CountOf(count, "global administrator"))
}
