package network

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/mailsetup"
	"carbonio-check/internal/judge/soleserver"
	"carbonio-check/internal/model/headline"
	"carbonio-check/platform"
)

const (
	smtpPort          = 25
	httpsPort         = 443
	licenseServerHost = "api.zextras.io"
)

// An Outbound is a service outside the platform that some nodes must reach.
// It is an entry of the setting policy.outbound.
type Outbound struct {
	Host string `yaml:"host" json:"host"`
	Port int    `yaml:"port" json:"port"`
	// Components selects the nodes that need the service: those with any of these components.
	Components []platform.Component `yaml:"components" json:"components"`
	// OS limits the entry to "ubuntu" or "rhel". If it is empty, the entry applies to both.
	OS string `yaml:"os" json:"os,omitempty"`
	// Edition limits the entry to "advanced" or "community". If it is empty, the entry applies to both.
	Edition checks.Edition `yaml:"edition" json:"edition,omitempty"`
	// Why is the purpose of the service, which findings quote.
	Why string `yaml:"why" json:"why"`
	// Optional makes an unreachable service a warning instead of a failure.
	Optional bool `yaml:"optional" json:"optional,omitempty"`
	// Until is the first Carbonio release that no longer needs the service.
	Until platform.Release `yaml:"until" json:"until,omitzero"`
	// Sources lists the documents that show why a built-in service is needed.
	// If it is empty, findings cite the check's sources.
	Sources []platform.Source `yaml:"-" json:"-"`
}

// String returns the service's host and port, such as "repo.zextras.io:443", which is the target of its findings.
func (o Outbound) String() string { return net.JoinHostPort(o.Host, strconv.Itoa(o.Port)) }

// validate returns an error if the entry has an invalid field.
func (o Outbound) validate() error {
	_, addressErr := netip.ParseAddr(o.Host)
	switch {
	case addressErr != nil && !platform.IsValidFQDN(o.Host):
		return fmt.Errorf("host %q is not a fully qualified name or an IP address", o.Host)
	case o.Port < 1 || o.Port > 65535:
		return fmt.Errorf("port %d is not between 1 and 65535", o.Port)
	case len(o.Components) == 0:
		return errors.New(`components must not be empty (use ["*"] for all nodes)`)
	case o.OS != "" && o.OS != "ubuntu" && o.OS != "rhel":
		return fmt.Errorf("os is %q, but must be ubuntu, rhel or empty", o.OS)
	case o.Edition != checks.EditionUnknown && o.Edition != checks.EditionAdvanced && o.Edition != checks.EditionCommunity:
		return fmt.Errorf("edition is %q, but must be advanced, community or empty", o.Edition)
	}

	for _, component := range o.Components {
		if _, known := component.Info(); !known && component != platform.ComponentAny {
			return fmt.Errorf("the component %q does not exist", component)
		}
	}
	return nil
}

// requiredOutboundServices returns the outside services that a node needs, without duplicates.
func requiredOutboundServices(scope checks.Scope, vantage checks.Vantage) []Outbound {
	node := scope.Node(vantage.Node)
	edition := scope.Edition()

	var required []Outbound
	for _, service := range outboundSetting.Value(scope) {
		applies := (node.Has(service.Components...) || mayNeed(scope, vantage.Node, service)) &&
			(service.OS == "" || service.OS == vantage.OS.Family()) &&
			(service.Edition == checks.EditionUnknown || edition == checks.EditionUnknown || service.Edition == edition) &&
			(service.Until.IsZero() || vantage.Release.Before(service.Until))
		isSame := func(other Outbound) bool { return other.String() == service.String() }
		if applies && !slices.ContainsFunc(required, isSame) {
			required = append(required, service)
		}
	}
	return required
}

// mayNeed reports whether the node's roles are unknown, and it needs the service only with some of a single server's.
func mayNeed(scope checks.Scope, node string, service Outbound) bool {
	return soleserver.MayBe(scope, node) && !scope.Node(node).Has(service.Components...) &&
		soleserver.Node(node).Has(service.Components...)
}

// mayHaveHadUnknownRoles reports whether the service depends on roles that the node gets only from the setting scenario.
// The probes may have run without that setting, or in a release that did not try such a service.
func mayHaveHadUnknownRoles(scope checks.Scope, vantage checks.Vantage, service Outbound) bool {
	return !slices.Contains(service.Components, platform.ComponentAny) && vantage.Phase == checks.Preinstall &&
		scope.Topology.Inventory == nil && checks.Scenario(checks.ScenarioSetting.Value(scope)) == checks.SingleServer
}

// isReplacedByRelay reports whether the service is the built-in one on port 25, and the settings name a relay host.
func isReplacedByRelay(scope checks.Scope, service Outbound) bool {
	return service.isBuiltInSMTP() && mailsetup.Stated(scope).RelayHost != ""
}

func (o Outbound) isBuiltInSMTP() bool { return o.String() == checks.OutboundSMTPRef().Target() }

// isBuiltInService reports whether a host and port are in the built-in list.
func isBuiltInService(hostPort string) bool {
	return slices.ContainsFunc(defaultOutboundServices, func(service Outbound) bool { return service.String() == hostPort })
}

