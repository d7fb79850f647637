// Package clock checks each node's time: its time service, its time servers, and how far its clock is off.
//
// The machine probe reads the kernel's clock state and the running time services (observe_machine.go), identifies the
// time zone (observe_zone.go), and parses the configuration of chronyd, ntpd or systemd-timesyncd (config*.go). The
// server probe sends NTP requests to every configured time server (observe_server.go).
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
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/cite"
	"carbonio-check/platform"
)

// Module holds the clock checks and their judge.
var Module = &checks.Module{
	Name:      checkid.Clock,
	Topic:     "the clock",
	Checks:    catalogue,
	Judge:     judge,
	Summarize: summary.Func(summarize),
	Settings:  []checks.AnySetting{timezoneSetting, ntpServersSetting, warnOffsetSetting, failOffsetSetting},
	Local:     true,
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
	ID:       "clock.service",
	Title:    "Exactly one time service is running on the node",
	Headline: checks.Headline{Problem: "no time service is running", Repair: "a time service runs again"},
	Why: "A clock drifts by seconds each week without a time service, and is unstable if two services compete " +
		"for it. Carbonio's documentation requires one only for HA. In other scenarios, a missing service is a warning " +
		"as long as the clock is correct.",
	Manual: "timedatectl | grep 'NTP service'\nps -eo comm= | grep -E 'chronyd|ntpd|timesyn'",
	Remedy: checks.Fixf("Start one time service, such as chrony or systemd-timesyncd. " +
		"It may change the time immediately, so check the clock first if Carbonio is running."),
	Sources: []platform.Source{platform.SourceManualScenarioHA.WithDetail("timedatectl must show NTP service: active")},
	Probes:  clockStateProbeList,
}

var timeSourcesCheck = &checks.Check{
	ID:       "clock.sources",
	Title:    "The node has time servers, and they respond",
	Headline: checks.Headline{Problem: "a time server is unusable", Repair: "the time servers work again"},
	Why:      "If no time server responds, the clock drifts, and the time service does not report an error.",
	Manual:   "chronyc sources     # chrony\nntpq -p             # ntpd\ntimedatectl timesync-status",
	Remedy:   checks.Fixf("Allow outgoing 123/udp to the time servers in the firewall, or configure servers that respond."),
	Sources: []platform.Source{
		platform.SourcePolicy,
		platform.SourceManualScenarioHA.WithDetail("the clocks must be synchronized"),
		platform.SourceRFC5905.WithDetail("which replies must not be used"),
		cite.Settings(ntpServersSetting),
	},
	Probes: clockStateAndServerProbes,
}

var synchronizedCheck = &checks.Check{
	ID:       "clock.synchronized",
	Title:    "The system clock is synchronized",
	Headline: checks.Headline{Problem: "the clock is not synchronized", Repair: "the clock is synchronized again"},
	Why: "A drifting clock breaks Active Directory logins, LDAP replication and certificate validation. Outside the " +
		"HA scenario, this is a warning as long as the clock is correct.",
	Manual: "timedatectl | grep synchronized",
	Remedy: checks.Fixf("Find out why the time service does not synchronize the clock.").InspectHere("timedatectl"),
	Sources: []platform.Source{
		platform.SourceManualScenarioHA.WithDetail("timedatectl must show System clock synchronized: yes"),
	},
	Needs:  []*checks.Check{timeServiceCheck, timeSourcesCheck},
	Probes: clockStateProbeList,
}

var offsetMetric = &checks.Metric{
	Name:  "clock_offset_seconds",
	Doc:   "How far the node's clock is ahead of the nearest time server. The value is negative if the clock is behind.",
	Noise: 0.1,
}

var offsetCheck = &checks.Check{
	ID:       checks.ClockOffsetID,
	Title:    "The clock is correct and consistent across all nodes",
	Headline: checks.Headline{Problem: "the clock may be off", Repair: "the clock is correct again"},
	Why: "If a clock is wrong, LDAP replicates changes in the wrong order, and logs from different nodes cannot be " +
		"correlated. Kerberos rejects a difference of 5 minutes, and S3 rejects a difference of 15 minutes.",
	Manual: "chronyc tracking\ntimedatectl timesync-status\nchronyd -Q 'server NAME iburst'     # does not " +
		"change the clock",
	Remedy:  checks.Fixf("Use the time service to correct the clock. Stop Carbonio first, because a sudden time change can harm its running services."),
	Sources: []platform.Source{cite.Settings(warnOffsetSetting, failOffsetSetting)}, // Carbonio's documentation states no limit.
	Needs:   []*checks.Check{timeSourcesCheck},
	Probes:  clockStateAndServerProbes,
	Metrics: []*checks.Metric{offsetMetric},
}

