package mail

import (
	"strconv"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/words/amount"
)

const clamdLogCommand = "tail " + programs.ClamAVLog

// judgeAntivirus returns a finding on whether clamd responds and has current signatures.
func judgeAntivirus(scope checks.Scope, result checks.LocalResult[clamdData]) checks.Finding {
	mta := result.Target.Name
	clamd, ok := result.Data()

	switch {
	case !ok:
		return antivirusCheck.UnknownFromProbe(result, mta)
	case clamd.Running:
		finding := antivirusCheck.Warn(result, mta,
			"clamd is running but not listening yet; it can take up to a minute to load its signatures").
			WithRemedy(checks.Fixf("Wait a minute, and read the log if clamd is still not listening.").
				InspectHere(clamdLogCommand))
		finding.Units = []string{programs.ClamAV.Unit}
		return finding
	case clamd.Disabled:
		return antivirusCheck.Skip(result, mta, "the virus scanner is not enabled on this node")
	case clamd.EnabledErr != checks.ProbeError{}:
		return antivirusCheck.Unknown(result, mta,
			"port %s is closed, but the virus scanner may be disabled; its setting could not be read because %s",
			strconv.Itoa(clamdPort), clamd.EnabledErr).
			CausedBy(programs.ClamAV.Ref(mta), address.LDAP(mta), nodeUnitsRef(mta))
	case clamd.State != peer.Open:
		finding := antivirusCheck.Fail(result, mta, "the virus scanner %s, so mail may be delivered unscanned", clamd.Contact).
			Want("PONG").
			CausedBy(programs.ClamAV.Ref(mta)).
			WithRemedy(programs.ClamAV.RestartRemedy(scope.Vantage(mta).OS).InspectHere(clamdLogCommand))
		finding = headline.Mark(finding, "the virus scanner does not work", "the virus scanner works again")
		finding.Units = []string{programs.ClamAV.Unit}
		return finding
	case result.ProbeError() != checks.ProbeError{} || clamd.Version == "":
		return antivirusCheck.Unknown(result, mta, "the virus scanner responded but did not report its version")
	}
	return judgeSignatureAge(scope, result)
}

// judgeSignatureAge returns a finding on the age of the daily signatures of a clamd that responds.
func judgeSignatureAge(scope checks.Scope, result checks.LocalResult[clamdData]) checks.Finding {
	mta := result.Target.Name
	clamd, _ := result.Data()

	// A restart is enough, because freshclam downloads new signatures when it starts.
	updateRemedy := programs.Freshclam.RestartRemedy(scope.Vantage(mta).OS).
		Then(checks.Fixf("Check the freshclam log to confirm that new signatures have been downloaded.").
			InspectHere("tail /opt/zextras/log/freshclam.log"))
	if clamd.Signatures.IsZero() {
		return antivirusCheck.Fail(result, mta, "the virus scanner has no daily signatures").
			Got("%s", clamd.Version).
			Want("a version followed by the date of the signatures").
			WithRemedy(updateRemedy)
	}

	age := result.At.Sub(clamd.Signatures)
	date := checks.Amount(clamd.Signatures.Format(time.DateOnly))
	if age <= time.Duration(signatureAgeWarnSetting.Value(scope)) {
		return antivirusCheck.Pass(result, mta, "%s is running with signatures from %s", clamd.Version, date)
	}

	newFinding := antivirusCheck.Warn
	if age > time.Duration(signatureAgeFailSetting.Value(scope)) {
		newFinding = antivirusCheck.Fail
	}
	finding := newFinding(result, mta, "the virus signatures are %s old", amount.Age(age)).
		Got("%s", date).
		Want("new signatures every day").
		WithRemedy(updateRemedy)
	return headline.Mark(finding, "virus signatures are outdated", "virus signatures are current again")
}
