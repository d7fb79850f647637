package directory

// This file finds out who needs TLS from an LDAP server. By default nobody does: the installer turns StartTLS off, and
// the replication scripts follow that setting (sources: setup.pl and ldapenable-mmr.pl in carbonio-core-utils).

import (
	"crypto/x509"
	"net"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/x/xslices"
)

// A tlsPolicy is what the probing node's local configuration demands of connections to LDAP.
type tlsPolicy struct {
	// RequiredBy is the key in localconfig.xml that requires TLS. It is empty if none does.
	RequiredBy string `json:"required_by,omitempty"`
	// Hosts holds the names under which the node connects to LDAP, if it requires TLS.
	Hosts []string `json:"hosts,omitempty"`
}

// readTLSPolicy returns the node's policy, or nil if the local configuration cannot be read.
//
// zimbra_require_interprocess_security is not read, because it has no effect on LDAP without ldap_starttls_supported.
// That key alone makes Postfix and Carbonio's scripts use StartTLS (source: mtainit.sh in carbonio-core-utils).
func readTLSPolicy(host checks.Host) *tlsPolicy {
	values := map[string]string{}
	for _, key := range []string{"ldap_starttls_supported", "ldap_common_require_tls", "ldap_url", "ldap_master_url"} {
		value, err := carbonio.LocalConfig(host, key)
		if err != nil {
			return nil
		}
		values[key] = value
	}

	policy := &tlsPolicy{}
	switch {
	case values["ldap_starttls_supported"] == "1":
		policy.RequiredBy = "ldap_starttls_supported"
	case values["ldap_common_require_tls"] != "" && values["ldap_common_require_tls"] != "0":
		policy.RequiredBy = "ldap_common_require_tls"
	case hasLDAPSURL(values["ldap_url"]):
		policy.RequiredBy = "ldap_url"
	case hasLDAPSURL(values["ldap_master_url"]):
		policy.RequiredBy = "ldap_master_url"
	default:
		return policy
	}

	urls := strings.Fields(values["ldap_url"] + " " + values["ldap_master_url"])
	policy.Hosts = truncateValueList(xslices.SortedUnique(xslices.Map(urls, ldapURLHost)))
	return policy
}

func hasLDAPSURL(urls string) bool { return strings.Contains(strings.ToLower(urls), "ldaps://") }

func (a syncAgreement) usesTLS() bool { return a.TLS != "" && a.TLS != "no" || hasLDAPSURL(a.Provider) }

// A tlsClient is a user of an LDAP server that requires TLS.
type tlsClient struct {
	// description is the subject of a sentence, such as "the replication agreement of ldap2.example.com".
	description checks.Text
	// hosts holds the names under which the client may connect to the server.
	hosts []string
}

// tlsClientsOf returns the known clients that require TLS from the server.
func (d directoryState) tlsClientsOf(server *serverState) []tlsClient {
	var clients []tlsClient
	if policy := d.TLSPolicy; policy != nil && policy.RequiredBy != "" {
		// If no URL names the server, the node reaches it under another name, such as that of a load balancer.
		hosts := xslices.Filter(policy.Hosts, server.matchesHost)
		if len(hosts) == 0 {
			hosts = policy.Hosts
		}
		clients = append(clients, tlsClient{checks.Textf("%s in localconfig.xml", policy.RequiredBy), hosts})
	}

	for _, member := range d.Members {
		consumer := d.stateWithReadableConfig(member)
		if consumer.Config == nil {
			continue
		}

		for _, agreement := range consumer.Config.Agreements {
			if agreement.usesTLS() && server.isAtURL(agreement.Provider) {
				description := checks.Textf("the replication agreement of %s", consumer.Name)
				clients = append(clients, tlsClient{description, []string{ldapURLHost(agreement.Provider)}})
			}
		}
	}
	return clients
}

// acceptsNamesOf reports whether the certificate covers a name under which the client connects.
func (c tlsClient) acceptsNamesOf(certificate *peer.Certificate) bool {
	names := x509.Certificate{DNSNames: certificate.Names}
	for _, name := range certificate.Names {
		if address := net.ParseIP(name); address != nil {
			names.IPAddresses = append(names.IPAddresses, address)
		}
	}

	return slices.ContainsFunc(c.hosts, func(host string) bool {
		return names.VerifyHostname(host) == nil || certificate.HasOnlyCommonName(host)
	})
}
