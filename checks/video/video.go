// Package video checks the video servers, which run the Janus WebRTC server.
//
// On each video server, one probe reads the public address and the UDP port range from janus.jcfg, and another
// queries the running Janus (observe.go). The judge compares the configured address with the inventory and with the
// running server, and the port range with those of the other servers behind the same public address (judge.go).
package video

import (
	"carbonio-check/checks"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/janus"
	"carbonio-check/platform"
)

// Module holds the video server checks and their judge.
var Module = &checks.Module{
	Name:   "video",
	Topic:  "the video server",
	Checks: catalogue,
	Judge:  judge,
}

var catalogue = []*checks.Check{publicAddressCheck, janusRespondsCheck, udpPortRangeCheck}

var (
	configProbe = checks.NewLocalProbe("configuration", observeJanusConfig)
	janusProbe  = checks.NewLocalProbe("server", observeJanus)
)

const (
	janusConfigPath = janus.ConfigPath
	// restartJanusAdvice ends a remedy in which a person edits the configuration.
	restartJanusAdvice = "Then restart carbonio-videoserver. This ends all active calls."
)

var (
	videoComponents = []platform.Component{platform.ComponentVideo}
	healthPhaseList = []checks.Phase{checks.Health}
)

var publicAddressCheck = &checks.Check{
	ID:       "video.nat",
	Title:    "The video server announces its public address",
	Headline: checks.Headline{Problem: "calls have no correct public address", Repair: "video calls reach the node again"},
	Why: "Without the right public address, calls have no audio or video. During installation, " +
		"the address is obtained from a service on the Internet. Without Internet access, the setting stays empty. The setting is wrong " +
		"if outgoing connections use a different address from incoming ones.",
	Manual: "grep nat_1_1_mapping " + janusConfigPath + "\ncurl -s http://127.0.0.1:8088/janus/info | grep public-ip",
	Remedy: checks.Fixf("Set nat_1_1_mapping in %s to the address at which users reach this node. "+restartJanusAdvice,
		janusConfigPath),
	Sources: []platform.Source{
		platform.SourceVideoServerRepo.WithDetail("PKGBUILD"),
		platform.SourceManualVideoAddress,
		platform.SourceInstallPlaybookDevel.WithDetail("public_ip_address"),
		platform.SourceJanusDocs.WithDetail("nat_1_1_mapping"),
	},
	Phases:     healthPhaseList,
	Components: videoComponents,
	Probes:     []checks.AnyProbe{configProbe, janusProbe},
}

var janusRespondsCheck = &checks.Check{
	ID:       "video.ports",
	Title:    "The video server responds to requests",
	Headline: checks.Headline{Problem: "the video server is not answering", Repair: "the video server responds again"},
	Why:      "Video calls cannot start if Janus, the video server, does not respond. Consul only checks that its port is open.",
	Manual:   "curl -s http://127.0.0.1:8088/janus/info",
	Remedy: checks.Fixf("Find out why the video server is not responding.").
		InspectHere("systemctl status %s\njournalctl -u %[1]s -n 50", programs.VideoServer.Unit),
	Sources:    []platform.Source{platform.SourceVideoServerRepo.WithDetail("janus.transport.http.jcfg")},
	Phases:     healthPhaseList,
	Components: videoComponents,
	Probes:     []checks.AnyProbe{janusProbe},
}

var udpPortRangeCheck = &checks.Check{
	ID:       "video.range",
	Title:    "Each video server uses a separate UDP port range within the forwarded ports",
	Headline: checks.Headline{Problem: "video uses unforwarded UDP ports", Repair: "video now uses forwarded ports"},
	Why: "Calls have no audio or video if their UDP ports are not forwarded to the right server. Two servers " +
		"behind one public address each need half of the range, because a load balancer cannot tell which server " +
		"a shared port belongs to.",
	Manual: "grep rtp_port_range " + janusConfigPath + "   # on each video server",
	Remedy: checks.Fixf("Set rtp_port_range in %s to the forwarded range (20000-40000), or to the part of that range that is forwarded to this server. "+restartJanusAdvice,
		janusConfigPath),
	Sources: []platform.Source{
		platform.SourceManualScenarioFullRedundant.WithDetail("UDP video streaming"),
		platform.SourceManualRequirements.WithDetail("network"),
	},
	Phases:     healthPhaseList,
	Components: videoComponents,
	Probes:     []checks.AnyProbe{configProbe},
}
