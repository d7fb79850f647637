package s3

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// ofRound are the checks that a round decides, in the order of their needs.
var ofRound = []*checks.Check{region, credentials, bucket, lifecycle, operations, permissions, integrity, consistency}

// badKeys are the codes by which servers reject the keys themselves.
var badKeys = map[string]string{
	"InvalidAccessKeyId": "the access key is unknown",
	"InvalidAccessKey":   "the access key is unknown",
	mismatch:             "the secret key does not match the access key",
	"InvalidToken":       "the keys are not valid here",
	"ExpiredToken":       "the keys have expired",
	"AccountProblem":     blocked,
	"UserSuspended":      blocked,                                           // Ceph's
	"InvalidTokenId":     "the keys are temporary ones, which need a token", // MinIO's
}

const blocked = "the account is blocked"

// otherRegion are the codes by which servers say that the region is wrong.
var otherRegion = []string{
	"AuthorizationHeaderMalformed", "PermanentRedirect", "TemporaryRedirect",
	"IllegalLocationConstraintException", "AuthorizationQueryParametersError", "InvalidRegion",
}

// A trial is a round of requests as one vantage made it.
type trial struct {
	checks.ProbeResult[platform.Bucket, round]
	round
}

// judge judges a bucket. If the first request was rejected, one finding says why,
// and the others depend on it.
func (t trial) judge() []checks.Finding {
	at := t.Target.Name
	if len(t.Steps) > 0 && (!t.Steps[0].admitted() || t.stranger() != "" || t.forbidden()) {
		return t.judgeRefusal()
	}
	if len(t.Steps) > 0 {
		return append(t.judgeAccepted(), t.judgeBucket(), t.judgeLifecycle(), t.judgeOperations(), t.judgePermissions(),
			t.judgeCompared(integrity, "a 64 KiB object was read back exactly as written, whole and in ranges",
				func(s step) string { return s.Wrong }, stepGet, stepHead, stepRange),
			t.judgeCompared(consistency, "writes and deletions are visible at once",
				step.stale, stepGet, stepHead, stepListed, stepGone, stepUnlisted))
	}
	var out []checks.Finding
	for _, c := range ofRound {
		switch {
		case t.Unopened == "":
			out = append(out, c.UnknownFromProbe(t, at))
		case c == credentials:
			out = append(out, c.CouldNotCheck(t, at, "%s", t.Unopened))
		default:
			out = append(out, c.Skip(t, at, "the bucket was not checked: %s", t.Unopened))
		}
	}
	return out
}

// judgeAccepted judges region and keys if no request was rejected for them: only
// one that succeeded proves both. A proxy can deny everything without checking a
// signature.
func (t trial) judgeAccepted() []checks.Finding {
	at, proof := t.Target.Name, t.Proof().AcceptPartial()
	if !slices.ContainsFunc(t.Steps, step.proves) {
		refused := t.Steps[0].Error
		return []checks.Finding{
			region.Unknown(t, at, "no request succeeded: %s", refused).CausedBy(permissions.Ref(at), bucket.Ref(at)),
			credentials.Unknown(t, at, "no request succeeded: %s", refused).CausedBy(permissions.Ref(at), bucket.Ref(at)),
		}
	}
	signed := "the region that it reports"
	if name := t.Target.Ask.Region; name != "" {
		signed = "region " + name
	}
	return []checks.Finding{
		region.Pass(proof, at, "the object storage accepts requests signed for %s", signed),
		credentials.Pass(proof, at, "the object storage accepts the keys"),
	}
}

// stranger is why what responds at the endpoint is not the API of an object storage:
// it does not speak S3, or it refuses every request in the same words, as a console
// does. Empty: it is.
func (r round) stranger() string {
	if len(r.Steps) == 0 {
		return ""
	}
	if first := r.Steps[0]; first.Alien && !first.failed() || r.alike() && !r.forbidden() {
		return first.Error
	}
	return ""
}

// alike says that every request was refused in the same words.
func (r round) alike() bool {
	tried := xslices.Filter(r.Steps, func(s step) bool { return s.Name != stepHead }) // a HEAD has no words
	return len(tried) > 1 && !slices.ContainsFunc(tried, func(s step) bool {
		return !s.refused() || s.Code != tried[0].Code || s.Status != tried[0].Status
	})
}

