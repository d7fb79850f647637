// Package video checks the video servers: whether Janus runs, and whether the addresses
// and ports that it tells the users of a call are those at which they reach it.
package video

import (
	"carbonio-check/checks"
	"carbonio-check/platform"
)

// Module is the subject.
var Module = &checks.Module{Name: "video", Checks: catalogue, Judge: judge}

var catalogue = []*checks.Check{nat, ports, streams}

var (
	files = &checks.Probe[checks.NoParams, configuration]{
		Kind:    "configuration",
		Targets: ownNode,
		Observe: observeConfiguration,
	}
	servers = &checks.Probe[checks.NoParams, server]{Kind: "server", Targets: ownNode, Observe: observeServer}
)

const (
	file    = "/etc/janus/janus.jcfg"
	restart = "systemctl restart carbonio-videoserver   # this ends the calls on it"
)

var (
	node   = []platform.Component{platform.Video}
	phases = []checks.Phase{checks.Health}
)

var nat = &checks.Check{
	ID:    "video.nat",
	Title: "The video server announces its public address",
	Why: "The installation asks a service on the Internet for the address. Without Internet it stays empty, and " +
		"where outgoing connections leave by another address it is the wrong one. Calls then connect, without " +
		"sound or picture.",
	Manual: "grep nat_1_1_mapping " + file + "\ncurl -s http://127.0.0.1:8088/janus/info | grep public-ip",
	Remedy: checks.Advise("in " + file + ", the address at which users reach this node: nat_1_1_mapping = \"…\"").Then(checks.RunHere(restart)),
	Sources: []platform.Source{
		platform.VideoSource.On("PKGBUILD"), platform.VideoNote, platform.InstallerDevel.On("public_ip_address"), platform.Janus.On("nat_1_1_mapping"),
	},
	Phases:     phases,
	Components: node,
	Probes:     []checks.AnyProbe{files, servers},
}

var ports = &checks.Check{
	ID:         "video.ports",
	Title:      "The video server responds to Carbonio",
	Why:        "Chats asks Janus on its own node for each call. The mesh only sees that something listens there.",
	Manual:     "curl -s http://127.0.0.1:8088/janus/info",
	Remedy:     checks.RunHere("systemctl status carbonio-videoserver; journalctl -u carbonio-videoserver -n 50").Repeatable(),
	Sources:    []platform.Source{platform.VideoSource.On("janus.transport.http.jcfg")},
	Phases:     phases,
	Components: node,
	Probes:     []checks.AnyProbe{servers},
}

var streams = &checks.Check{
	ID:    "video.range",
	Title: "Each video server has UDP ports of its own, and all of them are forwarded",
	Why: "Sound and picture use ports from a range. Two servers behind one public address need a half each: a " +
		"load balancer cannot know which of them a port belongs to, and every second call stays silent.",
	Manual:     "grep rtp_port_range " + file + "   # on each video server",
	Remedy:     checks.Advise("in " + file + ": rtp_port_range = \"20000-40000\"").Then(checks.RunHere(restart)),
	Sources:    []platform.Source{platform.FullRedundant.On("UDP video streaming"), platform.Requirements.On("network")},
	Phases:     phases,
	Components: node,
	Probes:     []checks.AnyProbe{files},
}

func ownNode(scope checks.Scope, _ checks.Host) ([]checks.Target[checks.NoParams], error) {
	self := scope.Self().Node
	return []checks.Target[checks.NoParams]{{Name: self, Node: self}}, nil
}
