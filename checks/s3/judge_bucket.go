package s3

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/errortext"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// bucketProbeChecks lists the checks that are judged from the bucket probe, each after the checks that it depends on.
var bucketProbeChecks = []*checks.Check{
	regionCheck, credentialsCheck, bucketCheck, lifecycleCheck,
	operationsCheck, permissionsCheck, integrityCheck, consistencyCheck, writeTimeCheck,
}

// A bucketResult is the bucket probe's result for one bucket on one node.
type bucketResult struct {
	checks.ProbeResult[platform.Bucket, bucketData]
	bucketData
}

// judge returns a finding for each check in bucketProbeChecks.
func (b bucketResult) judge(scope checks.Scope) []checks.Finding {
	switch {
	case len(b.Steps) == 0:
		return b.judgeWhenNoRequestSent()
	case !b.Steps[0].allowsFurtherSteps() || b.notS3Reason() != "" || b.forbidsEverything():
		return b.judgeFirstRequestRejected()
	}

	return append(b.judgeRegionAndCredentials(),
		summary.With(b.judgeBucket(), b.Target.Ask.Bucket),
		b.judgeLifecycle(),
		b.judgeOperations(),
		b.judgePermissions(scope),
		b.judgeIntegrity(),
		b.judgeConsistency(),
		summary.With(b.judgeWriteTime(time.Duration(maxWriteTimeSetting.Value(scope))), b.Target.Ask.Bucket),
	)
}

// judgeWhenNoRequestSent returns the findings for a bucket to which no request was sent.
func (b bucketResult) judgeWhenNoRequestSent() []checks.Finding {
	target := b.Target.Name
	return xslices.Map(bucketProbeChecks, func(check *checks.Check) checks.Finding {
		switch {
		case b.OpenErr == "":
			return check.UnknownFromProbe(b, target)
		case check == credentialsCheck:
			return check.CouldNotCheck(b, target, "%s", errortext.Clause(b.OpenErr))
		}
		return check.Skip(b, target, "the bucket was not checked: %s", b.OpenErr)
	})
}

// judgeRegionAndCredentials returns the findings on the region and the credentials if the server rejected neither.
// The lack of a rejection is not enough to pass, because a proxy can deny every request without checking signatures.
// Both checks therefore pass only if the server processed at least one request.
func (b bucketResult) judgeRegionAndCredentials() []checks.Finding {
	target := b.Target.Name
	if !slices.ContainsFunc(b.Steps, stepOutcome.provesSignatureAccepted) {
		causes := []checks.FindingRef{permissionsCheck.Ref(target), bucketCheck.Ref(target)}
		return []checks.Finding{
			regionCheck.Unknown(b, target, "no S3 request succeeded; %s", b.Steps[0].errorClause()).CausedBy(causes...),
			credentialsCheck.Unknown(b, target, "no S3 request succeeded; %s", b.Steps[0].errorClause()).CausedBy(causes...),
		}
	}

	signedFor := "its own region"
	if region := b.Target.Ask.Region; region != "" {
		signedFor = "region " + region
	}

	basis := b.Proof().AcceptPartial()
	return []checks.Finding{
		regionCheck.Pass(basis, target, "the object storage accepts requests signed for %s", signedFor),
		credentialsCheck.Pass(basis, target, "the object storage accepts the access keys"),
	}
}

// notS3Reason returns the error that shows that the endpoint is not an S3 API, or "" if it may be one.
// Such an endpoint does not speak S3 at all, or refuses every request identically, as a web console does.
func (d bucketData) notS3Reason() string {
	if len(d.Steps) == 0 {
		return ""
	}

	first := d.Steps[0]
	if first.lacksS3Answer() || d.refusesEverythingAlike() && !d.forbidsEverything() {
		return first.Error
	}
	return ""
}

