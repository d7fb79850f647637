package mail

// This file compares content_filter with LDAP. Carbonio's configd logs no error if it fails to write main.cf, and Postfix
// then runs without the settings that LDAP holds.

import (
	"context"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/internal/remedy/apply"
)

const contentFilterParameter = "content_filter"

type contentFilterData struct {
	// IsMissing is set if the parameter is empty although configd should have set it.
	IsMissing bool `json:"is_missing,omitempty"`
}

func observeContentFilter(ctx context.Context, host checks.Host, _ targetWithoutParams) (contentFilterData, error) {
	parameters, err := carbonio.PostfixParameters(ctx, host, contentFilterParameter)
	if err != nil || parameters[contentFilterParameter] != "" {
		return contentFilterData{}, err
	}

	settings, err := provisioning.Read(ctx, host)
	if err != nil {
		return contentFilterData{}, err
	}

	// With neither of the two scans, configd itself empties the parameter (configd.cf in carbonio-core-utils).
	isEnabled := func(service string) bool { return settings.Server.Has(provisioning.ServiceEnabled, service) }
	return contentFilterData{IsMissing: isEnabled("amavis") && (isEnabled("antivirus") || isEnabled("antispam"))}, nil
}

// judgeContentFilter returns a warning if the parameter is missing, and otherwise nothing.
func judgeContentFilter(scope checks.Scope, result checks.LocalResult[contentFilterData]) []checks.Finding {
	if data, _ := result.Data(); !data.IsMissing {
		return nil
	}
	mta := result.Target.Name

	remedy := apply.On(scope, mta).Plan(apply.ContentFilter).Remedy(shell.Sentencef("Regenerate the settings of Postfix and amavis from LDAP.")).
		Then(checks.Fixf("If content_filter stays empty, find out why configd cannot run postconf."))

	finding := filtersCheck.Warn(result, checks.ServiceTarget(contentFilterParameter, mta),
		"Postfix's content_filter on %s is empty although amavis is enabled, so mail may be delivered unscanned", mta).
		Want("smtp-amavis:[127.0.0.1]:10024").
		WithRemedy(remedy)
	return []checks.Finding{headline.Mark(finding, "mail may bypass amavis", "mail passes through amavis again")}
}
