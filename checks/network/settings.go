package network

import (
	"fmt"
	"time"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

var maxRTTSetting = &checks.Setting[platform.Duration]{
	Key:     "policy.ping_rtt",
	Default: platform.Duration(10 * time.Millisecond),
	Unit:    "a duration, such as 10ms",
	Doc:     "A longer round trip between two nodes is a warning; 0 turns this off.",
	Sources: []platform.Source{platform.SourcePolicy},
	Within:  checks.Clamped(0, platform.Duration(time.Minute)),
}

var minMTUSetting = &checks.Setting[int]{
	Key:     "policy.mtu",
	Default: 1500,
	Unit:    "bytes",
	Doc:     "A smaller path MTU between two nodes is a warning.",
	Sources: []platform.Source{platform.SourcePolicy.WithDetail("that of Ethernet")},
	Within:  checks.Clamped(576, 65535),
}

var alwaysTraceSetting = &checks.Setting[bool]{
	Flag: "trace",
	Doc:  "Follow the path to every node, not only to those that do not respond.",
}

var outboundSetting = &checks.Setting[[]Outbound]{
	Key:     "policy.outbound",
	Default: defaultOutboundServices,
	Doc: `What a node must reach outside the platform. components: ["*"] means every node; os is ubuntu or rhel; ` +
		`edition is advanced or community; ` +
		`optional: true turns a failure into a warning. A list given here replaces the built-in one. Where the lists ` +
		`of apt or dnf take Carbonio from a mirror, that is asked in place of repo.zextras.io and the key server; ` +
		`an MTA with a relay does not need the built-in server on port 25.`,
	Sources: []platform.Source{
		platform.SourceManualPreliminaries,
		platform.SourceManualRequirements.WithDetail("network"),
		platform.SourceInstallPlaybook.WithDetail("set-repos"),
	},
	Sample: `- {host: repo.zextras.io, port: 443, components: ["*"], why: Carbonio packages}`,
	Check: func(services []Outbound) error {
		for _, service := range services {
			if err := service.validate(); err != nil {
				return fmt.Errorf("%s: %w", service, err)
			}
		}
		return nil
	},
}
