package s3

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/s3bench/store"
)

// requests are what Carbonio sends, with the action that a policy has to allow: its
// minimal permissions name them (the manual, Storages), and one to abort uploads is
// for who makes them. Without an action: the same as another one needs.
var requests = []struct{ step, action string }{
	{stepList, "s3:ListBucket"},
	{stepPut, "s3:PutObject"},
	{stepGet, "s3:GetObject"},
	{stepHead, "s3:GetObject"},
	{stepRange, ""},
	{stepListed, ""},
	{stepDelete, "s3:DeleteObject"},
	{stepCreate, "s3:PutObject"},
	{stepPart, "s3:PutObject"},
	{stepAbort, "s3:AbortMultipartUpload"},
	{stepComplete, "s3:PutObject"},
}

// optionals are the requests that Amazon's SDK sends by itself or on demand. Which of
// them Carbonio's does is not documented.
var optionals = []string{stepHeader, stepTrailer, stepMany}

func optional(name string) bool { return slices.Contains(optionals, name) }

// judgeOperations judges whether the server carries out what Carbonio sends. What
// its SDK may send, and may not, never fails.
func (t trial) judgeOperations() checks.Finding {
	at := t.Target.Name
	var refused, lacking, unseen, seen []string
	var names []string
	for _, r := range requests {
		names = append(names, r.step)
	}
	for _, name := range append(names, optionals...) {
		s, taken := t.step(name)
		word, may := "carried out", optional(name)
		switch {
		case may && (s.refused() || s.failed() || s.Wrong != ""):
			word = cmp.Or(s.Error, "other content was stored: "+s.Wrong)
			lacking = append(lacking, name)
		case s.refused():
			word = s.Error
			refused = append(refused, s.Error)
		case !taken || !s.ok():
			word = cmp.Or(s.Error, "not tried")
			if !may {
				unseen = append(unseen, name)
			}
		}
		seen = append(seen, name+": "+word)
	}
	evidence := strings.Join(seen, "\n")
	switch {
	case len(refused) > 0:
		return operations.Fail(t, at, "requests that Carbonio sends are refused: %s", strings.Join(compact(refused), "; ")).
			Got("%s", evidence).Want("every request is carried out").WithRemedy(t.allowing())
	case t.withheld() != "":
		return operations.Skip(t, at, "nothing was written: %s", t.withheld())
	case len(unseen) > 0:
		return operations.Unknown(t, at, "could not be tested: %s", strings.Join(unseen, ", ")).Got("%s", evidence).
			CausedBy(permissions.Ref(at), consistency.Ref(at))
	case len(lacking) > 0:
		return operations.Warn(t, at, "Carbonio's SDK may send requests that the object storage does not carry out (whether it does is not documented): %s", strings.Join(lacking, ", ")).
			Got("%s", evidence).Want("every request is carried out")
	}
	return operations.Pass(t, at, "the object storage carries out every request that Carbonio sends, and those that its SDK may send").Got("%s", evidence)
}

// allowing is what helps against refused requests.
func (t trial) allowing() checks.Remedy {
	if slices.ContainsFunc(t.Steps, func(s step) bool { return s.Status == http.StatusRequestEntityTooLarge }) {
		return checks.Advise("on the proxy in front of " + t.Target.Address + ", if it is nginx: in its server block").
			Then(checks.Advise("  client_max_body_size 0;     # parts of an upload have 5 MiB and more"))
	}
	return checks.Advise("check whether a proxy in front of " + t.Target.Address + " refuses these requests; if not, use an object storage that supports them")
}

// quick are the classes of Amazon S3 from which objects can be read at once
// (https://docs.aws.amazon.com/AmazonS3/latest/userguide/storage-class-intro.html).
var quick = []string{"STANDARD", "STANDARD_IA", "ONEZONE_IA", "GLACIER_IR", "REDUCED_REDUNDANCY"}

// archives are those from which an object must be restored before it can be read.
var archives = []string{"GLACIER", "DEEP_ARCHIVE"}

