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
	"sync"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/internal/probe/ldapclient"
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

// A sharedReading is started by the first probe that needs it. It has its own deadline, so that a probe with little time
// cannot end it for the others.
type sharedReading struct {
	start func(checks.Host)
	// done is closed once snapshot and err are set.
	done     chan struct{}
	snapshot *Snapshot
	err      error
}

// Share returns a context under which all calls of [Read] share one reading. The caller must call stop after its probes.
func Share(ctx context.Context) (_ context.Context, stop context.CancelFunc) {
	lifetime, stop := context.WithCancel(ctx)
	reading := &sharedReading{done: make(chan struct{})}

	var started sync.Once
	reading.start = func(host checks.Host) { started.Do(func() { go reading.run(lifetime, host) }) }

	return context.WithValue(ctx, readingKey{}, reading), stop
}

func (r *sharedReading) run(ctx context.Context, host checks.Host) {
	defer close(r.done)
	defer func() {
		// The runner recovers only from a panic in a probe's own goroutine.
		if value := recover(); value != nil {
			r.err = errors.New(checks.DefectMessage("panic: %v", value))
		}
	}()

	ctx, cancel := context.WithTimeout(ctx, checks.CarbonioCommandTimeout)
	defer cancel()
	r.snapshot, r.err = read(ctx, host)
}

// Read returns the settings of the installation. A probe that needs them must have [checks.CarbonioCommandTimeout], in
// case prov runs. On a node without Carbonio, the error matches fs.ErrNotExist.
func Read(ctx context.Context, host checks.Host) (*Snapshot, error) {
	reading, isShared := ctx.Value(readingKey{}).(*sharedReading)
	if !isShared {
		return read(ctx, host)
	}

	reading.start(host)
	select {
	case <-reading.done:
		return reading.snapshot, reading.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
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
