package site

import (
	"context"

	"carbonio-check/checks"
)

// Distrust prevents the configured commands from running. Call it if other users can change the configuration file,
// because they could otherwise run programs as root. The reason appears in the findings.
func Distrust(settings checks.Settings, reason string) {
	entries := entriesSetting.Value(checks.Scope{Settings: settings})
	for i := range entries {
		entries[i].distrustReason = reason
	}
}

// TrustSudoCaller lets the configured commands be programs of the user who called sudo.
// Call it only if the configuration is that user's own.
func TrustSudoCaller(settings checks.Settings) {
	entries := entriesSetting.Value(checks.Scope{Settings: settings})
	for i := range entries {
		entries[i].trustsSudoCaller = true
	}
}

// observeWithTrust is [observeCommand] on a host that accepts the programs which the entry's configuration may name.
func observeWithTrust(
	ctx context.Context, host checks.Host, target checks.Target[commandParams],
) (commandOutcome, error) {
	if target.Ask.entry.trustsSudoCaller && host.SudoCallerPlugin != nil {
		host.Plugin = host.SudoCallerPlugin
	}
	return observeCommand(ctx, host, target)
}
