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
	Doc: "The longest acceptable round-trip time between two nodes. A longer time causes a warning. " +
		"The value 0 disables the limit.",
	Sources: []platform.Source{platform.SourcePolicy},
	Within:  checks.Clamped(0, platform.Duration(time.Minute)),
}

var minMTUSetting = &checks.Setting[int]{
	Key:     "policy.mtu",
	Default: 1500,
	Unit:    "bytes",
	Doc:     "The smallest acceptable path MTU between two nodes. A smaller MTU causes a warning.",
	Sources: []platform.Source{platform.SourcePolicy.WithDetail("the Ethernet MTU")},
	Within:  checks.Clamped(576, 65535),
}

var alwaysTraceSetting = &checks.Setting[bool]{
	Flag: "trace",
	Doc:  "Trace the path to every node, not only to those that do not respond.",
}

var outboundSetting = &checks.Setting[[]Outbound]{
	Key:     "policy.outbound",
	Default: defaultOutboundServices,
	Doc: `The external services that nodes must reach. A list given here replaces the built-in list. In each entry, ` +
		`components: ["*"] selects all nodes, os is ubuntu or rhel, edition is advanced or community, and ` +
		`optional: true turns a failure into a warning. If apt or dnf uses a mirror, the mirror is checked instead ` +
		`of the built-in repository. An MTA with a relay does not need the built-in server on port 25.`,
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
