package impact

import (
	"slices"
	"strings"

	"carbonio-check/internal/model/ldapurl"
	"carbonio-check/internal/x/xslices"
)

// A route lists the only members of a role that some callers can use, because they are configured so, or because their
// connections to the others fail.
type route struct {
	servers []*member
	// callers holds each member that takes the route, in each lane that it needs the route for.
	callers []place
	// cuts are the failed connections that have taken servers off the route.
	cuts []Fault
	// severity is what becomes of the callers without any server.
	severity severity
}

// addRoutes adds a route for the callers that cannot use every member of a role in which any one suffices. Callers with
// the same servers share it.
func (m *Model) addRoutes() {
	for _, job := range jobs {
		if job.role.hasOwnUsers || len(job.callers) == 0 {
			continue
		}

		shared := map[string]int{}
		for _, node := range m.scope.Topology.Nodes {
			found := m.routeOf(node.Name, job)
			if len(found.callers) == 0 {
				continue
			}

			key := strings.Join(xslices.Map(found.servers, func(server *member) string { return server.node }), " ")
			if i, exists := shared[key]; exists && len(found.cuts) == 0 {
				m.routes[i].callers = append(m.routes[i].callers, found.callers...)
				continue
			}
			if len(found.cuts) == 0 {
				shared[key] = len(m.routes)
			}
			m.routes = append(m.routes, found)
		}
	}
}

// routeOf returns the route from a node to the servers of a job. It has no callers if the node can use all servers.
func (m *Model) routeOf(node string, job job) route {
	found := route{callers: m.placesOf(node, job.callers), severity: failing}
	if len(found.callers) == 0 {
		return route{}
	}

	var configured []string
	if job.role == ldap {
		configured = ldapurl.Nodes(m.scope.Topology, node, m.scope.Vantage(node).LDAPURL)
		found.severity = lacksLDAP
	}

	servers := m.lane(job.breaks[0], job.role).members
	for _, server := range servers {
		i := slices.IndexFunc(server.cuts, func(c cut) bool { return slices.Contains(found.callers, c.caller) })
		switch {
		case configured != nil && !slices.Contains(configured, server.node):
		case i >= 0:
			found.cuts = append(found.cuts, server.cuts[i].fault)
		default:
			found.servers = append(found.servers, server)
		}
	}

	if len(found.servers) == len(servers) {
		return route{}
	}
	return found
}
