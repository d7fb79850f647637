// Package loadbalancer checks the platform as its users reach it: by its public names, through the load balancer that
// Carbonio requires but does not include.
//
// The probes run on the mailstores. They connect to each service (services.go) through its public name, and compare
// the result with direct connections to the backends, which are the proxies and MTAs behind the load balancer. That
// comparison shows whether the load balancer or a backend is at fault. Nothing is read on the load balancer itself.
//
// Each probe has its own judge: ports_*.go cover forwarding and the PROXY protocol, backends_*.go cover which backends
// get connections, and websocket.go and idle.go cover their checks. Start reading at judge in judge.go.
package loadbalancer

import (
	"time"

	"carbonio-check/checks"
)

// Module bundles the probes, the judge and the checks whose IDs start with "loadbalancer.".
var Module = &checks.Module{
	Name:        "loadbalancer",
	Topic:       "the load balancer",
	Checks:      allChecks,
	Settings:    []checks.AnySetting{publicNamesSetting, idleTestSetting},
	Judge:       judge,
	RemedyScope: checks.RemedyOutsideNode,
}

// serviceProbeTimeout is the deadline of the probes that make several connections, one after the other.
const serviceProbeTimeout = 12 * time.Second

var (
	portProbe = &checks.Probe[serviceParams, serviceData]{
		Kind:    "port",
		Timeout: serviceProbeTimeout,
		Targets: portTargets,
		Observe: observePort,
	}
	backendsProbe = &checks.Probe[serviceParams, backendsData]{
		Kind:    "members",
		Timeout: serviceProbeTimeout,
		Targets: backendsTargets,
		Observe: observeBackends,
	}
	webSocketProbe = &checks.Probe[serviceParams, serviceData]{
		Kind:    "websocket",
		Timeout: serviceProbeTimeout,
		Targets: webSocketTargets,
		Observe: chatsWebSocketService.observe,
	}
	idleTimeoutProbe = &checks.Probe[serviceParams, idleTimeoutData]{
		Kind:    "idle",
		Timeout: idleTestDuration + 20*time.Second,
		Targets: idleTimeoutTargets,
		Observe: observeIdleTimeout,
	}
)

type (
	serviceTarget     = checks.Target[serviceParams]
	serviceResult     = checks.ProbeResult[serviceParams, serviceData]
	backendsResult    = checks.ProbeResult[serviceParams, backendsData]
	idleTimeoutResult = checks.ProbeResult[serviceParams, idleTimeoutData]
)
