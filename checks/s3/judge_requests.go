package s3

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
)

// An operationsAudit groups the test requests to a bucket by whether the server supports them.
type operationsAudit struct {
	// lines describes the outcome of each step.
	lines []string
	// refusals names the required steps that the server does not support.
	refusals []string
	// unsupportedOptional names the optional steps that did not work.
	unsupportedOptional []string
	// untested names the required steps that were skipped or failed for another reason.
	untested []string
}

func (d bucketData) auditOperations() operationsAudit {
	var names []string
	for _, required := range requiredSteps {
		names = append(names, required.step)
	}

	var audit operationsAudit
	for _, name := range append(names, optionalSteps...) {
		step, ran := d.findStep(name)
		optional := isOptionalSDKRequest(name)

		description := "ok"
		switch {
		case optional && (step.isUnsupported() || step.isServerError() || step.Mismatch != ""):
			description = cmp.Or(step.errorWithoutOperation(), "different content was stored: "+step.Mismatch)
			audit.unsupportedOptional = append(audit.unsupportedOptional, name)
		case step.isUnsupported():
			description = step.errorWithoutOperation()
			audit.refusals = append(audit.refusals, name)
		case !ran || !step.succeeded():
			description = cmp.Or(step.errorWithoutOperation(), "not tried")
			if !optional {
				audit.untested = append(audit.untested, name)
			}
		}
		audit.lines = append(audit.lines, name+": "+description)
	}
	return audit
}

// judgeOperations judges whether the server supports every request that Carbonio sends.
// An unsupported optional request causes only a warning, because Carbonio may never send it.
func (b bucketResult) judgeOperations() checks.Finding {
	target := b.Target.Name
	audit := b.auditOperations()
	evidence := multiline.Join(audit.lines)

	switch {
	case len(audit.refusals) > 0:
		return operationsCheck.Fail(b, target,
			"the object storage is refusing %s, which Carbonio needs", describeSteps(audit.refusals)).
			Got("%s", evidence).
			Want("success for every request").
			WithRemedy(b.refusedRequestsRemedy())
	case b.unsafeToWriteReason() != "":
		return b.skipWrites(operationsCheck)
	case len(audit.untested) > 0:
		return operationsCheck.Unknown(b, target, "%s could not be tested on the bucket %s", describeSteps(audit.untested), target).
			Got("%s", evidence).
			CausedBy(permissionsCheck.Ref(target), consistencyCheck.Ref(target))
	case len(audit.unsupportedOptional) > 0:
		return operationsCheck.Warn(b, target,
			"the object storage lacks support for %s, which Carbonio's S3 library may use",
			describeSteps(audit.unsupportedOptional)).
			Got("%s", evidence).
			Want("success for every request")
	}

	return operationsCheck.Pass(b, target,
		"the object storage supports all requests that Carbonio or its S3 library may send").
		Got("%s", evidence)
}

// skipWrites returns the finding of a check that needs a test object, for a bucket to which none may be written.
func (b bucketResult) skipWrites(check *checks.Check) checks.Finding {
	finding := check.Skip(b, b.Target.Name, "no test object was written because %s", b.unsafeToWriteReason())
	finding.Marks.SetOmission(mark.Omission{Name: "writing to " + b.Target.Name, Reason: b.unsafeToWriteReason()})
	return finding
}

func (b bucketResult) refusedRequestsRemedy() checks.Remedy {
	address := b.Target.Address
	if slices.ContainsFunc(b.Steps, func(step stepOutcome) bool {
		return step.Status == http.StatusRequestEntityTooLarge
	}) {
		return checks.Fixf("Make the proxy in front of %s accept requests of 5 MiB and more "+
			"(in nginx, raise client_max_body_size).", address)
	}
	return checks.Fixf("Check whether a proxy in front of %s refuses these requests. "+
		"If the object storage itself refuses them, use a storage service that supports these requests.", address)
}

// A permissionsAudit groups the test requests to a bucket by whether the credentials allow them.
type permissionsAudit struct {
	// lines describes the outcome of each step.
	lines []string
	// deniedActions holds the sorted policy actions that were denied, such as "s3:PutObject".
	deniedActions []string
	// firstDenial is the server's error for the first of them, as a clause.
	firstDenial string
	// untested names the steps whose outcome does not show whether they are allowed.
	untested []string
}

// auditPermissions returns which of the S3 requests that Carbonio needs were allowed, denied or not tested.
// A "not found" response counts as allowed, because S3 checks permissions even for an object that does not exist.
func (d bucketData) auditPermissions() permissionsAudit {
	// Find out whether the test object was written. If it was not, a denied read may prove nothing: a client that may
	// not list the bucket gets "access denied" instead of "not found" for a missing object.
	put, _ := d.findStep(stepPut)
	readDenialIsAmbiguous := !put.succeeded() && d.Steps[0].isAccessDenied()

	var audit permissionsAudit
	for _, required := range requiredSteps {
		if required.action == "" {
			continue
		}
		step, ran := d.findStep(required.step)
		isRead := required.step == stepGet || required.step == stepHead

		description, conclusive := "allowed", true
		switch {
		case !ran:
			description, conclusive = "not tried", false
		case step.isAccessDenied() && isRead && readDenialIsAmbiguous:
			description, conclusive = "unknown, because the test object was not written", false
		case step.isAccessDenied():
			description = "denied, because " + required.action + " is not allowed"
			audit.firstDenial = cmp.Or(audit.firstDenial, step.errorClause())
			audit.deniedActions = append(audit.deniedActions, required.action)
		case step.isUnsupported():
			description, conclusive = "refused, because "+step.errorClause(), false
		case !step.succeeded() && !step.isNotFound():
			description, conclusive = "unknown, because "+step.errorClause(), false
		}

		if !conclusive {
			audit.untested = append(audit.untested, required.step)
		}
		audit.lines = append(audit.lines, required.step+": "+description)
	}

	audit.deniedActions = xslices.SortedUnique(audit.deniedActions)
	return audit
}

