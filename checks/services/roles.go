package services

import (
	"context"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

const (
	postfixConfigPath = "/opt/zextras/common/conf/main.cf"
	nginxConfigPath   = "/opt/zextras/conf/nginx.conf"
	janusConfigPath   = "/etc/janus/janus.jcfg"

	diffServersCommandFormat = "diff <(su - zextras -c 'carbonio prov -l gs %s') <(su - zextras -c 'carbonio prov -l gs %s')     # correct first what differs here without need\n"
)

// redundantComponent is a component whose nodes take over from each other, and so should be configured alike.
type redundantComponent struct {
	component platform.Component
	// pluralName is the word for the component's nodes in messages, such as "MTAs".
	pluralName string
	// configPath is the main configuration file, which may include others.
	configPath   string
	readSettings func(context.Context, checks.Host) (settingValueCounts, error)
	// diffFormat is the format string of a shell command that shows why two nodes differ, with a %s for each node.
	// It may be empty.
	diffFormat string
	// fixCommands regenerate or correct the configuration, and reload it.
	fixCommands string
}

var redundantComponents = []redundantComponent{
	{
		component:    platform.ComponentMTA,
		pluralName:   "MTAs",
		configPath:   postfixConfigPath,
		readSettings: readPostfixSettings,
		diffFormat:   diffServersCommandFormat,
		fixCommands:  "su - zextras -c '/opt/zextras/libexec/configrewrite mta'\n/opt/zextras/common/sbin/postfix reload",
	},
	{
		component:    platform.ComponentProxy,
		pluralName:   "proxies",
		configPath:   nginxConfigPath,
		readSettings: readNginxSettings,
		diffFormat:   diffServersCommandFormat,
		fixCommands: "su - zextras -c '/opt/zextras/libexec/configrewrite proxy'\nsu - zextras -c '/opt/zextras/common/sbin/nginx -c " +
			nginxConfigPath + " -s reload'",
	},
	{
		component:    platform.ComponentVideo,
		pluralName:   "video servers",
		configPath:   janusConfigPath,
		readSettings: readJanusSettings,
		fixCommands: "grep -vE '^[[:space:]]*#|_secret' " + janusConfigPath +
			"     # correct what differs, then:\nsystemctl restart carbonio-videoserver     # this ends the calls on it",
	},
}

// configurationTargets returns the components of the local node whose configuration is compared between nodes.
// It omits a component that no other node of the inventory has.
func configurationTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[platform.Component], error) {
	self := scope.Node(scope.Self().Node)

	var targets []checks.Target[platform.Component]
	for _, role := range redundantComponents {
		isOnlyNode := scope.Topology.Inventory != nil && len(scope.Topology.NodesWith(role.component)) < 2
		if self.Has(role.component) && !isOnlyNode {
			targets = append(targets, checks.Target[platform.Component]{
				Name: role.configPath,
				Node: self.Name,
				Ask:  role.component,
			})
		}
	}
	return targets, nil
}
