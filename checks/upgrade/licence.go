package upgrade

import (
	"context"
	"fmt"
	"regexp"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/platform"
)

// A licence is what the playbook reads of it.
type licence struct {
	Present bool `json:"present,omitempty"` // it has a type, and that is not None
	Expired bool `json:"expired,omitempty"`
	// Runs is the release that is installed, and Limit the last that it covers; zero: it names none.
	Runs  platform.Release `json:"runs,omitzero"`
	Limit platform.Release `json:"limit,omitzero"`
}

var yearMonth = regexp.MustCompile(`\d+\.\d+`)

func observeLicence(ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (licence, error) {
	var answer map[string]any // the types of its fields are not documented
	if err := carbonio.RunJSON(ctx, host, &answer, "core", "getLicenseInfo"); err != nil {
		return licence{}, err
	}
	field := func(name string) string {
		if answer[name] == nil {
			return ""
		}
		return strings.ToLower(strings.TrimSpace(fmt.Sprint(answer[name])))
	}
	l := licence{Present: field("type") != "" && field("type") != "none", Expired: field("expired") == "true"}
	var err error
	if l.Runs, err = seriesIn(field("carbonioVersion")); err != nil {
		return licence{}, err
	}
	if l.Limit, err = seriesIn(field("maxCarbonioVersion")); err != nil {
		return licence{}, err
	}
	return l, nil
}

// seriesIn reads a version of the licence as the playbook does, without the patch.
func seriesIn(version string) (platform.Release, error) {
	r, err := platform.ParseRelease(yearMonth.FindString(version))
	if err != nil && version != "" {
		return r, fmt.Errorf("the licence names %q, which is no release", checks.TruncateDetail(version))
	}
	return r, nil
}

// judgeLicence judges what a mailstore says of the licence, which all of them share.
func judgeLicence(scope checks.Scope, s checks.ProbeResult[checks.NoParams, licence]) checks.Finding {
	const target = "licence"
	l, got := s.Data()
	to := scope.Upgrade.Series()
	switch {
	case !to.Requires(platform.ValidLicence):
		return licensed.Skip(s, target, "the playbook of %s does not ask for the licence", to)
	case !got:
		return licensed.UnknownFromProbe(s, target).CausedBy(checks.UnitRef("carbonio-appserver", s.Vantage))
	case l.Expired:
		return licensed.Fail(s, target, "the licence has expired: the playbook stops and asks")
	case l.Runs.IsZero() && !l.Present:
		return licensed.Fail(s, target, "no licence is active: the playbook stops and asks")
	case !l.Limit.IsZero() && l.Limit.Before(to) && l.Runs != to:
		return licensed.Fail(s, target, "the licence covers Carbonio up to %s, not %s: the playbook stops and asks", l.Limit, to).
			Got("maxCarbonioVersion %s", l.Limit).Want("%s or newer", to)
	case l.Runs.IsZero():
		return licensed.Warn(s, target, "the licence names no carbonioVersion: the playbook treats it as missing, and asks").
			WithRemedy(checks.Advise("have Zextras confirm that it covers " + to.String() + ", then give ansible-playbook -e carbonio_version_check_force=true"))
	}
	return licensed.Pass(s, target, "the licence allows the upgrade to %s", to)
}
