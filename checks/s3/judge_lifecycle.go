package s3

import (
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/errortext"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/s3bench/store"
)

// instantAccessStorageClasses lists the Amazon S3 storage classes from which an object can be read immediately.
// See https://docs.aws.amazon.com/AmazonS3/latest/userguide/storage-class-intro.html.
var instantAccessStorageClasses = []string{"STANDARD", "STANDARD_IA", "ONEZONE_IA", "GLACIER_IR", "REDUCED_REDUNDANCY"}

// archiveStorageClasses lists the storage classes from which an object must be restored before it can be read.
var archiveStorageClasses = []string{"GLACIER", "DEEP_ARCHIVE"}

// judgeLifecycle judges whether the bucket's lifecycle rules delete or archive mail.
// A rule is harmless if it only removes old versions and incomplete uploads, or affects only carbonio-check's objects.
func (b bucketResult) judgeLifecycle() checks.Finding {
	var harmful, deleting, risky, harmless []string
	for _, rule := range b.Rules {
		effect, harm := assessLifecycleRule(rule)
		line := formatRuleName(rule) + " " + effect

		switch {
		case harm == lifecycleHarmNone:
			harmless = append(harmless, line)
		case harm == lifecycleHarmCertain && rule.Prefix == "" && !rule.Limited:
			harmful = append(harmful, line)
		case rule.Deletes != "":
			deleting = append(deleting, line)
		default:
			risky = append(risky, line)
		}
	}

	target := b.Target.Name
	evidence := multiline.Join(slices.Concat(harmful, deleting, risky, harmless))
	switch {
	case len(harmful) > 0:
		return lifecycleCheck.Fail(b, target, "mail in the bucket %s will be lost or unreadable because %s", target, summarizeRules(harmful)).
			Got("%s", evidence).
			Want("no rule that deletes or archives mail").
			WithRemedy(b.disableLifecycleRulesRemedy())
	case len(deleting) > 0:
		// This is no failure, because the objects that the rules select may not be mail.
		return lifecycleCheck.Warn(b, target, "some mail in the bucket %s may be lost permanently because %s", target,
			summarizeRules(slices.Concat(deleting, risky))).
			Got("%s", evidence).
			Want("no rule that deletes or archives mail").
			WithRemedy(b.inspectTieringRemedy().Then(b.disableLifecycleRulesRemedy()))
	case len(risky) > 0:
		return lifecycleCheck.Warn(b, target, "some mail in the bucket %s may become unavailable because %s", target, summarizeRules(risky)).
			Got("%s", evidence).
			Want("no rule that deletes or archives mail").
			WithRemedy(b.inspectTieringRemedy().Then(b.disableLifecycleRulesRemedy()))

	case slices.Contains(b.UnreadProperties, propertyLifecycle):
		return lifecycleCheck.Skip(b, target, "the bucket's lifecycle rules could not be read with these keys")
	case !slices.ContainsFunc(b.Steps, stepOutcome.succeeded):
		return lifecycleCheck.CouldNotCheck(b, target, "%s", b.Steps[0].errorClause()).CausedBy(permissionsCheck.Ref(target))
	case len(harmless) > 0:
		return lifecycleCheck.Pass(b.Proof().AcceptPartial(), target,
			"the lifecycle rules do not affect mail").Got("%s", evidence)
	}
	return lifecycleCheck.Pass(b.Proof().AcceptPartial(), target, "no lifecycle rule is enabled")
}

// maxOldVersionDays is the longest time for which deleted mail may take up space without a warning.
const maxOldVersionDays = 90

// oldVersionLifetime returns the days after which the rules delete the old versions of all objects, and whether that
// frees their space in time. It may not if the bucket has object lock, which overrides the rules.
func (d bucketData) oldVersionLifetime() (days int, expires bool) {
	rules := xslices.Filter(d.Rules, func(rule store.LifecycleRule) bool {
		return rule.Prefix == "" && !rule.Limited && rule.OldVersionDays > 0
	})
	if len(rules) == 0 || d.Lock || slices.Contains(d.UnreadProperties, propertyObjectLock) {
		return 0, false
	}

	days = slices.Min(xslices.Map(rules, func(rule store.LifecycleRule) int { return rule.OldVersionDays }))
	return days, days <= maxOldVersionDays
}

