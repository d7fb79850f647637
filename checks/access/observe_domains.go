package access

import (
	"cmp"
	"context"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/probe/provisioning"
)

// maxDomainsPerStatus limits the inactive domains that are stored. A provider may have thousands of closed ones.
const maxDomainsPerStatus = 20

// domainsData describes the domains with users. A domain counts as one unless LDAP has shown that it has none.
type domainsData struct {
	// Active is the name of an active domain, or empty if there is none.
	Active string `json:",omitempty"`
	// Inactive starts with the default domain, if that is not active.
	Inactive []inactiveDomain `json:",omitempty"`
}

type inactiveDomain struct {
	Name   string
	Status provisioning.Status
}

func observeDomains(ctx context.Context, host checks.Host, _ localTarget) (domainsData, error) {
	snapshot, err := provisioning.Read(ctx, host)
	if err != nil {
		return domainsData{}, err
	}

	var data domainsData
	counts := map[provisioning.Status]int{}
	for _, domain := range snapshot.Domains {
		switch status := domain.Status(); {
		case domain.IsAlias(), domain.HasUsers == cluster.No:
		case status == provisioning.Active:
			data.Active = cmp.Or(data.Active, domain.Name)
		case counts[status] < maxDomainsPerStatus:
			counts[status]++
			data.Inactive = append(data.Inactive, inactiveDomain{Name: domain.Name, Status: status})
		}
	}
	return data, nil
}
