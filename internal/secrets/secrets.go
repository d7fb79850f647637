// Package secrets keeps credentials out of everything that a run writes.
//
// A [Set] collects the credentials of a run from three sources: the probes register what they read ([Watch]), the
// configuration names its logins ([FindRefs]), and [RegisterInstalled] reads the files in which Carbonio keeps its own.
// The last two do not depend on the selected checks, because a service's log may quote a password that no selected
// probe needs. The runner applies the set to all observations after the last probe has ended, so the order of the
// probes does not matter. The debug log applies a set of its own to each record.
//
// A probe that keeps a line of another program's log passes it through [RedactLogLine] first.
package secrets

import (
	"carbonio-check/checks"
	"carbonio-check/platform"
)

// Watch wraps host, so that register is called with each secret that a probe reads through the host or reports to it.
// Callbacks that were installed on the host earlier are still called.
func Watch(host checks.Host, register func(secret string)) checks.Host {
	watched := host
	watched.Learned = func(secret string) {
		register(secret)
		host.RegisterSecret(secret)
	}

	if host.Secret != nil {
		watched.Secret = func(ref platform.SecretRef) (string, error) {
			secret, err := host.Secret(ref)
			register(secret)
			return secret, err
		}
	}
	return watched
}
