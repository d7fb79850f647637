package remote

import "carbonio-check/checks"

// PrivateCAs holds the PEM certificates of --ca-file, which a run with --servers trusts beside the usual ones.
var PrivateCAs = checks.Input[string]{Name: "remote.private_cas"}

// LoginSetting returns the key of the setting that holds the cluster's login.
func (c Cluster) LoginSetting() string { return "logins." + c.Subject }

// LoginOption returns the flag or the setting with which the user can add the cluster's login to this run.
func (c Cluster) LoginOption(scope checks.Scope) string {
	if HasTypedServers(scope) {
		return "--password-file"
	}
	return c.LoginSetting()
}
