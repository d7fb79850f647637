package diagnosis

// This file names the possible causes of what a test account has met.
//
// Suppose that the mailbox cannot write to its store. The check mail.mailstore finds that, and knows that it breaks webmail.
// The round trip only sees webmail refuse its message. No list leads from that reply to the store, but both harm the same
// service, so the failure that knows why stands for both.

import (
	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/graph"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/x/xslices"
)

func onlyShowsResult(v *graph.Vertex) bool { return v.Marks.Has(mark.OnlyShowsResult) }

// explainResults adds to each such problem the failures that harm its services at least as much. They come after the causes
// that its judge has named.
func (d *diagnosis) explainResults() {
	for _, result := range xslices.Filter(d.graph.Vertices, onlyShowsResult) {
		var causes []checks.FindingRef
		for _, failure := range d.graph.Vertices {
			if failure.Status == checks.Fail && !onlyShowsResult(failure) && accountsFor(failure, result) {
				causes = append(causes, failure.Ref())
			}
		}

		*result.Finding = result.CausedBy(causes...)

		// A cause knows better than a guess or a doubt which services are affected.
		if len(causes) > 0 {
			result.Effects = xslices.Filter(result.Effects, func(effect userservice.Effect) bool {
				return !result.Marks.Has(mark.GuessesServices) && effect.State != userservice.NotSeen
			})
		}
	}
}

// accountsFor reports whether a failure does as much harm to one of the services as the result shows.
func accountsFor(failure, result *graph.Vertex) bool {
	for _, harm := range failure.Effects {
		for _, shown := range result.Effects {
			switch {
			case harm.Service != shown.Service, harm.Node != "" && shown.Node != "" && harm.Node != shown.Node:
			case harm.State == userservice.Broken:
				return true
			case harm.State != userservice.Degraded, shown.State == userservice.Broken, failure.IsWaived():
			case harm.Impact == userservice.OnUsers, harm.Impact == shown.Impact:
				return true
			}
		}
	}
	return false
}

// findExplainingWarning returns a warning that the judge of a result has named, such as of the mail that an MTA holds.
// An event may name one too, as a crash names the out-of-memory kill.
func (d *diagnosis) findExplainingWarning(v *graph.Vertex) *graph.Vertex {
	if !onlyShowsResult(v) && !v.Marks.Has(mark.Event) {
		return nil
	}

	for _, warning := range d.graph.CausesFromAnyNode(v, checks.Warn) {
		if warning.IsListed() && warning.IsWaived() == v.IsWaived() {
			return warning
		}
	}
	return nil
}
