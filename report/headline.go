package report

import (
	"cmp"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/spare"
)

// newsHeadline returns the words for a problem in the subject of a message. Both parts are always valid, even for a
// module of another project. The check's headline states a fault, so it does not apply to a result that is unknown.
func (r Result) newsHeadline() checks.Headline {
	marks := r.declarations().Marks
	candidates := []checks.Headline{marks.Headline()}

	if r.isTooBusy() {
		return checks.Headline{Problem: "too busy for some checks", Repair: "no longer too busy"}
	}
	if name := spare.CheckedBy(r.Check); name != "" && marks.Obstacle() != nil {
		candidates = append(candidates,
			checks.Headline{Problem: name + "'s redundancy is not confirmed", Repair: r.checkDefinition().Headline.Repair})
	}

	if r.foldedStatus() == checks.Unknown {
		topic := cmp.Or(r.moduleDefinition().Topic, r.Subject())
		candidates = append(candidates,
			checks.Headline{Problem: "cannot check " + topic, Repair: "can check " + topic + " again"},
			checks.Headline{Problem: "a check has no result", Repair: "the check has a result again"})
	} else {
		candidates = append(candidates,
			r.checkDefinition().Headline,
			checks.Headline{Problem: r.Check + " reports a problem", Repair: r.Check + " passes again"},
			checks.Headline{Problem: "a check reports a problem", Repair: "the check passes again"})
	}

	return candidates[slices.IndexFunc(candidates, func(candidate checks.Headline) bool {
		return headline.IsValid(candidate.Problem) && headline.IsValid(candidate.Repair)
	})]
}
