package carbonio

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// LicenceWarnDaysSetting is the setting for the warning before a licence ends.
// The modules "advanced" and "replica" both use it.
var LicenceWarnDaysSetting = &checks.Setting[int]{
	Key:     "policy.licence_days",
	Default: 30,
	Unit:    "days",
	Doc:     "The number of days before the license expires at which warnings start.",
	Sources: []platform.Source{platform.SourcePolicy},
	Within:  checks.Between(0, 3650),
}

// A Licence is the licence of Carbonio Advanced, without its secret token.
// The source of its fields is use-subscription.ts in carbonio-admin-console-ui.
type Licence struct {
	// Type is "Purchased", "ISP", "Trial", or [LicenceTypeNone].
	Type                 string
	Perpetual            bool
	Expired, NotYetValid bool
	// Ends is zero if the licence has no end.
	Ends time.Time
	// Accounts is the number of accounts that exist. Seats is the licensed number, or 0 if no limit is known.
	Accounts, Seats int

	// Maintenance is the right to updates of a perpetual licence: "active", "expiring", "expired" or "invalid".
	Maintenance     string
	MaintenanceEnds time.Time
	// A provider's licence is validated online, and must be validated again before the deadline.
	LastValidation, ValidationDeadline time.Time

	// Grants holds the features, the add-ons and the modules of old licences, by name.
	Grants map[string]Grant
}

// LicenceTypeNone is the type that Carbonio reports if no licence has been activated.
const LicenceTypeNone = "None"

// A Grant is the entry of a licence for one feature, add-on or module.
type Grant struct {
	Enabled bool
	// Quantity is the number of accounts, or 0 if no limit is known.
	Quantity int
}

// ReplicationGrantNames are the names under which a licence may list mailbox replication, the most specific first: as
// a feature under its new and its old name, as a module (old licences), or as an add-on.
var ReplicationGrantNames = []string{"mail_replica", "ha_basic", "ZxHA", "replica_addon"}

// BackupGrantNames are the names under which a licence may list the backup.
var BackupGrantNames = []string{"backup_basic", "backup_realtime", "ZxBackup"}

// FindGrant returns the first of the named entries that the licence has.
func (l Licence) FindGrant(names ...string) (grant Grant, found bool) {
	for _, name := range names {
		if grant, found := l.Grants[name]; found {
			return grant, true
		}
	}
	return Grant{}, false
}

// ReadLicence returns the licence, and registers its token as a secret so that it appears in no output.
func ReadLicence(ctx context.Context, host checks.Host) (Licence, error) {
	licence, _, err := queryLicence(ctx, host)
	return licence, err
}

// ReadLicenceWithGrants is like [ReadLicence], but returns an error if an active licence lists no features.
func ReadLicenceWithGrants(ctx context.Context, host checks.Host) (Licence, error) {
	licence, answer, err := queryLicence(ctx, host)
	if err == nil && len(licence.Grants) == 0 && licence.Type != LicenceTypeNone {
		return Licence{}, answer.Unexpected("returned no features")
	}
	return licence, err
}

// licenceResponse is the response of "carbonio core getLicenseInfo".
type licenceResponse struct {
	Type                                            string `json:"type" carbonio:"required"`
	SubType, AuthenticationToken, MaintenanceStatus string
	Expired                                         *bool
	NotYetValid                                     bool
	AccountCount, LicensedUsers                     licenceQuantity

	DateEnd, MaintenanceEndDate, LastValidationCheck, NextValidationDeadline licenceDate

	Features []struct {
		Name     string `json:"name" carbonio:"required"`
		Enabled  *bool  `json:"enabled" carbonio:"required"`
		Quantity licenceQuantity
	}
	Editions []struct {
		Name     string
		Quantity licenceQuantity
	}
	Modules map[string]struct {
		Licensed *bool `json:"licensed" carbonio:"required"`
		Quantity licenceQuantity
	}
}

func queryLicence(ctx context.Context, host checks.Host) (Licence, Answer, error) {
	var response licenceResponse
	answer, err := QueryJSON(ctx, host, &response, "core", "getLicenseInfo")
	host.RegisterSecret(response.AuthenticationToken)
	if err != nil {
		return Licence{}, answer, err
	}
	if response.Expired == nil && response.Type != LicenceTypeNone {
		return Licence{}, answer, answer.Unexpected("returned a response without the field \"expired\"")
	}

	licence := Licence{
		Type:               response.Type,
		Perpetual:          response.SubType == "PERPETUAL",
		Expired:            response.Expired != nil && *response.Expired,
		NotYetValid:        response.NotYetValid,
		Accounts:           int(response.AccountCount),
		Seats:              int(response.LicensedUsers),
		Maintenance:        response.MaintenanceStatus,
		MaintenanceEnds:    time.Time(response.MaintenanceEndDate),
		LastValidation:     time.Time(response.LastValidationCheck),
		ValidationDeadline: time.Time(response.NextValidationDeadline),
		Grants:             response.grants(),
	}

	// A perpetual licence may state an end date too, but does not end on it.
	if !licence.Perpetual {
		licence.Ends = time.Time(response.DateEnd)
	}
	return licence, answer, nil
}

func (r licenceResponse) grants() map[string]Grant {
	grants := map[string]Grant{}
	for _, addOn := range r.Editions {
		// Carbonio's admin panel treats an add-on as active if its quantity is positive.
		if addOn.Quantity > 0 {
			grants[addOn.Name] = Grant{Enabled: true, Quantity: int(addOn.Quantity)}
		}
	}
	for name, module := range r.Modules {
		grants[name] = Grant{Enabled: *module.Licensed, Quantity: int(module.Quantity)}
	}
	for _, feature := range r.Features {
		grants[feature.Name] = Grant{Enabled: *feature.Enabled, Quantity: int(feature.Quantity)}
	}
	return grants
}

// licenceQuantity is a number in a licence, which Carbonio writes as 99, "99" or "unlimited".
type licenceQuantity int

// UnmarshalJSON decodes the quantity. Anything that is not a number becomes 0.
func (q *licenceQuantity) UnmarshalJSON(raw []byte) error {
	value, _ := strconv.Atoi(strings.Trim(string(raw), `"`))
	*q = licenceQuantity(value)
	return nil
}

// licenceDate is a date in a licence, which Carbonio writes as a Unix time in milliseconds or as text.
type licenceDate time.Time

// UnmarshalJSON decodes the date. The end of a perpetual licence is empty, null or 0, and gives the zero time.
func (d *licenceDate) UnmarshalJSON(raw []byte) error {
	text := strings.Trim(string(raw), `"`)
	if text == "" || text == "0" || text == "null" {
		return nil
	}

	if millis, err := strconv.ParseInt(text, 10, 64); err == nil && millis > 0 {
		*d = licenceDate(time.UnixMilli(millis).UTC())
		return nil
	}
	for _, layout := range []string{time.RFC3339, time.DateTime, time.DateOnly} {
		if date, err := time.Parse(layout, text); err == nil {
			*d = licenceDate(date)
			return nil
		}
	}
	return fmt.Errorf("%q is not a recognized date format", checks.TruncateErrorDetail(text))
}