var (
	anyComponentList   = []platform.Component{platform.ComponentAny}
	postgresComponents = []platform.Component{platform.ComponentDatabase, platform.ComponentDBConnector, platform.ComponentChats}

	manualPreliminariesSources = []platform.Source{platform.SourceManualPreliminaries}
	repositorySources          = []platform.Source{platform.SourceManualPreliminaries, platform.SourceInstallPlaybook.WithDetail("set-repos")}
	manualRequirementsSources  = []platform.Source{platform.SourceManualRequirements.WithDetail("network")}
)

var defaultOutboundServices = []Outbound{
	{
		Host:       "repo.zextras.io",
		Port:       443,
		Components: anyComponentList,
		Why:        "Carbonio packages",
		Sources:    manualPreliminariesSources,
	},
	{
		Host:       "keyserver.ubuntu.com",
		Port:       443,
		Components: anyComponentList,
		OS:         "ubuntu",
		Why:        "repository key",
		Sources:    manualPreliminariesSources,
	},
	{
		Host:       "apt.postgresql.org",
		Port:       443,
		Components: postgresComponents,
		OS:         "ubuntu",
		Why:        "PostgreSQL packages",
		Sources:    repositorySources,
	},
	{
		Host:       "www.postgresql.org",
		Port:       443,
		Components: postgresComponents,
		OS:         "ubuntu",
		Why:        "PostgreSQL repository key",
		Sources:    repositorySources,
	},
	{
		Host:       "download.postgresql.org",
		Port:       443,
		Components: postgresComponents,
		OS:         "rhel",
		Why:        "PostgreSQL packages",
		Sources:    repositorySources,
	},
	{
		Host:       "dl.fedoraproject.org",
		Port:       443,
		Components: anyComponentList,
		OS:         "rhel",
		Why:        "EPEL",
		Sources:    manualRequirementsSources,
	},
	{
		Host:       "archive.apache.org",
		Port:       443,
		Components: []platform.Component{platform.ComponentKafka},
		Why:        "Kafka download, unless installed offline",
		Sources:    []platform.Source{platform.SourceHAPlaybook},
	},
	{
		Host:       "dlcdn.apache.org",
		Port:       443,
		Components: []platform.Component{platform.ComponentZooKeeper},
		Why:        "ZooKeeper download",
		Until:      platform.Release25_9,
		Sources:    []platform.Source{platform.SourceHAPlaybookZooKeeper},
	},
	{
		Host:       licenseServerHost,
		Port:       443,
		Components: []platform.Component{platform.ComponentMailstore},
		Edition:    checks.EditionAdvanced,
		Why:        "license activation and renewal",
		Sources:    []platform.Source{platform.SourceManualLicense},
	},
	{
		Host:       platform.PublicMailExchanger,
		Port:       smtpPort,
		Components: []platform.Component{platform.ComponentMTA},
		Why:        "mail to the Internet",
		Sources:    manualRequirementsSources,
	},
	{
		Host:       "notification.zextras.io",
		Port:       443,
		Components: []platform.Component{platform.ComponentChats},
		Why:        "mobile push notifications",
		Optional:   true,
		Sources:    manualRequirementsSources,
	},
}

// serverNounsByPurpose holds what messages call the built-in services, by [Outbound.Why].
var serverNounsByPurpose = map[string]string{
	"Carbonio packages":         "the Carbonio repository",
	"repository key":            "the key server",
	"PostgreSQL packages":       "the PostgreSQL repository",
	"PostgreSQL repository key": "the PostgreSQL key server",
	"EPEL":                      "the EPEL repository",
	"Kafka download, unless installed offline": "the Kafka download site",
	"ZooKeeper download":                       "the ZooKeeper download site",
	"license activation and renewal":           "the license server",
	"mail to the Internet":                     "the external mail server",
	"mobile push notifications":                "the push notification server",
}

// configuredIn joins a mirror's purpose to the file that lists the mirror.
const configuredIn = ", configured in "

// describe returns the service as the subject of a message, such as "the license server api.zextras.io:443".
func (o Outbound) describe() checks.Text {
	purpose, file, isMirror := strings.Cut(o.Why, configuredIn)
	noun, isBuiltIn := serverNounsByPurpose[purpose]

	switch {
	case !isBuiltIn:
		return checks.Textf("%s (%s)", o.String(), o.Why)
	case isMirror:
		return checks.Textf("%s %s (set in %s)", noun, o.String(), file)
	case strings.HasSuffix(purpose, "unless installed offline"):
		return checks.Textf("%s %s (not needed for offline installs)", noun, o.String())
	}
	return checks.Textf("%s %s", noun, o.String())
}

// markUnreachable returns the finding with a headline that names the service, if it is a built-in one.
func (o Outbound) markUnreachable(finding checks.Finding) checks.Finding {
	purpose, _, _ := strings.Cut(o.Why, configuredIn)

	switch noun, isBuiltIn := serverNounsByPurpose[purpose]; {
	case o.isBuiltInSMTP():
		return headline.Mark(finding, "cannot reach an outside mail server", "outgoing port 25 works again")
	case isBuiltIn:
		return headline.Mark(finding, "cannot reach "+noun, noun+" responds again")
	}
	return finding
}