// inspectTieringRemedy returns a remedy that lists the bucket's optional archive tiers, from which objects must be
// restored. It returns nil unless a rule moves objects to INTELLIGENT_TIERING.
// See https://docs.aws.amazon.com/AmazonS3/latest/userguide/restoring-objects.html.
func (b bucketResult) inspectTieringRemedy() checks.Remedy {
	for _, rule := range b.Rules {
		if slices.ContainsFunc(rule.Moves, func(move store.LifecycleTransition) bool {
			return move.Class == "INTELLIGENT_TIERING"
		}) {
			return checks.Fixf("List the bucket's archive tiers. If there are none, the storage class INTELLIGENT_TIERING is safe to use.").
				Inspect("%s s3api list-bucket-intelligent-tiering-configurations --bucket %s", b.awsCommand(), b.Target.Ask.Bucket)
		}
	}
	return nil
}

// A lifecycleHarm is how badly a lifecycle rule affects the objects that it applies to.
type lifecycleHarm int

const (
	lifecycleHarmNone lifecycleHarm = iota
	lifecycleHarmPossible
	lifecycleHarmCertain // The objects are deleted, or must be restored before they can be read.
)

// assessLifecycleRule returns a description of a lifecycle rule's actions, and how much they harm the mail that they
// apply to.
func assessLifecycleRule(rule store.LifecycleRule) (effect string, harm lifecycleHarm) {
	var actions []string
	if rule.Deletes != "" {
		actions = append(actions, "deletes "+describeRuleScope(rule)+" "+describeRuleTime(rule.Deletes))
		harm = lifecycleHarmCertain
	}

	for i, move := range rule.Moves {
		action := "to " + move.Class + " " + describeRuleTime(move.After)
		if i == 0 {
			action = "moves " + describeRuleScope(rule) + " " + action
		}
		actions = append(actions, action)

		switch {
		case slices.Contains(archiveStorageClasses, move.Class):
			harm = lifecycleHarmCertain
		case !slices.Contains(instantAccessStorageClasses, move.Class):
			harm = max(harm, lifecycleHarmPossible)
		}
	}

	if len(rule.Unknown) > 0 {
		actions = append(actions, "has unknown actions ("+strings.Join(rule.Unknown, ", ")+")")
		harm = max(harm, lifecycleHarmPossible)
	}

	if len(actions) == 0 {
		return "removes only incomplete uploads and old versions", lifecycleHarmNone
	}
	if strings.HasPrefix(rule.Prefix, store.RootPrefix) {
		harm = lifecycleHarmNone
	}
	return english.List(actions), harm
}

// describeRuleTime returns a phrase for when a lifecycle rule acts, such as "after 30 days" or "on 2027-01-01".
func describeRuleTime(when string) string {
	if date, err := time.Parse(time.RFC3339, when); err == nil {
		return "on " + date.Format(time.DateOnly)
	}
	if strings.HasSuffix(when, " days") || strings.HasSuffix(when, " day") {
		return "after " + strings.TrimPrefix(when, "after ")
	}
	return "(" + when + ")"
}

// describeRuleScope returns a phrase for the objects that a lifecycle rule applies to.
func describeRuleScope(rule store.LifecycleRule) string {
	switch {
	case rule.Prefix != "" && rule.Limited:
		return "some objects under " + rule.Prefix
	case rule.Prefix != "":
		return "all objects under " + rule.Prefix
	case rule.Limited:
		return "the objects that its filter selects"
	}
	return "all objects"
}

// summarizeRules returns the description of the first rule, and counts the others. The evidence lists them all.
func summarizeRules(descriptions []string) string {
	if others := len(descriptions) - 1; others > 0 {
		return descriptions[0] + "; " + english.Count(others, "other rule") + " may also affect mail"
	}
	return descriptions[0]
}

func formatRuleName(rule store.LifecycleRule) string {
	if rule.ID == "" {
		return "a rule without an ID"
	}
	return "the lifecycle rule " + errortext.Quote(rule.ID)
}

// disableLifecycleRulesRemedy returns a remedy that lets the administrator edit the lifecycle rules. It never deletes
// the whole configuration, which may also hold disabled rules and rules that were added since the probe.
func (b bucketResult) disableLifecycleRulesRemedy() checks.Remedy {
	name := b.Target.Ask.Bucket
	file := name + "-lifecycle.json"

	// The query drops the fields of the response that the upload does not accept.
	download := shell.Commandf("%s s3api get-bucket-lifecycle-configuration --bucket %s --query '{Rules: Rules}' --output json > %s",
		b.awsCommand(), name, file)

	// The upload replaces all rules, so it is a comment that cannot run before a person has seen the file.
	return checks.Fixf("Download the lifecycle rules, and keep a copy.").
		Run("%s", safecmd.Chain(download, safecmd.Backup(file))).
		Then(checks.Fixf("In %s, set \"Status\" to \"Disabled\" for each rule that affects mail. Then upload the file "+
			"with this command, without the leading #.", file).
			Run("# %s s3api put-bucket-lifecycle-configuration --bucket %s --lifecycle-configuration file://%s",
				b.awsCommand(), name, file))
}