// forbidden says that an object storage lets these keys do nothing, by a code that is not known here.
func (r round) forbidden() bool {
	return r.alike() && r.Steps[0].Code != "" && r.Steps[0].Status == http.StatusForbidden
}

// proves says that the server processed the request, and so had accepted its
// signature.
func (s step) proves() bool { return s.ok() || s.Code == "NoSuchKey" || s.Code == "NoSuchBucket" }

// judgeRefusal judges a round in which the first request was rejected for a
// reason that leaves nothing else to see.
func (t trial) judgeRefusal() []checks.Finding {
	at, first := t.Target.Name, t.Steps[0]
	cause := t.cause(first)
	needs := []checks.FindingRef{clock.Ref(t.Target.Address), endpoint.Ref(t.Target.Address)}
	if cause.Check != nil {
		needs = append(needs, cause.Check.Ref(at))
	}
	var out []checks.Finding
	if cause.Check == bucket {
		out = t.judgeAccepted()
	}
	for _, c := range ofRound[len(out):] {
		f := cause
		if c != cause.Check {
			f = c.CouldNotCheck(t, at, "%s", first.Error).CausedBy(needs...)
		}
		out = append(out, f)
	}
	return out
}

// cause is the finding that says why the first request was rejected; the zero
// value if the reason is not known.
func (t trial) cause(first step) checks.Finding {
	b, at := t.Target.Ask, t.Target.Name
	switch {
	case t.PortDropped:
		return credentials.Fail(t, at, "the keys are right, but a proxy in front of the object storage drops the port from the Host header, which is signed").
			Got("%s; accepted when signed without the port", first.Error).Want("the Host header is handed on as it is").
			WithRemedy(checks.Advise("on the proxy in front of " + t.Target.Address + ", if it is nginx: in place of the line with $host").
				Then(checks.Advise("  proxy_set_header Host $http_host;")))
	case badKeys[first.Code] != "", t.forbidden():
		return t.rejectedKeys(first)
	case slices.Contains(otherRegion, first.Code) && first.Region != "":
		f := region.Fail(t, at, "the bucket is in region %s, not in %s", first.Region, cmp.Or(b.Region, "us-east-1")).
			Got("%s", cmp.Or(b.Region, "no region configured")).Want("%s", first.Region)
		return f.WithRemedy(checks.Advise("set region: "+first.Region+" in the configuration, and in carbonio core doCreateBucket"), first.Region)
	case first.Code == "NoSuchBucket":
		return bucket.Fail(t, at, "the bucket %s does not exist", b.Bucket).Got("%s", first.Error).
			WithRemedy(checks.Run("aws --endpoint-url " + b.Endpoint + " s3 mb s3://" + b.Bucket + "     # or configure the name of the existing one"))
	case first.failed():
		return t.failing([]step{first})
	}
	return checks.Finding{}
}

func (t trial) rejectedKeys(first step) checks.Finding {
	b, why := t.Target.Ask, badKeys[first.Code]
	fix := checks.Advise(fmt.Sprintf("put valid keys into %s and %s, then", b.AccessKey, b.SecretKey))
	if why == blocked || why == "" {
		fix = checks.Advise("enable the account on the object storage, or use the keys of another one, then")
	}
	fix = fix.Then(checks.RunHere(fmt.Sprintf("aws --endpoint-url %s s3 ls s3://%s", b.Endpoint, b.Bucket)))
	if first.Code == mismatch {
		fix = fix.Then(checks.Advise("if the keys are right, a proxy changes the request; nginx needs: proxy_set_header Host $http_host;"))
	}
	return credentials.Fail(t, t.Target.Name, "the object storage rejects the keys: %s", cmp.Or(why, "it forbids every request")).
		Got("%s", first.Error).Want("the keys in %s and %s are accepted", b.AccessKey, b.SecretKey).WithRemedy(fix)
}

func (r round) step(name string) (step, bool) {
	for _, s := range r.Steps {
		if s.Name == name {
			return s, true
		}
	}
	return step{}, false
}

