package advanced

import (
	"context"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/internal/model/headline"
)

const (
	day = 24 * time.Hour
	// defaultValidationWarning is the time before a validation deadline at which there is a warning, if Carbonio does not
	// report the last validation.
	defaultValidationWarning = 3 * day
)

// licenceData holds the terms of the licence; see [carbonio.Licence].
type licenceData struct {
	Type               string    `json:"type"`
	Perpetual          bool      `json:"perpetual,omitempty"`
	Expired            bool      `json:"expired,omitempty"`
	NotYetValid        bool      `json:"not_yet_valid,omitempty"`
	Ends               time.Time `json:"ends,omitzero"`
	Accounts           int       `json:"accounts,omitempty"`
	Seats              int       `json:"seats,omitempty"`
	Maintenance        string    `json:"maintenance,omitempty"`
	MaintenanceEnds    time.Time `json:"maintenance_ends,omitzero"`
	LastValidation     time.Time `json:"last_validation,omitzero"`
	ValidationDeadline time.Time `json:"validation_deadline,omitzero"`
}

func observeLicence(ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (licenceData, error) {
	licence, err := carbonio.ReadLicence(ctx, host)
	return licenceData{
		Type:               licence.Type,
		Perpetual:          licence.Perpetual,
		Expired:            licence.Expired,
		NotYetValid:        licence.NotYetValid,
		Ends:               licence.Ends,
		Accounts:           licence.Accounts,
		Seats:              licence.Seats,
		Maintenance:        licence.Maintenance,
		MaintenanceEnds:    licence.MaintenanceEnds,
		LastValidation:     licence.LastValidation,
		ValidationDeadline: licence.ValidationDeadline,
	}, explainMissingCommand(host, err)
}

var validationRemedy = checks.Fixf("Make sure that this mailstore can reach the license server, api.zextras.io, on port 443.").
	InspectHere("carbonio-check network.outbound").
	Then(checks.Fixf("Then renew the subscription in the Admin Panel."))

// judgeLicence returns the finding on the licence as one mailstore reports it. All mailstores share one licence.
func judgeLicence(scope checks.Scope, result checks.LocalResult[licenceData]) checks.Finding {
	target := checks.LicenceRef().Target()
	licence, ok := result.Data()
	if !ok {
		return licenceCheck.UnknownFromProbe(result, target)
	}

	warningPeriod := time.Duration(carbonio.LicenceWarnDaysSetting.Value(scope)) * day
	isWithin := func(date time.Time, period time.Duration) bool { return !date.IsZero() && date.Sub(result.At) < period }
	hasPassed := func(date time.Time) bool { return isWithin(date, 0) }

	switch {
	case licence.Type == carbonio.LicenceTypeNone:
		finding := licenceCheck.Warn(result, target, "no license has been activated, so the licensed features are disabled")
		return headline.Mark(finding, "no license is activated", "the license is valid now")
	case licence.Expired, hasPassed(licence.Ends):
		finding := licenceCheck.Fail(result, target, "the license has expired")
		finding = headline.Mark(finding, "the license has expired", "the license is valid now")
		if hasPassed(licence.Ends) {
			finding = finding.Got("expiration date %s", formatDate(licence.Ends))
		}
		return finding
	case licence.NotYetValid:
		finding := licenceCheck.Fail(result, target, "the license is not valid yet").
			CausedBy(checks.ClockOffsetRef(result.Vantage)).
			WithRemedy(checks.Fixf("Ask Zextras for a license that is valid today."))
		return headline.Mark(finding, "the license is not valid yet", "the license is valid now")
	case hasPassed(licence.ValidationDeadline):
		finding := licenceCheck.Fail(result, target, "the license was not validated online by the deadline of %s",
			formatDate(licence.ValidationDeadline)).
			WithRemedy(validationRemedy)
		return headline.Mark(finding, "license validation is overdue", "the license is validated now")

	case isWithin(licence.ValidationDeadline, licence.validationWarningPeriod()):
		finding := licenceCheck.Warn(result, target, "the license must be validated online by %s",
			formatDate(licence.ValidationDeadline)).
			WithRemedy(validationRemedy)
		return headline.Mark(finding, "the license must be validated soon", "the license is validated now")
	case isWithin(licence.Ends, warningPeriod):
		timeLeft := checks.CountOf(int(licence.Ends.Sub(result.At)/day), "day")
		finding := licenceCheck.Warn(result, target, "the license expires in %s", timeLeft).
			Got("expiration date %s", formatDate(licence.Ends))
		return headline.Mark(finding, "the license expires in "+string(timeLeft), "the license is valid now")
	case licence.Seats > 0 && licence.Accounts > licence.Seats:
		finding := licenceCheck.Warn(result, target,
			"there are %d accounts, but the license covers only %d", licence.Accounts, licence.Seats)
		return headline.Mark(finding, "more accounts than the license covers", "the license now covers all accounts")

	case licence.Perpetual && (licence.Maintenance == "expired" || hasPassed(licence.MaintenanceEnds)):
		finding := licenceCheck.Warn(result, target,
			"maintenance for the perpetual license has expired, so newer releases are not covered")
		return headline.Mark(finding, "license maintenance has expired", "license maintenance is valid now")
	case licence.Perpetual && licence.Maintenance == "invalid":
		return licenceCheck.Warn(result, target, "maintenance for the perpetual license is not valid")
	case licence.Perpetual && isWithin(licence.MaintenanceEnds, warningPeriod):
		finding := licenceCheck.Warn(result, target, "maintenance for the perpetual license ends on %s",
			formatDate(licence.MaintenanceEnds))
		return headline.Mark(finding, "license maintenance ends soon", "license maintenance is valid now")

	case licence.Ends.IsZero():
		return licenceCheck.Pass(result, target, "the license is valid and has no expiration date")
	}
	return licenceCheck.Pass(result, target, "the license is valid until %s", formatDate(licence.Ends))
}

// validationWarningPeriod returns how long before the validation deadline there is a warning. The normal interval
// between validations is not public, so the period is the last third of the time from one to the deadline.
func (l licenceData) validationWarningPeriod() time.Duration {
	if l.LastValidation.IsZero() {
		return defaultValidationWarning
	}
	return l.ValidationDeadline.Sub(l.LastValidation) / 3
}

func formatDate(date time.Time) checks.Amount { return checks.Amount(date.UTC().Format(time.DateOnly)) }
