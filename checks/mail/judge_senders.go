package mail

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/traffic/postfixlog"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/limits"
)

// maxCombinedSpan is the period into which an account's hours on several MTAs must fit to be added. It is more than an
// hour, because each MTA chooses its own.
const maxCombinedSpan = 75 * time.Minute

type sendersResult = checks.ProbeResult[postfixlog.Site, sendersData]

// A burst is the busiest hour of an account or a client on a day, on all MTAs together.
type burst struct {
	postfixlog.BusyHour
	// result is that of the first of mtas, which has seen the most recipients.
	result sendersResult
	mtas   []string
}

// judgeSenders returns a warning for each account or client that has exceeded the limit, and a finding for each MTA without one.
func judgeSenders(scope checks.Scope, observations checks.Observations) []checks.Finding {
	results := slices.Collect(sendersProbe.Results(observations))
	limit := hourlyRecipientsSetting.Value(scope)

	// Only the latest day is reported, so that an earlier and larger burst cannot hide a new one.
	latest := map[string]burst{}
	for _, sum := range addUpHours(results) {
		if sum.Recipients > limit && sum.First.After(latest[sum.Name()].First) {
			latest[sum.Name()] = sum
		}
	}

	var findings []checks.Finding
	reporters := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(latest)) {
		sum := latest[name]
		findings = append(findings, sum.judge(limit))
		for _, mta := range sum.mtas {
			if reporters[mta] != mta {
				reporters[mta] = sum.mtas[0]
			}
		}
	}

	notes := map[string][]string{}
	for _, result := range results {
		mta := result.Target.Name
		if data, _ := result.Data(); data.Log.IsCut && data.Log.Path != "" {
			notes[result.Vantage] = []string{fmt.Sprintf("%s could read only the last %s of the mail log on %s; run it more often to miss nothing",
				sendersCheck.ID, formatSendersPeriod(result), mta)}
		}

		switch reporters[mta] {
		case mta:
		case "":
			findings = append(findings, judgeQuietSenders(result, limit))
		default:
			findings = append(findings, sendersCheck.Skip(result, mta, "the recipients on this MTA are added to those on %s", reporters[mta]))
		}
	}

	for i := range findings {
		findings[i].Notes = notes[findings[i].Vantage]
		findings[i].Marks.Add(mark.HasTransientTargets)
	}
	return findings
}

// addUpHours returns the hours of all MTAs, with those of one sender that coincide as one.
func addUpHours(results []sendersResult) []burst {
	var parts []burst
	for _, result := range results {
		data, _ := result.Data()
		for _, hour := range data.Hours {
			parts = append(parts, burst{BusyHour: hour, result: result, mtas: []string{result.Target.Name}})
		}
	}
	slices.SortStableFunc(parts, func(a, b burst) int { return cmp.Or(b.Recipients-a.Recipients, cmp.Compare(a.mtas[0], b.mtas[0])) })

	bySender := map[postfixlog.Sender][]burst{}
	for _, part := range parts {
		sums := bySender[part.Sender]
		i := slices.IndexFunc(sums, func(sum burst) bool {
			return !slices.Contains(sum.mtas, part.mtas[0]) &&
				max(sum.Last.Sub(part.First), part.Last.Sub(sum.First)) <= maxCombinedSpan
		})
		if i < 0 {
			bySender[part.Sender] = append(sums, part)
			continue
		}
		sums[i].Recipients += part.Recipients
		sums[i].mtas = append(sums[i].mtas, part.mtas[0])
	}
	return slices.Concat(slices.Collect(maps.Values(bySender))...)
}

