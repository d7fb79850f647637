package discovery

import (
	"context"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/packages"
	"carbonio-check/platform"
)

// patroniConfigPaths holds the path of Patroni's configuration on Ubuntu and on RHEL.
var patroniConfigPaths = []string{"/etc/patroni/config.yml", "/etc/patroni/patroni.yml"}

// An unpackagedService is a service that the HA playbook installs without a Carbonio package.
type unpackagedService struct {
	component   platform.Component
	configPaths []string
	// playbookMark is a text that only the playbook's configuration contains.
	playbookMark string
	port         int
}

var unpackagedServices = []unpackagedService{
	{platform.ComponentKafka, []string{kafkaConfigPath}, "/var/lib/queue/kafka", 9092},
	{platform.ComponentZooKeeper, []string{zooKeeperConfigPath}, "/var/lib/queue/zookeeper", 2181},
	{platform.ComponentDatabase, patroniConfigPaths, "carbonio-psql-cluster", 8008},
}

// UnpackagedComponents returns the components of this node that no Carbonio package reveals: Kafka, ZooKeeper and
// Patroni. A service counts if it is configured here, and either runs or has the configuration of Carbonio's playbook.
func UnpackagedComponents(ctx context.Context, host checks.Host) []platform.Component {
	var components []platform.Component
	for _, service := range unpackagedServices {
		if service.isInstalled(ctx, host) {
			components = append(components, service.component)
		}
	}

	// A zoo.cfg beside a broker with KRaft is left over from an earlier release.
	if usesZooKeeper, _ := carbonio.HasZooKeeper(host); !usesZooKeeper && slices.Contains(components, platform.ComponentKafka) {
		components = slices.DeleteFunc(components, func(c platform.Component) bool { return c == platform.ComponentZooKeeper })
	}
	return components
}

func (s unpackagedService) isInstalled(ctx context.Context, host checks.Host) bool {
	path, found := findFile(host, s.configPaths)
	if !found {
		return false
	}
	if config, _ := host.ReadFile(path); strings.Contains(config, s.playbookMark) {
		return true
	}

	listeners, _ := host.Machine.Listeners(ctx) // A mounted image has none.
	return slices.ContainsFunc(listeners, func(listener checks.Listener) bool {
		return listener.Protocol == "tcp" && listener.Port == s.port
	})
}

func hasPatroniConfig(host checks.Host) bool {
	_, found := findFile(host, patroniConfigPaths)
	return found
}

// findFile returns the first of the paths that exists.
func findFile(host checks.Host, paths []string) (string, bool) {
	for _, path := range paths {
		if exists, _ := host.Exists(path); exists {
			return path, true
		}
	}
	return "", false
}

// Edition returns the edition that this node's files and packages show, given its components. It starts no JVM.
// A node such as an MTA has the same packages in both editions, so its edition is unknown.
func Edition(ctx context.Context, host checks.Host, components []platform.Component) checks.Edition {
	edition := carbonio.InstalledEdition(host)
	if edition == checks.EditionAdvanced {
		return edition
	}

	names, _ := packages.InstalledNames(ctx, host) // Without the packages, only the command shows the edition.
	hasPackageEndingIn := func(suffix string) bool {
		return slices.ContainsFunc(names, func(name string) bool {
			return packages.IsCarbonioName(name) && strings.HasSuffix(name, suffix)
		})
	}

	switch {
	case hasPackageEndingIn("-advanced"):
		return checks.EditionAdvanced
	case hasPackageEndingIn("-ce"):
		return checks.EditionCommunity
	case slices.Contains(components, platform.ComponentMailstore):
		return edition
	}
	return checks.EditionUnknown
}
