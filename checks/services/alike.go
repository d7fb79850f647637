package services

import (
	"context"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

var configurationLook = &checks.Probe[platform.Component, configuration]{
	Kind:    "configuration",
	Root:    checks.RootForCarbonioCommands,
	Timeout: checks.CarbonioCommandTimeout,
	Targets: configurationTargets,
	Observe: observeConfiguration,
	Certain: checks.AlwaysConclusive[configuration],
}

// A role is a component whose nodes take over from each other.
type role struct {
	platform.Component
	nodes string // several of them: "MTAs"
	file  string // where its configuration begins
	read  func(context.Context, checks.Host) (statements, error)
	// compare shows why two nodes differ; each %s is one of them.
	compare string
	// renew puts the configuration right.
	renew string
}

const (
	postfixFile = "/opt/zextras/common/conf/main.cf"
	nginxFile   = "/opt/zextras/conf/nginx.conf"
	janusFile   = "/etc/janus/janus.jcfg"

	compareServers = "diff <(su - zextras -c 'carbonio prov -l gs %s') <(su - zextras -c 'carbonio prov -l gs %s')     # correct first what differs here without need\n"
)

var roles = []role{
	{
		platform.MTA, "MTAs", postfixFile, readPostfix, compareServers,
		"su - zextras -c '/opt/zextras/libexec/configrewrite mta'\n/opt/zextras/common/sbin/postfix reload",
	},
	{
		platform.Proxy, "proxies", nginxFile, readNginx, compareServers,
		"su - zextras -c '/opt/zextras/libexec/configrewrite proxy'\nsu - zextras -c '/opt/zextras/common/sbin/nginx -c " + nginxFile + " -s reload'",
	},
	{
		platform.Video, "video servers", janusFile, readJanus, "",
		"grep -vE '^[[:space:]]*#|_secret' " + janusFile + "     # correct what differs, then:\nsystemctl restart carbonio-videoserver     # this ends the calls on it",
	},
}

// configurationTargets are the roles of this node that another node has, too, as far as is known.
func configurationTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[platform.Component], error) {
	self := scope.Node(scope.Self().Node)
	var out []checks.Target[platform.Component]
	for _, r := range roles {
		lonely := scope.Topology.Inventory != nil && len(scope.Topology.With(r.Component)) < 2
		if self.Has(r.Component) && !lonely {
			out = append(out, checks.Target[platform.Component]{Name: r.file, Node: self.Name, Ask: r.Component})
		}
	}
	return out, nil
}
