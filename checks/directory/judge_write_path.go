package directory

// A master that refuses changes still responds, so its clients do not move on to another one. This file finds out whether
// writes therefore fail now, although another master would accept them.

import (
	"slices"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/read/haproxy"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// A writeRefusal describes the masters that refuse changes although clients may be using them.
type writeRefusal struct {
	masters []string
	// clients are the nodes whose HAProxy is known to forward to those masters.
	clients []string
}

// findPreferredBackends returns, by node, the first LDAP server that the node's HAProxy has in service. Carbonio's
// playbook makes the later ones backups.
func findPreferredBackends(observations checks.Observations) map[string]haproxy.Server {
	preferred := map[string]haproxy.Server{}
	for result := range forwarding.Probe.Results(observations) {
		data, _ := result.Data()
		if i := slices.IndexFunc(data.Servers, isInService); i >= 0 {
			preferred[result.Target.Node] = data.Servers[i]
		}
	}
	return preferred
}

// masterBehind returns the master that one of HAProxy's servers stands for, or nil if that is unknown. The statistics hide
// the addresses by default, but the playbook numbers the masters in the order of the inventory.
func (d directoryState) masterBehind(backend haproxy.Server) *serverState {
	if backend.Address != "" {
		return d.serverAtURL("ldap://" + backend.Address)
	}

	for i, master := range d.masters() {
		if d.scope.Topology.Inventory != nil && backend.Name == "ldap-"+strconv.Itoa(i+1) {
			return master
		}
	}
	return nil
}

// findWriteRefusal returns the zero value if no master accepts changes, or if only a standby refuses them.
func (d directoryState) findWriteRefusal(writers cluster.PollResult[*serverState]) writeRefusal {
	refusing := xslices.Filter(d.masters(), d.refusesWrites)
	if len(refusing) == 0 || len(writers.Yes) == 0 || remote.IsRun(d.scope) {
		return writeRefusal{}
	}

	// Without HAProxy, clients use the first master that responds. They are assumed to list the masters as the topology does.
	first := cluster.Poll(d.masters(), (*serverState).isResponding).Yes[0]
	mayBeUsed := len(d.preferredBackends) == 0 && first == refusing[0]

	var used, clients []string
	for client, backend := range d.preferredBackends {
		master := d.masterBehind(backend)
		mayBeUsed = mayBeUsed || master == nil
		if slices.Contains(refusing, master) {
			used = append(used, master.Name)
			clients = append(clients, client)
		}
	}

	if len(clients) == 0 && mayBeUsed {
		used = cluster.NodeNames(refusing)
	}
	return writeRefusal{masters: xslices.SortedUnique(used), clients: xslices.SortedUnique(clients)}
}

func (d directoryState) reportWriteRefusal(refusal writeRefusal) checks.Finding {
	finding := failureToleranceCheck.Fail(d, directoryTarget,
		"LDAP writes are failing for any client that uses %s", english.List(refusal.masters))
	if len(refusal.clients) > 0 {
		finding = failureToleranceCheck.Fail(d, directoryTarget,
			"LDAP writes are failing, because HAProxy on %s sends them to %s", english.List(refusal.clients), english.List(refusal.masters))
	}
	return headline.Mark(finding, "an LDAP master rejects changes", "LDAP accepts changes again")
}
