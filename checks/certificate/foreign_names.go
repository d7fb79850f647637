package certificate

import (
	"cmp"
	"context"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/internal/words/english"
	"carbonio-check/platform"
)

// This file judges the proxy's certificate on a platform whose public name is still that of a node, as carbonio-bootstrap leaves it.

// listNamesInLDAP returns the names that LDAP has for users: the domains, their virtual hosts and the public names.
func listNamesInLDAP(ctx context.Context, host checks.Host) ([]string, error) {
	settings, err := provisioning.Read(ctx, host)
	if err != nil {
		return nil, err
	}

	var names []string
	for _, domain := range settings.Domains {
		names = append(names, domain.Name, domain.Value(provisioning.PublicServiceHostname))
		names = append(names, domain.Values(provisioning.VirtualHostname)...)
	}
	return names, nil
}

// fitsNoName reports whether the proxy's only certificate is valid for none of the names that the platform is known to have.
// Without a discovery from LDAP, the public name may just be unknown.
func (n nodeCertificates) fitsNoName(port portResult, leaf leafCertificate) bool {
	discovery := n.scope.Topology.Discovery
	if data, _ := port.Data(); discovery == nil || n.scope.Topology.IsPartlyDiscovered() || data.MayFitOtherName || n.hasDomainCertificates() {
		return false
	}

	names := slices.Concat(platform.NodeNames(n.scope.Topology.Nodes), discovery.MailDomains)
	return !slices.ContainsFunc(names, func(name string) bool { return leaf.covers(name) || leaf.isHomeMade() && leaf.Common == name })
}

func (n nodeCertificates) warnOfForeignNames(port portResult, leaf leafCertificate) checks.Finding {
	const maxNames = 3
	names := cmp.Or(english.ListUpTo(leaf.Names, maxNames), leaf.Subject)

	return hostnamesCheck.Warn(port, port.Target.Name, "%s is valid only for %s, and for none of the platform's names",
		describeCertificate(port.Target.Name), names).
		Want("a certificate for the name that users type").
		WithRemedy(checks.Fixf("If users type a name that the certificate has, set zimbraPublicServiceHostname to it. Otherwise deploy a "+
			"certificate for their name, such as %s.", port.Vantage).
			InspectHere("%s", fix.AsZextras("carbonio prov gcf zimbraPublicServiceHostname")).
			Then(n.deployRemedy()))
}
