package mail

import (
	"cmp"
	"context"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/internal/traffic/postfixlog"
)

// sendersData holds no recipient's address.
type sendersData struct {
	Log postfixlog.Coverage `json:",omitzero"`
	// Hours holds the busiest hour of each account or client on each day, with the most recipients first.
	Hours []postfixlog.BusyHour `json:",omitempty"`
}

func observeSenders(ctx context.Context, host checks.Host, target logTarget) (sendersData, error) {
	log, err := postfixlog.ReadDay(ctx, host, target.Ask)
	if err = cmp.Or(log.ClientsErr, err); err != nil {
		return sendersData{}, err
	}

	// Without LDAP, the domains for which the log shows a mailstore must do.
	var domains []string
	var defaultDomain string
	if settings, err := provisioning.Read(ctx, host); err == nil {
		defaultDomain = strings.ToLower(settings.Global.Value(provisioning.DefaultDomainName))
		for _, domain := range settings.Domains {
			domains = append(domains, strings.ToLower(domain.Name))
		}
	}
	return sendersData{Log: log.Coverage, Hours: log.BusiestHours(domains, defaultDomain)}, nil
}
