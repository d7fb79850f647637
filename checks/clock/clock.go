// Package clock checks each node's time: its time service, its time servers, and how far its clock is off.
//
// The machine probe reads the kernel's clock state, the time zone and the running time services (observe_machine.go),
// and parses the configuration of chronyd, ntpd or systemd-timesyncd (config*.go). The server probe sends NTP requests
// to every configured time server (observe_server.go).
//
// The judge (start at judge.go) trusts the majority of a node's servers that agree with each other, and measures the
// node's offset against the nearest of them. It then compares the clocks and time zones of the nodes with each other.
package clock

import (
	"context"
	"net"
	"strconv"
	"time"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// Module holds the clock checks and their judge.
var Module = &checks.Module{
	Name:     "clock",
	Checks:   catalogue,
	Judge:    judge,
	Settings: []checks.AnySetting{ntpServersSetting, warnOffsetSetting, failOffsetSetting},
	Local:    true,
}

var catalogue = []*checks.Check{
	timeServiceCheck,
	timeSourcesCheck,
	synchronizedCheck,
	offsetCheck,
	rtcCheck,
	timezoneCheck,
}

var (
	// clockStateProbe records the state and the configuration of this machine's clock.
	clockStateProbe = checks.NewLocalProbe("machine", observeClockState)
	// timeServerProbe measures this machine's clock against one time server.
	timeServerProbe = &checks.Probe[checks.NoParams, timeServerData]{
		Kind:    "server",
		Targets: timeServerTargets,
		Observe: observeTimeServer,
	}

	clockStateProbeList       = []checks.AnyProbe{clockStateProbe}
	clockStateAndServerProbes = []checks.AnyProbe{clockStateProbe, timeServerProbe}
)

var timeServiceCheck = &checks.Check{
	ID:    "clock.service",
	Title: "One time service runs on the node",
	Why: "Without one the clock drifts by seconds a week; two of them work against each other. The manual demands " +
		"one only for HA, so elsewhere its absence is a warning while the clock is right.",
	Manual: "timedatectl | grep 'NTP service'\nps -eo comm= | grep -E 'chronyd|ntpd|timesyn'",
	Remedy: checks.Fixf("Start one time service, such as chrony or systemd-timesyncd. " +
		"It may set the clock at once, so compare the clock first if Carbonio is running."),
	Sources: []platform.Source{platform.SourceManualScenarioHA.WithDetail("timedatectl must show NTP service: active")},
	Probes:  clockStateProbeList,
}

var timeSourcesCheck = &checks.Check{
	ID:     "clock.sources",
	Title:  "The node has time servers, and they respond",
	Why:    "A time service whose servers do not respond leaves the clock uncorrected, and does not report it.",
	Manual: "chronyc sources     # chrony\nntpq -p             # ntpd\ntimedatectl timesync-status",
	Remedy: checks.Fixf("Allow outgoing 123/udp to the time servers in the firewall, or configure servers that respond."),
	Sources: []platform.Source{
		platform.SourcePolicy,
		platform.SourceManualScenarioHA.WithDetail("the clocks must be synchronised"),
		platform.SourceRFC5905.WithDetail("which replies must not be used"),
	},
	Probes: clockStateAndServerProbes,
}

var synchronizedCheck = &checks.Check{
	ID:    "clock.synchronized",
	Title: "The kernel's clock is synchronised",
	Why: "When clocks differ, external LDAP and AD authentication fails, directory masters order changes " +
		"wrongly, and certificates are rejected as expired or not yet valid. Outside HA it is a warning while " +
		"the clock is right.",
	Manual: "timedatectl | grep synchronized",
	Remedy: checks.Fixf("Find out why the time service does not synchronise the clock.").RunHere("timedatectl").Repeatable(),
	Sources: []platform.Source{
		platform.SourceManualScenarioHA.WithDetail("timedatectl must show System clock synchronized: yes"),
	},
	Needs:  []*checks.Check{timeServiceCheck, timeSourcesCheck},
	Probes: clockStateProbeList,
}

var offsetMetric = &checks.Metric{
	Name: "clock_offset_seconds",
	Doc:  "How far the clock of the node is ahead of the nearest time server; negative: behind.",
}

var offsetCheck = &checks.Check{
	ID:    checks.ClockOffsetID,
	Title: "The clock is right, and the same on every node",
	Why: "LDAP replication orders changes by the masters' clocks, Kerberos rejects a difference of five " +
		"minutes, S3 one of fifteen, and the logs of several nodes cannot be correlated.",
	Manual:  "chronyc tracking\ntimedatectl timesync-status\nchronyd -Q 'server NAME iburst'     # only asks",
	Remedy:  checks.Fixf("Let the time service correct the clock. A jump in time can harm a running Carbonio, so stop it first."),
	Sources: []platform.Source{platform.SourcePolicy.WithDetail("clock_warn and clock_fail: the manual gives no number")},
	Needs:   []*checks.Check{timeSourcesCheck},
	Probes:  clockStateAndServerProbes,
	Metrics: []*checks.Metric{offsetMetric},
}

var rtcCheck = &checks.Check{
	ID:    "clock.rtc",
	Title: "The hardware clock is set to UTC",
	Why: "In local time it is off by an hour or more when the machine boots after a change to or from daylight " +
		"saving time. The manual demands UTC only for HA, so elsewhere it is a warning.",
	Manual:  "timedatectl | grep 'RTC in local TZ'",
	Remedy:  checks.Fixf("Keep the hardware clock in UTC.").Automate(setHardwareClockToUTC{}),
	Sources: []platform.Source{platform.SourceManualScenarioHA.WithDetail("timedatectl must show RTC in local TZ: no")},
	Probes:  clockStateProbeList,
}

var timezoneCheck = &checks.Check{
	ID:    "clock.timezone",
	Title: "The time zone is known, and the same on every node",
	Why: "carbonio-bootstrap takes the time zone of the default class of service from the system; logs in " +
		"different time zones are hard to compare.",
	Manual: "timedatectl | grep 'Time zone'",
	Remedy: checks.Fixf("Set the same time zone on every node, with timedatectl set-timezone."),
	Sources: []platform.Source{
		platform.SourceBootstrapScript,
		platform.SourcePolicy.WithDetail("the same on every node"),
	},
	Probes: clockStateProbeList,
}

var ntpServersSetting = &checks.Setting[[]string]{
	Key:     "policy.ntp_servers",
	Default: []string{"ntp.ubuntu.com"},
	Doc: "The time servers to query when the machine's own configuration has none: a name or an address, with " +
		":port if it is not 123.",
	Sources: []platform.Source{platform.SourcePolicy},
	Check: func(names []string) error {
		_, err := parseServers(names)
		return err
	},
}

var warnOffsetSetting = &checks.Setting[platform.Duration]{
	Key:     "policy.clock_warn",
	Default: platform.Duration(500 * time.Millisecond),
	Unit:    "a duration, such as 500ms",
	Doc: "How far a node's clock may be off, or differ from the others', before there is a warning; time " +
		"servers that differ by no more than this agree.",
	Sources: []platform.Source{platform.SourcePolicy},
	Within:  checks.Clamped(platform.Duration(time.Millisecond), platform.Duration(time.Hour)),
}

var failOffsetSetting = &checks.Setting[platform.Duration]{
	Key:     "policy.clock_fail",
	Default: platform.Duration(5 * time.Second),
	Unit:    "a duration, such as 5s",
	Doc: "How far a node's clock may be off, or differ from the others', before the check fails. Kerberos " +
		"rejects five minutes.",
	Sources: []platform.Source{platform.SourcePolicy},
	Within:  checks.Clamped(platform.Duration(time.Millisecond), platform.Duration(24*time.Hour)),
}

// timeServerTargets returns the time servers in this machine's configuration.
// If the configuration names no time source at all, it returns the servers in policy.ntp_servers.
func timeServerTargets(scope checks.Scope, host checks.Host) ([]checks.Target[checks.NoParams], error) {
	// The error is ignored. If /proc cannot be read, the configuration files alone show which time service is active.
	running, _, _ := runningTimeServices(context.Background(), host.Machine)

	config := readActiveConfig(host, running)
	if config.File == "" {
		// The setting was validated when it was loaded, so parsing cannot fail.
		config.Servers, _ = parseServers(ntpServersSetting.Value(scope))
	}

	var targets []checks.Target[checks.NoParams]
	for _, server := range config.Servers {
		targets = append(targets, checks.Target[checks.NoParams]{
			Name:    server.String(),
			Address: net.JoinHostPort(server.Name, strconv.Itoa(server.Port)),
		})
	}
	return targets, nil
}
