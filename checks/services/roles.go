package services

import (
	"context"

	"carbonio-check/checks"
	"carbonio-check/internal/read/janus"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/platform"
)

const (
	postfixConfigPath = "/opt/zextras/common/conf/main.cf"
	nginxConfigPath   = "/opt/zextras/conf/nginx.conf"
	janusConfigPath   = janus.ConfigPath
)

// redundantComponent is a component whose nodes take over from each other, and so should be configured alike.
type redundantComponent struct {
	component platform.Component
	// pluralName is the word for the component's nodes in messages, such as "MTAs".
	pluralName string
	// configPath is the main configuration file, which may include others.
	configPath   string
	readSettings func(context.Context, checks.Host) (settingValueCounts, error)
	// findSources returns the settings from which configd writes the named ones. It is nil if the configuration is edited
	// by hand.
	findSources func(names ...string) []apply.Setting
}

var redundantComponents = []redundantComponent{
	{
		component:    platform.ComponentMTA,
		pluralName:   "MTAs",
		configPath:   postfixConfigPath,
		readSettings: readPostfixSettings,
		findSources:  apply.PostfixParameters,
	},
	{
		component:    platform.ComponentProxy,
		pluralName:   "proxies",
		configPath:   nginxConfigPath,
		readSettings: readNginxSettings,
		findSources:  func(...string) []apply.Setting { return []apply.Setting{apply.NginxFiles} },
	},
	{
		component:    platform.ComponentVideo,
		pluralName:   "video servers",
		configPath:   janusConfigPath,
		readSettings: readJanusSettings,
	},
}

// configurationTargets returns the components of the local node whose configuration is compared between nodes.
// It omits a component that no other node of the platform has.
func configurationTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[platform.Component], error) {
	self := scope.Node(scope.Self().Node)

	var targets []checks.Target[platform.Component]
	for _, role := range redundantComponents {
		isOnlyNode := scope.Topology.KnowsAllNodesWith(role.component) && len(scope.Topology.NodesWith(role.component)) < 2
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