// judge returns the warning. Its day is no amount, so that a burst on another day is another event.
func (b burst) judge(limit int) checks.Finding {
	count := limits.Sentence("%s", b.Recipients)
	when := b.First.UTC().Format("15:04") + " to " + b.Last.UTC().Format("15:04") + " UTC"
	if len(b.mtas) > 1 {
		count = "as many as " + count
		when += ", through " + english.List(b.mtas)
	}

	var finding checks.Finding
	var who string
	if b.Client.IsValid() {
		who = "a client"
		finding = sendersCheck.Warn(b.result, b.Name(), "the client %s wrote to %s external recipients in an hour, "+
			"without a login and with senders in domains that are not hosted here", b.Name(), checks.Amount(count)).
			WithRemedy(b.clientRemedy())
	} else {
		who = "an account"
		finding = sendersCheck.Warn(b.result, b.Account, "%s wrote to %s external recipients in an hour", b.Account, checks.Amount(count)).
			WithRemedy(b.accountRemedy().Or(sendersCheck.Remedy))
	}

	finding = finding.WithEvidence("when", "%s, %s", b.Day(), checks.Amount(when)).
		Want("at most %s", checks.Amount(limits.Sentence("%s", limit)))
	finding.Marks.Add(mark.Event)
	finding.Marks.Add(mark.ForbidsFlush)
	return headline.Mark(finding, who+" mailed "+count+" recipients in an hour", sendersCheck.Headline.Repair)
}

// logArguments returns the arguments with which zgrep reads the mail log with its rotated files.
func (b burst) logArguments() shell.Command {
	data, _ := b.result.Data()
	if data.Log.Path == postfixlog.JournalPath {
		return logArgument(data.Log.Path)
	}
	return shell.Commandf("%s*", data.Log.Path)
}

func (b burst) clientRemedy() checks.Remedy {
	return checks.Fixf("Find out which machine has this address, and whether it was meant to send this mail. "+
		"If it is a router or a gateway, look for the machine behind it. This command shows the latest log lines with the address.").
		InspectHere("zgrep -hF '[%s]' %s | sort | tail -n 20", b.Name(), b.logArguments()).
		Then(
			checks.Fixf("If the mail is spam, disconnect that machine and check it for malware. "+
				"Put its queued messages on hold in the Admin Panel, on the MTA's page Queue."),
			checks.Fixf("If the machine does not need to send without a login, make sure that zimbraMtaMyNetworks does not include it."),
			checks.Fixf("If the mail is wanted, add a waiver for %s with the address as its target.", sendersCheck.ID))
}

// accountRemedy returns nil for an account whose name is unfit for a command.
func (b burst) accountRemedy() checks.Remedy {
	account := b.Account
	if !shell.IsPlain(account) {
		return nil
	}

	// A login may lack the domain.
	user, _, _ := strings.Cut(account, "@")

	return checks.Fixf("Find out whether the account's owner meant to send this mail. This command shows its latest logins and messages.").
		InspectHere("zgrep -hiF -e 'sasl_username=%s' -e 'from=<%s>' %s | sort | tail -n 20", user, account, b.logArguments()).
		Then(
			checks.Fixf("If the owner did not send the mail, lock the account with this command, and change its password before you unlock it.").
				RunHere("%s", fix.AsZextras("carbonio prov ma %s zimbraAccountStatus locked", account)),
			checks.Fixf("The lock does not stop its queued messages, so put those on hold in the Admin Panel, on the MTA's page Queue."),
			checks.Fixf("If the mail is a newsletter, add a waiver for %s with the account as its target.", sendersCheck.ID))
}

// judgeQuietSenders returns the finding for an MTA on which nobody is known to have exceeded the limit.
func judgeQuietSenders(result sendersResult, limit int) checks.Finding {
	mta := result.Target.Name
	data, ok := result.Data()
	switch {
	case !ok:
		return sendersCheck.UnknownFromProbe(result, mta)
	case data.Log.Path == "":
		return sendersCheck.Skip(result, mta, "%s is missing or has no recent Postfix lines from this host", programs.MailLog)
	}

	return sendersCheck.Pass(result, mta, "in the last %s, no account wrote to more than %s external recipients in an hour",
		formatSendersPeriod(result), checks.Amount(limits.Sentence("%s", limit)))
}

// formatSendersPeriod returns the period that was read, such as "26 hours".
func formatSendersPeriod(result sendersResult) checks.Amount {
	data, _ := result.Data()
	return checks.Amount(data.Log.FormatPeriod(result.At, postfixlog.Day))
}