// judgeLifecycle judges what the rules of the bucket do to mail. A rule that only
// tidies up, or only our own objects, is harmless.
func (t trial) judgeLifecycle() checks.Finding {
	at := t.Target.Name
	var lost, risks, harmless []string
	for _, r := range t.Rules {
		does, harm := effect(r)
		switch line := ruleName(r) + " " + does; {
		case harm == none:
			harmless = append(harmless, line)
		case harm == certain && r.Prefix == "" && !r.Limited:
			lost = append(lost, line)
		default:
			risks = append(risks, line)
		}
	}
	all := slices.Concat(lost, risks, harmless)
	switch {
	case len(lost) > 0:
		return lifecycle.Fail(t, at, "mail will be lost or unreadable: %s", strings.Join(lost, "; ")).
			Got("%s", strings.Join(all, "\n")).Want("no rule deletes or archives mail").WithRemedy(t.withoutRules(len(lost) == len(all), ""))
	case len(risks) > 0:
		return lifecycle.Warn(t, at, "some of the mail may be affected: %s", strings.Join(risks, "; ")).
			Got("%s", strings.Join(all, "\n")).Want("no rule deletes or archives mail").
			WithRemedy(t.tiers().Then(t.withoutRules(false, "     # unless no mail is among these objects")))
	case slices.Contains(t.Unread, propertyLifecycle):
		return lifecycle.Skip(t, at, "the lifecycle rules of the bucket could not be read with these keys")
	case !t.Steps[0].ok() && !slices.ContainsFunc(t.Steps, step.ok):
		return lifecycle.CouldNotCheck(t, at, "%s", t.Steps[0].Error).CausedBy(permissions.Ref(at))
	case len(harmless) > 0:
		return lifecycle.Pass(t.Proof().AcceptPartial(), at, "the lifecycle rules do not affect mail: %s", strings.Join(harmless, "; "))
	}
	return lifecycle.Pass(t.Proof().AcceptPartial(), at, "no lifecycle rule is enabled")
}

// tiers shows, where a rule moves objects to INTELLIGENT_TIERING, whether the bucket has the optional
// tiers from which they must be restored
// (https://docs.aws.amazon.com/AmazonS3/latest/userguide/restoring-objects.html).
func (t trial) tiers() checks.Remedy {
	for _, r := range t.Rules {
		if slices.ContainsFunc(r.Moves, func(m store.Move) bool { return m.Class == "INTELLIGENT_TIERING" }) {
			return checks.Run("aws --endpoint-url " + t.Target.Ask.Endpoint + " s3api list-bucket-intelligent-tiering-configurations --bucket " + t.Target.Ask.Bucket).
				Then(checks.Advise("INTELLIGENT_TIERING is harmless if this lists no archive tier; otherwise:"))
		}
	}
	return nil
}

// A harm is what a rule does to the objects that it is for.
type harm int

const (
	none harm = iota
	possible
	certain // they are deleted, or cannot be read before they are restored
)

// effect says what a rule does, and how much harm that is to the mail it is for.
func effect(r store.Rule) (string, harm) {
	var does []string
	worst := none
	if r.Deletes != "" {
		does, worst = append(does, "deletes "+objectsOf(r)+" ("+r.Deletes+")"), certain
	}
	for _, m := range r.Moves {
		does = append(does, "moves "+objectsOf(r)+" to "+m.Class+" ("+m.After+")")
		switch {
		case slices.Contains(archives, m.Class):
			worst = certain
		case !slices.Contains(quick, m.Class):
			worst = max(worst, possible)
		}
	}
	if len(r.Unknown) > 0 {
		does, worst = append(does, "does what carbonio-check does not know: "+strings.Join(r.Unknown, ", ")), max(worst, possible)
	}
	if strings.HasPrefix(r.Prefix, store.Root) {
		worst = none
	}
	if len(does) == 0 {
		return "only tidies up uploads and old versions", none
	}
	return strings.Join(does, ", "), worst
}

// objectsOf are the objects that a rule is for.
func objectsOf(r store.Rule) string {
	switch {
	case r.Prefix != "" && r.Limited:
		return "some objects below " + r.Prefix
	case r.Prefix != "":
		return "all objects below " + r.Prefix
	case r.Limited:
		return "the objects that its filter selects"
	}
	return "all objects"
}

func ruleName(r store.Rule) string {
	if r.ID == "" {
		return "a rule without an ID"
	}
	return "rule " + r.ID
}

// withoutRules is the remedy: all rules go if none of them is worth keeping.
func (t trial) withoutRules(all bool, unless string) checks.Remedy {
	aws, name := "aws --endpoint-url "+t.Target.Ask.Endpoint+" s3api ", t.Target.Ask.Bucket
	if all {
		return checks.Run(aws + "delete-bucket-lifecycle --bucket " + name + unless)
	}
	return checks.Run(aws+"get-bucket-lifecycle-configuration --bucket "+name+" > lifecycle.json").Then(
		checks.Advise("remove these rules from lifecycle.json, then"),
		checks.Run(aws+"put-bucket-lifecycle-configuration --bucket "+name+" --lifecycle-configuration file://lifecycle.json"+unless),
	)
}
