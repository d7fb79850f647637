package upgrade

import (
	"context"
	"fmt"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
)

// licenceData holds the parts of the licence that the upgrade playbook examines.
type licenceData struct {
	// Present is set if the licence has a type other than "None".
	Present bool `json:"present,omitempty"`
	Expired bool `json:"expired,omitempty"`
	// InstalledRelease is the licence's field carbonioVersion. It is zero if the field is empty.
	InstalledRelease platform.Release `json:"runs,omitzero"`
	// MaxRelease is the newest release that the licence covers. It is zero if the licence sets no limit.
	MaxRelease platform.Release `json:"limit,omitzero"`
}

func observeLicence(ctx context.Context, host checks.Host) (licenceData, error) {
	// The reply is decoded loosely, because the types of its fields are not documented.
	var reply map[string]any
	answer, err := carbonio.QueryJSON(ctx, host, &reply, "core", "getLicenseInfo")
	if err != nil {
		return licenceData{}, err
	}
	if reply["type"] == nil && reply["carbonioVersion"] == nil {
		return licenceData{}, answer.Unexpected("returned a response without the field \"type\"")
	}

	field := func(name string) string {
		if reply[name] == nil {
			return ""
		}
		return strings.ToLower(strings.TrimSpace(fmt.Sprint(reply[name])))
	}

	installed, err := parseLicenceVersion(field("carbonioVersion"))
	if err != nil {
		return licenceData{}, err
	}
	maxRelease, err := parseLicenceVersion(field("maxCarbonioVersion"))
	if err != nil {
		return licenceData{}, err
	}

	return licenceData{
		Present:          field("type") != "" && field("type") != "none",
		Expired:          field("expired") == "true",
		InstalledRelease: installed,
		MaxRelease:       maxRelease,
	}, nil
}

// releaseSeriesPattern matches the year and month of a Carbonio version, such as "26.6" in "26.6.1".
var releaseSeriesPattern = lazyregexp.New(`\d+\.\d+`)

// parseLicenceVersion returns the release in a licence field without its patch number, as the playbook reads it.
// An empty field is no error.
func parseLicenceVersion(version string) (platform.Release, error) {
	release, err := platform.ParseRelease(releaseSeriesPattern.FindString(version))
	if err != nil && version != "" {
		return release, fmt.Errorf("the license contains the version %q, which is not a valid release", checks.TruncateErrorDetail(version))
	}
	return release, nil
}

// judgeLicence returns the finding on the licence as one mailstore reports it. All mailstores share one licence.
func judgeLicence(scope checks.Scope, result checks.LocalResult[licenceData]) checks.Finding {
	const target = "licence"

	newRelease := scope.Upgrade.Series()
	if !newRelease.Requires(platform.GateValidLicence) {
		return licenceCheck.Skip(result, target, "the upgrade playbook for %s does not check the license", newRelease)
	}

	licence, hasData := result.Data()
	if !hasData {
		return licenceCheck.UnknownFromProbe(result, target).
			CausedBy(programs.Mailbox.Ref(result.Vantage), checks.AdvancedRef(result.Vantage))
	}
	exceedsLimit := !licence.MaxRelease.IsZero() && licence.MaxRelease.Before(newRelease)

	switch {
	case licence.Expired:
		return licenceCheck.Fail(result, target, "the license has expired, so the upgrade playbook will stop and "+
			"prompt for confirmation").
			CausedBy(checks.LicenceRef())

	case licence.InstalledRelease.IsZero() && !licence.Present:
		return licenceCheck.Fail(result, target, "no license is active, so the upgrade playbook will stop and "+
			"prompt for confirmation")

	case exceedsLimit && licence.InstalledRelease != newRelease:
		return licenceCheck.Fail(result, target,
			"the license covers Carbonio only up to %s, so the upgrade playbook for %s will stop and prompt for confirmation",
			licence.MaxRelease, newRelease).
			Got("a license with maxCarbonioVersion set to %s", licence.MaxRelease).
			Want("%s or newer", newRelease)

	case licence.InstalledRelease.IsZero():
		return licenceCheck.Warn(result, target,
			"the license has no carbonioVersion field, so the upgrade playbook will treat it as missing and prompt "+
				"for confirmation").
			WithRemedy(checks.Fixf(
				"Ask Zextras to confirm that the license covers %s. Then run the upgrade playbook with the "+
					"variable carbonio_version_check_force set to true.", newRelease))
	}
	return licenceCheck.Pass(result, target, "the license allows the upgrade to %s", newRelease)
}