// refusesEverythingAlike reports whether several requests were sent and all were refused with the same error.
// The HEAD request is not compared, because its response has no error code.
func (d bucketData) refusesEverythingAlike() bool {
	steps := xslices.Filter(d.Steps, func(step stepOutcome) bool { return step.Name != stepHead })
	return len(steps) > 1 && xslices.All(steps, func(step stepOutcome) bool {
		return step.isUnsupported() && step.Code == steps[0].Code && step.Status == steps[0].Status
	})
}

// forbidsEverything reports whether an S3 server returned 403 to every request, with an unfamiliar error code.
func (d bucketData) forbidsEverything() bool {
	return d.refusesEverythingAlike() && d.Steps[0].Code != "" && d.Steps[0].Status == http.StatusForbidden
}

// judgeFirstRequestRejected returns the findings for a bucket whose first request was rejected for a reason that
// affects all requests, such as wrong credentials. If the reason is known, the check for that reason fails.
// The checks that cannot be judged get the status "unknown", and name that failure as their cause.
func (b bucketResult) judgeFirstRequestRejected() []checks.Finding {
	target := b.Target.Name
	first := b.Steps[0]

	cause := b.diagnoseRejection(first)
	possibleCauses := []checks.FindingRef{clockSkewCheck.Ref(b.Target.Address), endpointCheck.Ref(b.Target.Address)}
	if cause.Check != nil {
		possibleCauses = append(possibleCauses, cause.Check.Ref(target))
	}

	// If the problem is the bucket itself, the region and the credentials can still be judged.
	var findings []checks.Finding
	if cause.Check == bucketCheck {
		findings = b.judgeRegionAndCredentials()
	}

	for _, check := range bucketProbeChecks[len(findings):] {
		if check == cause.Check {
			findings = append(findings, cause)
		} else {
			findings = append(findings, check.CouldNotCheck(b, target, "%s", first.errorClause()).CausedBy(possibleCauses...))
		}
	}
	return findings
}

// diagnoseRejection returns the failure that explains why the first request was rejected.
// It returns the zero Finding if the reason is unknown.
func (b bucketResult) diagnoseRejection(first stepOutcome) checks.Finding {
	target := b.Target.Name
	config := b.Target.Ask

	switch {
	case b.PortDropped:
		remedy := checks.Fixf("Make the proxy in front of %s forward the Host header with its port "+
			"(in nginx, use $http_host instead of $host).", b.Target.Address)
		return credentialsCheck.Fail(b, target,
			"the keys are correct, but a proxy breaks the signature by removing the port from the Host header").
			Got("%s; accepted when signed without the port", first.Error).
			Want("an unchanged Host header").
			WithRemedy(remedy)
	case badCredentialsReasons[first.Code] != "", b.forbidsEverything():
		return b.judgeRejectedCredentials(first)

	case slices.Contains(wrongRegionCodes, first.Code) && first.Region != "":
		remedy := byOrigin(config,
			checks.Fixf("Set the region to %s, both in the carbonio-check configuration and in Carbonio's bucket settings.", first.Region),
			checks.Fixf("Set --region to %s, and use the same region in Carbonio's bucket settings.", first.Region))
		return regionCheck.Fail(b, target, "the bucket %s is in region %s, not in %s", target, first.Region,
			cmp.Or(config.Region, "us-east-1")).
			Got("%s", cmp.Or(config.Region, byOrigin(config, "no region configured", "no --region"))).
			Want("%s", first.Region).
			WithRemedy(remedy)
	case first.lacksBucket():
		remedy := byOrigin(config,
			checks.Fixf("List the existing buckets, then correct the bucket name in the configuration or create the bucket."),
			checks.Fixf("Correct --bucket to the name of an existing bucket, or create the bucket.")).
			Inspect("%s s3 ls", b.awsCommand())
		finding := bucketCheck.Fail(b, target, "the bucket %s does not exist", config.Bucket).
			Got("%s", first.Error).
			WithRemedy(remedy)
		return headline.Mark(finding, "the S3 bucket does not exist", "the S3 bucket exists now")
	case first.isServerError():
		return b.judgeServerErrors([]stepOutcome{first})
	}
	return checks.Finding{}
}

