package access

import (
	"carbonio-check/checks"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/platform"
)

// withOfferHeadline returns the failure of IMAP's or submission's ports with a headline that says which it is.
func withOfferHeadline(finding checks.Finding, isSubmission bool) checks.Finding {
	if isSubmission {
		return headline.Mark(finding, "a port for sending mail is unusable", "mail clients can send mail again")
	}
	return headline.Mark(finding, "an IMAP port is unusable", "mail clients can use IMAP again")
}

// withHeadline returns the finding on the streak with a headline that says whose logins fail.
func (s loginStreak) withHeadline(finding checks.Finding) checks.Finding {
	switch {
	case s.Service() == userservice.Webmail:
		return headline.Mark(finding, "webmail logins or requests fail", "webmail works again")
	case s.Component == platform.ComponentMTA:
		return headline.Mark(finding, "logins for sending mail fail", "logins for sending mail work again")
	}
	return headline.Mark(finding, s.Noun()+"s fail", s.Noun()+"s work again")
}