// judgeBucket says whether the bucket accepts data, and names its rules.
func (t trial) judgeBucket() checks.Finding {
	at := t.Target.Name
	if i := slices.IndexFunc(t.Steps, func(s step) bool { return s.Full }); i >= 0 {
		return bucket.Fail(t, at, "the object storage is full: %s", t.Steps[i].Error).Got("%s", t.Steps[i].Error).
			WithRemedy(checks.Advise("free space on the object storage, or raise the quota of bucket " + t.Target.Ask.Bucket)).AsOutage()
	}
	if failed := xslices.Filter(t.Steps, func(s step) bool { return s.failed() && !optional(s.Name) && !s.wordless() }); len(failed) > 0 {
		return t.failing(failed)
	}
	if !slices.ContainsFunc(t.Steps, step.ok) {
		return bucket.CouldNotCheck(t, at, "%s", t.Steps[0].Error).CausedBy(permissions.Ref(at))
	}
	if rules, fixes := t.surprises(); len(rules) > 0 {
		return bucket.Warn(t, at, "Carbonio does not expect this: %s", checks.JoinTexts(rules, "; ")).
			Got("%s", rules).Want("no versioning, no object lock, no throttling").WithRemedy(fixes)
	}
	if unread := strings.Join(t.unread(), ", "); unread != "" {
		return bucket.Pass(t, at, "the bucket exists; these keys may not read its %s", unread).WithEvidence("not seen", "%s", unread)
	}
	return bucket.Pass(t, at, "the bucket exists, and has no rules that Carbonio does not expect")
}

// failing is the finding about a server that could not do what it was asked twice.
func (t trial) failing(failed []step) checks.Finding {
	return bucket.Fail(t, t.Target.Name, "the object storage fails: %s", failed[0].Error).
		Got("%s", said(failed)).Want("every request is carried out").
		WithRemedy(checks.Advise("look at the disks and servers of the object storage: too few of them may be running, or it is still starting; SeaweedFS also fails like this when a bucket is over its quota")).
		CausedBy(endpoint.Ref(t.Target.Address)).AsOutage()
}

// said is what the server said to some requests, a line each.
func said(steps []step) string {
	var lines []string
	for _, s := range steps {
		lines = append(lines, s.Error)
	}
	return strings.Join(lines, "\n")
}

// surprises are the rules of the bucket and the limits of the server that Carbonio
// does not expect, and what to do about each.
func (t trial) surprises() (rules checks.TextLines, fixes checks.Remedy) {
	aws, name := "aws --endpoint-url "+t.Target.Ask.Endpoint, t.Target.Ask.Bucket
	// Garage gives every object a version, and keeps none.
	versioned := t.Versioning == "Enabled" || t.Versioned && slices.Contains(t.Unread, propertyVersioning)
	if t.Lock {
		rules = append(rules, checks.Textf("object lock: deleted mail stays until its retention ends"))
		fixes = checks.Run(aws + " s3 mb s3://" + name + "-2     # object lock cannot be turned off: use a new bucket without it")
	} else if versioned {
		fixes = checks.Run(aws + " s3api put-bucket-versioning --bucket " + name + " --versioning-configuration Status=Suspended")
	}
	if versioned {
		rules = append(rules, checks.Textf("versioning: deleted mail stays as old versions, and keeps taking space"))
	}
	if busy := xslices.Filter(t.Steps, func(s step) bool { return s.Throttled }); len(busy) > 0 {
		rules = append(rules, checks.Textf("throttling: %d of %d requests were refused: %s", len(busy), len(t.Steps), busy[0].Error))
		fixes = fixes.Then(checks.Advise("raise the request limits of the object storage for these keys"))
	}
	return rules, fixes
}

// unread are the properties that stay unknown. A write without a version proves
// that there is neither versioning nor, therefore, object lock.
func (r round) unread() []string {
	written, done := r.step(stepPut)
	return xslices.Filter(r.Unread, func(name string) bool { return name != propertyLifecycle && (!done || !written.ok()) })
}

// An audit is what a round shows of what the keys allow.
type audit struct{ outcomes, denied, unseen []string }