// awsCommand returns the start of an AWS CLI command for this bucket's endpoint.
func (b bucketResult) awsCommand() shell.Command {
	return shell.Commandf("aws --endpoint-url %s", b.Target.Ask.Endpoint)
}

func (b bucketResult) judgeRejectedCredentials(first stepOutcome) checks.Finding {
	config := b.Target.Ask
	reason := badCredentialsReasons[first.Code]

	remedy := byOrigin(config,
		checks.Fixf("Store valid keys in the files or environment variables that the settings access_key and secret_key refer to. Then test the keys."),
		checks.Fixf("Give valid keys with --access-key-file and --secret-key-file, or in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY."))
	if reason == accountBlockedReason || reason == "" {
		remedy = checks.Fixf("Enable the account on the object storage, or use the keys of another account. Then test the keys.")
	}
	remedy = remedy.InspectHere("%s s3 ls s3://%s", b.awsCommand(), config.Bucket)
	if first.Code == codeSignatureMismatch {
		remedy = remedy.Then(checks.Fixf("If the keys are correct, make sure that no proxy changes the Host header."))
	}

	if reason != accountBlockedReason {
		remedy = b.temporaryKeysRemedy().Or(remedy)
	}

	message := checks.Textf("the object storage denies all requests signed with the S3 keys")
	if reason != "" {
		message = checks.Textf("S3 authentication failed because %s", reason)
	}
	return credentialsCheck.Fail(b, b.Target.Name, "%s", message).
		Got("%s", first.Error).
		Want("valid keys in %s and %s", config.AccessKey, config.SecretKey).
		WithRemedy(remedy)
}

// temporaryKeysRemedy returns the remedy for refused keys that may need a session token, or nil if there is no token.
// It has no command, because Amazon's CLI sends the token and would succeed.
func (d bucketData) temporaryKeysRemedy() checks.Remedy {
	if !d.HasSessionToken {
		return nil
	}
	return checks.Fixf("Test with the permanent keys that Carbonio will get. %s is set, but is not used, "+
		"so temporary keys are refused.", sessionTokenVariable)
}

// judgeBucket judges whether the bucket accepts data and has no settings that Carbonio does not expect.
func (b bucketResult) judgeBucket() checks.Finding {
	target := b.Target.Name

	if i := slices.IndexFunc(b.Steps, func(step stepOutcome) bool { return step.Full }); i >= 0 {
		finding := bucketCheck.Fail(b, target, "the object storage is full (%s)", b.Steps[i].formatStatus()).
			Got("%s", b.Steps[i].Error).
			WithRemedy(checks.Fixf("Free up space on the object storage, or raise the quota of bucket %s.", b.Target.Ask.Bucket)).
			Shows(userservice.IncomingMail.MayBeAffectedBy("the object storage is full")).
			AsOutage()
		return headline.Mark(finding, "the S3 storage is full", "the S3 storage accepts data again")
	}

	failed := xslices.Filter(b.Steps, func(step stepOutcome) bool {
		return step.isServerError() && !isOptionalSDKRequest(step.Name) && !step.isBodylessHead()
	})
	if len(failed) > 0 {
		return b.judgeServerErrors(failed)
	}
	if !slices.ContainsFunc(b.Steps, stepOutcome.succeeded) {
		return bucketCheck.CouldNotCheck(b, target, "%s", b.Steps[0].errorClause()).CausedBy(permissionsCheck.Ref(target))
	}

	if b.acceptsNoWrite() {
		return b.judgeFailedWrites()
	}

	if problems, remedy := b.unexpectedSettings(); len(problems) > 0 {
		return bucketCheck.Warn(b, target, "%s", problems[0]).
			Got("%s", problems).
			Want("no versioning, no object lock, no throttling").
			WithRemedy(remedy)
	}
	if unknown := strings.Join(b.unknownBucketProperties(), ", "); unknown != "" {
		return bucketCheck.Pass(b, target, "the bucket %s exists, but the access keys cannot read its %s settings", target,
			english.List(b.unknownBucketProperties())).
			WithEvidence("not seen", "%s", unknown)
	}
	if days, expires := b.oldVersionLifetime(); expires && b.isVersioned() {
		return bucketCheck.Pass(b, target, "the bucket %s exists and is versioned, and a lifecycle rule deletes old versions after %s",
			target, english.Count(days, "day"))
	}
	return bucketCheck.Pass(b, target, "the bucket %s exists, and has no versioning or object lock", target)
}

