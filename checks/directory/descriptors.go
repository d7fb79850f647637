package directory

import (
	"context"

	"carbonio-check/checks"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/read/procfs"
)

// descriptorUsage shows how many file descriptors slapd has open, and how many it may have.
type descriptorUsage struct {
	Open  int `json:"open"`
	Limit int `json:"limit"`
}

// isExhausted reports whether slapd can accept no more connections. It may have closed a few a moment ago.
func (u descriptorUsage) isExhausted() bool {
	const margin = 4
	return u.Limit > 0 && u.Open >= u.Limit-margin
}

// readDescriptorUsage returns the usage of the local process that listens on the server's LDAP port.
// It returns the zero value if that is unknown, because the usage only helps to explain a failure.
func readDescriptorUsage(ctx context.Context, host checks.Host, server ldapServer) descriptorUsage {
	listeners, _ := host.Machine.Listeners(ctx)
	for _, listener := range listeners {
		servesAddress := listener.Address.IsUnspecified() || listener.Address == server.Address
		if listener.Process != "slapd" || listener.Port != ldapPort || !servesAddress {
			continue
		}

		if usage, err := procfs.ReadOpenFiles(host, listener.PID); err == nil {
			return descriptorUsage(usage)
		}
	}
	return descriptorUsage{}
}

// reportExhaustedDescriptors returns the failure for a server that does not respond for lack of file descriptors.
func (d directoryState) reportExhaustedDescriptors(server *serverState) checks.Finding {
	usage := server.Descriptors
	finding := reachableCheck.Fail(d, server.Name,
		"the LDAP server on %s is not responding because it has used %d of its %d file descriptors",
		server.Name, usage.Open, usage.Limit).
		Got("%d open file descriptors", usage.Open).
		Want("well below %d", usage.Limit).
		WithRemedy(findConnectionHolderRemedy(server.Name))
	return headline.Mark(finding, "LDAP is out of file handles", "LDAP responds again")
}

func findConnectionHolderRemedy(node string) checks.Remedy {
	return checks.Fixf("Restart the client that holds the most LDAP connections, or raise slapd's limit on open files.").
		InspectOn(node, `ss -Htn state established 'sport = :389' | awk '{sub(/:[0-9]+$/, "", $4); print $4}' | sort | uniq -c`)
}