// audit looks at each request by itself. Reading or deleting a missing object is
// allowed or denied like any other: a server that says it is missing allows it.
func (r round) audit() (a audit) {
	put, _ := r.step(stepPut)
	for _, required := range requests {
		if required.action == "" {
			continue
		}
		s, taken := r.step(required.step)
		read := required.step == stepGet || required.step == stepHead
		word, seen := "allowed", true
		switch {
		case !taken:
			word, seen = "not tried", false
		case s.denied() && read && !put.ok() && r.Steps[0].denied():
			// Without permission to list, S3 does not say that an object is missing.
			word, seen = "not known: the object was never written", false
		case s.denied():
			word = "denied: " + required.action
			a.denied = append(a.denied, required.action)
		case s.refused():
			word, seen = "refused: "+s.Error, false
		case !s.ok() && !s.missing():
			word, seen = "failed: "+s.Error, false
		}
		if !seen {
			a.unseen = append(a.unseen, required.step)
		}
		a.outcomes = append(a.outcomes, required.step+": "+word)
	}
	a.denied = compact(a.denied)
	return a
}

func compact(all []string) []string {
	slices.Sort(all)
	return slices.Compact(all)
}

// judgePermissions judges what the keys allow, and whether everything was removed.
func (t trial) judgePermissions() checks.Finding {
	at, arn := t.Target.Name, "arn:aws:s3:::"+t.Target.Ask.Bucket
	a := t.audit()
	denied := strings.Join(a.denied, ", ")
	var f checks.Finding
	switch {
	case denied != "":
		f = permissions.Fail(t, at, "the keys do not allow everything that Carbonio does: denied: %s", denied).
			Want("all allowed").WithRemedy(checks.Advise("allow " + denied + " on " + arn + " and " + arn + "/*"))
	case t.withheld() != "":
		f = permissions.Skip(t, at, "nothing was written: %s", t.withheld())
	case len(a.unseen) > 0:
		f = permissions.Unknown(t, at, "could not be tested: %s", strings.Join(a.unseen, ", ")).CausedBy(operations.Ref(at))
	case len(t.Left) > 0:
		clean := "carbonio-check s3bench clean -c carbonio-check.yaml"
		if t.Versioned || t.Versioning != "" {
			clean += "     # once s3:DeleteObjectVersion is allowed on " + arn + "/*"
		}
		f = permissions.Warn(t, at, "objects written by this run could not be removed").CausedBy(consistency.Ref(at)).WithRemedy(checks.Run(clean))
	default:
		return permissions.Pass(t, at, "the keys allow put, get, head, list, delete and multipart uploads")
	}
	if len(t.Left) > 0 {
		f = f.WithEvidence("left behind", "%s", checks.Amount(strings.Join(t.Left, "\n")))
	}
	if f.Status == checks.Skip {
		return f
	}
	return f.Got("%s", strings.Join(a.outcomes, "\n"))
}

// stale says how a step did not see what had just been done.
func (s step) stale() string {
	switch read := s.Name == stepGet || s.Name == stepHead; {
	case read && s.missing():
		return s.Name + ": the object just written is not there"
	case read:
		return ""
	}
	return s.Wrong
}

// judgeCompared judges what was written by the steps that looked for it again.
func (t trial) judgeCompared(c *checks.Check, good string, fault func(step) string, names ...string) checks.Finding {
	at := t.Target.Name
	var wrong, unseen []string
	for _, name := range names {
		s, taken := t.step(name)
		if fault := fault(s); fault != "" {
			wrong = append(wrong, fault)
		} else if !taken || !s.ok() {
			unseen = append(unseen, name)
		}
	}
	put, taken := t.step(stepPut)
	switch {
	case t.withheld() != "":
		return c.Skip(t, at, "nothing was written: %s", t.withheld())
	case !taken:
		return c.Unknown(t, at, "nothing was written")
	case !put.ok():
		return c.Unknown(t, at, "nothing was written: %s", put.Error).CausedBy(operations.Ref(at))
	case len(wrong) > 0:
		wrong = compact(wrong)
		return c.Fail(t, at, "%s", strings.Join(wrong, "; ")).Got("%s", strings.Join(wrong, "\n")).Want("what was written")
	case len(unseen) > 0:
		return c.Unknown(t, at, "could not be tested: %s", strings.Join(unseen, ", ")).CausedBy(operations.Ref(at))
	}
	return c.Pass(t, at, "%s", good)
}
