package diagnosis

import (
	"slices"

	"carbonio-check/internal/diagnosis/incident"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/x/xslices"
)

// This file decides where a report offers to retry deferred mail. No judge does that, because mail that is retried before
// the last fix fails again, and may then bounce.

// placeWaitingMail names the MTAs with such mail in the last of the worst incidents that affect mail. The screen hides the
// fixes of warnings beside a failure.
func (d *diagnosis) placeWaitingMail() {
	var last *incident.Incident
	for open := range xslices.Pointers(d.result.Incidents.Open) {
		if slices.ContainsFunc(open.Services, isMail) && (last == nil || open.Status == last.Status) {
			last = open
		}
	}

	if last != nil {
		last.WaitingMail = d.findMTAsToFlush()
	}
}

func isMail(service incident.Service) bool {
	return service.Name == userservice.IncomingMail || service.Name == userservice.OutgoingMail
}

// findMTAsToFlush returns the MTAs with waiting mail, unless that may be spam or another server throttles it. The MTAs
// share their accounts and often their public address, so a sign on one of them counts for all.
func (d *diagnosis) findMTAsToFlush() []string {
	if !d.Selection.Has(checkid.MailSenders) {
		return nil
	}

	var mtas []string
	for _, v := range d.graph.Vertices {
		if v.Marks.Has(mark.ForbidsFlush) {
			return nil
		}
		if v.Marks.Has(mark.HasWaitingMail) {
			mtas = append(mtas, v.Vantage)
		}
	}
	return xslices.SortedUnique(mtas)
}