// judgeServerErrors returns a finding that reports an outage.
// It covers the S3 requests that ended in a server error even after a retry.
func (b bucketResult) judgeServerErrors(failed []stepOutcome) checks.Finding {
	messages := xslices.Map(failed, func(step stepOutcome) string { return step.Error })

	finding := bucketCheck.Fail(b, b.Target.Name, "the object storage is returning server errors (%s)", failed[0].formatStatus()).
		Got("%s", multiline.Join(messages)).
		Want("success for every request").
		WithRemedy(checks.Fixf("Check that the object storage has started and that enough of its disks and servers are online. On SeaweedFS, also check the bucket quota.")).
		CausedBy(endpointCheck.Ref(b.Target.Address)).
		Shows(userservice.IncomingMail.MayBeAffectedBy("the object storage returns errors")).
		AsOutage()
	return headline.Mark(finding, "S3 returns server errors", "S3 works again")
}

// unexpectedSettings returns a line for each problem that the bucket has (object lock, versioning or throttling), and
// the remedy.
func (b bucketResult) unexpectedSettings() (problems checks.TextLines, remedy checks.Remedy) {
	name := b.Target.Ask.Bucket

	_, versionsExpire := b.oldVersionLifetime()
	keepsVersions := b.isVersioned() && !versionsExpire

	if b.Lock {
		problems = append(problems,
			checks.Textf("the bucket uses object lock, so deleted mail is kept until its retention period ends"))
		remedy = checks.Fixf("Object lock cannot be turned off, so create a new bucket without it. " +
			"Keep the old bucket until its mail has been moved.")
	} else if keepsVersions {
		remedy = checks.Fixf("Add a lifecycle rule that deletes all old versions in the bucket %s within %d days. Or suspend "+
			"versioning, unless a backup or replication relies on it. Deleted objects can then no longer be restored.", name, maxOldVersionDays)
	}
	if keepsVersions {
		problems = append(problems, checks.Textf("the bucket is versioned, so deleted mail still takes up space"))
	}

	if throttled := xslices.Filter(b.Steps, func(step stepOutcome) bool { return step.Throttled }); len(throttled) > 0 {
		problems = append(problems,
			checks.Textf("the object storage throttled %d of %d requests (%s)", len(throttled), len(b.Steps), throttled[0].formatStatus()))
		remedy = remedy.Then(fixThrottling)
	}
	return problems, remedy
}

// isVersioned reports whether the bucket keeps old versions. A version ID on the test object counts only if the setting
// cannot be read, because the S3 server Garage assigns IDs but keeps no versions.
func (d bucketData) isVersioned() bool {
	return d.Versioning == "Enabled" || d.Versioned && slices.Contains(d.UnreadProperties, propertyVersioning)
}

// unknownBucketProperties returns the names of the properties "versioning" and "object lock" if they could not be read.
// It returns nil if the test object was written, because the response to that write reveals enough: an object without a
// version ID proves that both properties are off.
func (d bucketData) unknownBucketProperties() []string {
	if put, ran := d.findStep(stepPut); ran && put.succeeded() {
		return nil
	}
	return xslices.Filter(d.UnreadProperties, func(name string) bool { return name != propertyLifecycle })
}