// judgePermissions judges whether the credentials allow every required action, and whether the cleanup succeeded.
func (b bucketResult) judgePermissions(scope checks.Scope) checks.Finding {
	target := b.Target.Name
	arn := "arn:aws:s3:::" + b.Target.Ask.Bucket
	audit := b.auditPermissions()
	denied := strings.Join(audit.deniedActions, ", ")

	var finding checks.Finding
	switch {
	case denied != "" && !slices.ContainsFunc(b.Steps, stepOutcome.provesSignatureAccepted):
		// A console's port may deny everything too, and only the server's sentence tells the two apart.
		finding = permissionsCheck.Fail(b, target, "every request to the bucket %s is denied; %s", target, audit.firstDenial).
			Want("permission for every action").
			WithRemedy(b.temporaryKeysRemedy().Then(checks.Fixf("Make sure that the endpoint has the port of the S3 API, and not "+
				"that of a console. If it has, allow %s on %s and %[2]s/*.", denied, arn)))
	case denied != "":
		finding = permissionsCheck.Fail(b, target, "the access keys for the bucket %s lack the %s; %s",
			target, english.Named("permission", audit.deniedActions), audit.firstDenial).
			Want("permission for every action").
			WithRemedy(checks.Fixf("Allow %s on %s and %[2]s/*.", denied, arn))
	case b.unsafeToWriteReason() != "":
		return withLeftoverObjects(b.skipWrites(permissionsCheck), b.Leftovers)
	case len(audit.untested) > 0:
		finding = permissionsCheck.Unknown(b, target, "%s could not be tested on the bucket %s", describeSteps(audit.untested), target).
			CausedBy(operationsCheck.Ref(target), consistencyCheck.Ref(target))
	case len(b.Leftovers) > 0:
		remedy := checks.Fixf("Delete the test objects under carbonio-check/ in the bucket.")
		if b.Versioned || b.Versioning != "" {
			remedy = checks.Fixf("Allow s3:DeleteObjectVersion on %s/carbonio-check/*, then delete the test objects there.", arn)
		}
		finding = permissionsCheck.Warn(b, target, "the test objects could not be deleted from the bucket %s", target).
			CausedBy(consistencyCheck.Ref(target)).
			WithRemedy(remedy.Run("%s", cleanCommand(scope, b.Target.Ask)))
	default:
		return permissionsCheck.Pass(b, target, "the access keys allow these operations: PUT, GET, HEAD, LIST, DELETE and multipart upload")
	}

	return withLeftoverObjects(finding, b.Leftovers).Got("%s", multiline.Join(audit.lines))
}

func (b bucketResult) judgeIntegrity() checks.Finding {
	steps := []string{stepGet, stepHead, stepGetRanges}
	describeMismatch := func(step stepOutcome) string {
		if !slices.Contains(steps, step.Name) {
			return ""
		}
		return step.Mismatch
	}

	return b.judgeReadBack(integrityCheck,
		"a 64 KiB object was read back exactly as written, both in full and in byte ranges",
		"data read from the bucket differs from what was written",
		describeMismatch, steps...)
}

func (b bucketResult) judgeConsistency() checks.Finding {
	return b.judgeReadBack(consistencyCheck,
		"writes and deletions are visible immediately",
		"the object storage does not show changes immediately",
		stepOutcome.describeStaleRead,
		stepGet, stepHead, stepListAfterPut, stepHeadAfterDelete, stepListAfterDelete)
}

// judgeReadBack returns a finding on the requests that read an object after it was written or deleted.
// A pass requires that the named steps succeeded.
// The callback problemOf returns what is wrong with one request's outcome, or "" if the given check has no objection.
func (b bucketResult) judgeReadBack(
	check *checks.Check, passMessage, failMessage string, problemOf func(stepOutcome) string, stepNames ...string,
) checks.Finding {
	var problems, untested []string
	for _, step := range b.Steps {
		if problem := problemOf(step); problem != "" {
			problems = append(problems, problem)
		}
	}
	for _, name := range stepNames {
		if step, ran := b.findStep(name); !ran || !step.succeeded() {
			untested = append(untested, name)
		}
	}
	problems = xslices.SortedUnique(problems)

	target := b.Target.Name
	put, putRan := b.findStep(stepPut)
	switch {
	case b.unsafeToWriteReason() != "":
		return b.skipWrites(check)
	case !putRan:
		return check.Unknown(b, target, "no test object was written")
	case !put.succeeded():
		return check.Unknown(b, target, "the test object could not be written to the bucket %s because %s", target, put.errorClause()).
			CausedBy(operationsCheck.Ref(target))
	case len(problems) > 0:
		return check.Fail(b, target, "%s", failMessage).
			Got("%s", multiline.Join(problems)).
			Want("reads that match the latest write")
	case len(untested) > 0:
		causes := []checks.FindingRef{operationsCheck.Ref(target)}
		if check != consistencyCheck {
			causes = append(causes, consistencyCheck.Ref(target))
		}
		return check.Unknown(b, target, "%s could not be tested on the bucket %s", describeSteps(untested), target).
			CausedBy(causes...)
	}
	return check.Pass(b, target, "%s", passMessage)
}