var rtcCheck = &checks.Check{
	ID:       "clock.rtc",
	Title:    "The hardware clock is set to UTC",
	Headline: checks.Headline{Problem: "the hardware clock is not on UTC", Repair: "the hardware clock is now on UTC"},
	Why: "A hardware clock in local time can be wrong by an hour at the first boot after a daylight saving time " +
		"change. Carbonio's documentation requires UTC only for HA, so this is a warning in other scenarios.",
	Manual:  "timedatectl | grep 'RTC in local TZ'",
	Remedy:  checks.Fixf("Set the hardware clock to UTC.").Automate(setHardwareClockToUTC{}),
	Sources: []platform.Source{platform.SourceManualScenarioHA.WithDetail("timedatectl must show RTC in local TZ: no")},
	Probes:  clockStateProbeList,
}

var timezoneCheck = &checks.Check{
	ID:       "clock.timezone",
	Title:    "All nodes use the same time zone",
	Headline: checks.Headline{Problem: "time zones differ between nodes", Repair: "time zones match again"},
	Why: "Logs in different time zones are hard to compare. In addition, carbonio-bootstrap uses the system's time " +
		"zone for the default class of service. If you name the expected zone with --timezone, a node in another zone fails.",
	Manual: "timedatectl | grep 'Time zone'",
	Remedy: checks.Fixf("Set the same time zone on every node."),
	Sources: []platform.Source{
		platform.SourceBootstrapScript,
		platform.SourcePolicy.WithDetail("the same on every node"),
		cite.Settings(timezoneSetting),
	},
	Probes: clockStateProbeList,
	Limits: []string{
		"The zone is the one in /etc/localtime. The variable TZ is not read, and neither is /etc/timezone, which some " +
			"versions of Java prefer.",
		"Two names are equal if the node's time zone database has one zone for both, as for UTC and Etc/UTC. Europe/Rome " +
			"and Europe/Berlin are different zones, although they show the same time today.",
		"A zone file that was overwritten with another zone is noticed only if the standard times of the two zones differ.",
	},
}

var ntpServersSetting = &checks.Setting[[]string]{
	Key:     "policy.ntp_servers",
	Default: []string{"ntp.ubuntu.com"},
	Doc: "The time servers to query if the node has none configured. If you set them, they are also queried in " +
		"place of the built-in servers of systemd-timesyncd. Each is a name or an address, followed by :port if the port is not 123.",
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
	Doc: "The check warns if the clock differs from a time server or from another node by more than this value. Time servers that " +
		"differ by no more than this value are considered to agree.",
	Sources: []platform.Source{platform.SourcePolicy},
	Within:  checks.Clamped(platform.Duration(time.Millisecond), platform.Duration(time.Hour)),
}

var failOffsetSetting = &checks.Setting[platform.Duration]{
	Key:     "policy.clock_fail",
	Default: platform.Duration(5 * time.Second),
	Unit:    "a duration, such as 5s",
	Doc: "The check fails if the clock differs from a time server or from another node by more than this value. Kerberos rejects a " +
		"difference of 5 minutes.",
	Sources: []platform.Source{platform.SourcePolicy},
	Within:  checks.Clamped(platform.Duration(time.Millisecond), platform.Duration(24*time.Hour)),
}

// timeServerTargets returns the time servers in this machine's configuration.
// If the configuration names no time source at all, it returns the servers in policy.ntp_servers. If the user has set
// that setting, it also replaces the built-in servers of systemd-timesyncd, which nobody has chosen.
func timeServerTargets(scope checks.Scope, host checks.Host) ([]checks.Target[checks.NoParams], error) {
	// The error is ignored. If /proc cannot be read, the configuration files alone show which time service is active.
	running, _, _ := runningTimeServices(context.Background(), host.Machine)

	config := readActiveConfig(host, running)
	_, isSettingExplicit := scope.Settings[ntpServersSetting.Name()]
	if config.File == "" || config.HasBuiltInServers && isSettingExplicit {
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
