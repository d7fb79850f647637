// Package provisioning reads Carbonio's settings from LDAP, as "carbonio prov -l" would print them, but without its
// two JVMs. [Read] does so once for all probes of a run.
//
// It logs in to the first of the node's LDAP servers that proves its identity (connect.go, ldap.go). If servers respond,
// but none proves it, one call of prov reads the same values (prov.go). If none responds, prov would fail too, and is not
// tried. Tests use fixtures/provisioningtest.
package provisioning

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/internal/probe/ldapclient"
	"carbonio-check/internal/probe/shared"
)

const (
	// RootReason is why a probe that calls [Read] needs root.
	RootReason = "the LDAP login is read from Carbonio's local configuration"

	// MaxDomains is the number of domains beyond which LDAP is not read.
	MaxDomains = 100_000
	// MaxDomainsSearchedForUsers limits the searches that set [Domain.HasUsers].
	MaxDomainsSearchedForUsers = 1000

	// systemAccountFilter includes every condition of the filters in Postfix's tables (mtainit.sh in carbonio-core-utils).
	systemAccountFilter = "(&(zimbraIsSystemAccount=TRUE)(zimbraAccountStatus=active)(zimbraMailStatus=enabled)" +
		"(zimbraMailDeliveryAddress=*)(zimbraMailTransport=*))"
)

type readingKey struct{}

// Read returns the settings of the installation. A probe that needs them must have [checks.CarbonioCommandTimeout], in
// case prov runs. On a node without Carbonio, the error matches fs.ErrNotExist.
func Read(ctx context.Context, host checks.Host) (*Snapshot, error) {
	return shared.Read(ctx, readingKey{}, func(ctx context.Context) (*Snapshot, error) { return read(ctx, host) })
}

func read(ctx context.Context, host checks.Host) (*Snapshot, error) {
	serverName, err := carbonio.LocalConfig(host, "zimbra_server_hostname")
	if err != nil {
		return nil, err
	}
	if serverName == "" {
		return nil, fmt.Errorf("localconfig.xml has no zimbra_server_hostname, so Carbonio is not set up (%w)", fs.ErrNotExist)
	}

	snapshot, err := readFromLDAP(ctx, host, serverName)
	if ldapclient.IsUnauthenticated(err) || errors.Is(err, errNoServer) {
		snapshot, err = readFromProv(ctx, host, serverName)
	}
	if err != nil {
		return nil, fmt.Errorf("LDAP cannot be read: %w", err)
	}

	snapshot.sort()
	return snapshot, nil
}
