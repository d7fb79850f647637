package site

import (
	"context"

	"carbonio-check/checks"
)

// Distrust prevents the configured commands from running. Call it if other users can change the configuration file,
// because they could otherwise run programs as root. The reason appears in the findings.
func Distrust(settings checks.Settings, reason string) {
	entries := siteCommandsSetting.Value(checks.Scope{Settings: settings})
	for i := range entries {
		entries[i].distrustReason = reason
	}
}

// TrustSudoCaller allows the configured commands to run programs that belong to the user who called sudo.
// Call it only if that user owns the configuration file.
func TrustSudoCaller(settings checks.Settings) {
	entries := siteCommandsSetting.Value(checks.Scope{Settings: settings})
	for i := range entries {
		entries[i].trustsSudoCaller = true
	}
}

// observeCommandWithSudoTrust calls [observeCommand].
// If the entry trusts the user who called sudo, that user's programs may be run too.
func observeCommandWithSudoTrust(
	ctx context.Context, host checks.Host, target checks.Target[commandParams],
) (commandData, error) {
	if target.Ask.entry.trustsSudoCaller && host.SudoCallerPlugin != nil {
		host.Plugin = host.SudoCallerPlugin
	}
	return observeCommand(ctx, host, target)
}
