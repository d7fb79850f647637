package observe

// This file turns --user, --password-file and --ca-file into the login of a run with --servers.

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/platform/text"
	"carbonio-check/runner"
)

const (
	// maxCAFileBytes leaves room for a system's whole bundle of CAs.
	maxCAFileBytes = 4 << 20
	// unverifiedPostgresSetting is the key of the servers that get the PostgreSQL login without a verified certificate.
	unverifiedPostgresSetting = "logins.postgres_unverified"
)

var (
	errKafkaLogin     = errors.New("leave out --user, --password-file and --ca-file, because Kafka is checked without a login or TLS")
	errNoPasswordFile = errors.New("--user needs --password-file FILE, with the password on the first line of that file")
)

// LoginFlags are the flags that give the login for the servers of --servers.
type LoginFlags struct {
	User         string
	PasswordFile string
	// ReadPassword returns the password in PasswordFile. It must remember its result, because a pipe can be read only
	// once, and --notify may repeat the run.
	ReadPassword func() (string, error)
}

func (f LoginFlags) isGiven() bool { return f.User != "" || f.PasswordFile != "" }

// waitForPassword is like ReadPassword, but ends with ctx, because the writer of a pipe may never finish.
func (f LoginFlags) waitForPassword(ctx context.Context) (string, error) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		_, _ = f.ReadPassword()
	}()

	select {
	case <-done:
		return f.ReadPassword()
	case <-ctx.Done():
		if errors.Is(ctx.Err(), context.Canceled) {
			return "", app.ExitInterrupted
		}
		return "", fmt.Errorf("the deadline has passed while waiting for the end of %s", f.PasswordFile)
	}
}

// A typedLogin is what the flags add to a run with --servers. The zero value adds nothing.
type typedLogin struct {
	cluster remote.Cluster
	user    string
	// source is the file that the password came from.
	source   platform.SecretRef
	password string
	// privateCAs holds PEM certificates.
	privateCAs string
}

// readLogin reads the files of --password-file and --ca-file for a run with --servers.
func (o Options) readLogin(ctx context.Context, selection runner.Selection) (typedLogin, error) {
	servers, err := parseServers(o.Servers, selection)
	if err != nil {
		return typedLogin{}, fmt.Errorf("--servers: %w", err)
	}

	caFile := o.Bucket.CAFile
	if servers.Cluster == remote.Kafka && (o.Login.isGiven() || caFile != "") {
		return typedLogin{}, errKafkaLogin
	}
	if o.Login.User != "" && o.Login.PasswordFile == "" {
		return typedLogin{}, errNoPasswordFile
	}

	login := typedLogin{cluster: servers.Cluster, user: o.Login.User, source: platform.SecretRef{File: o.Login.PasswordFile}}
	if caFile != "" {
		if login.privateCAs, err = text.ReadFile(caFile, maxCAFileBytes); err != nil {
			return typedLogin{}, fmt.Errorf("--ca-file: %w", err)
		}
		login.privateCAs = text.DecodeToUTF8(login.privateCAs)
		if !x509.NewCertPool().AppendCertsFromPEM([]byte(login.privateCAs)) {
			return typedLogin{}, fmt.Errorf("--ca-file %s contains no PEM certificate", caFile)
		}
	}

	if o.Login.PasswordFile != "" {
		if login.password, err = o.Login.waitForPassword(ctx); err != nil {
			return typedLogin{}, fmt.Errorf("--password-file: %w", err)
		}
	}
	return login, nil
}

// addPasswordTo returns a reader that knows the password, and passes any other secret on to read.
func (l typedLogin) addPasswordTo(read config.SecretReader) config.SecretReader {
	if l.password == "" {
		return read
	}

	return func(ref platform.SecretRef) (string, error) {
		if ref == l.source {
			return l.password, nil
		}
		return read(ref)
	}
}

// applyTo replaces the configured login. Without --user, it keeps the configured user, if there is one.
func (l typedLogin) applyTo(scope *checks.Scope) {
	if l.privateCAs != "" {
		remote.PrivateCAs.Set(&scope.Inputs, l.privateCAs)
	}
	if l.password == "" {
		return
	}

	key := l.cluster.LoginSetting()
	configured, _ := scope.Settings[key].(platform.Login)
	user := cmp.Or(l.user, configured.User, l.cluster.DefaultUser)
	scope.Settings[key] = platform.Login{User: user, Password: l.source}

	if l.cluster == remote.Patroni {
		typed := xslices.Filter(scope.Topology.Nodes, remote.IsTyped)
		scope.Settings[unverifiedPostgresSetting] = xslices.Map(platform.NodeNames(typed), remote.HostOf)
		scope.Notes = slices.Insert(scope.Notes, 0, "the servers in --servers may get the login without a verified certificate, "+
			"because --password-file counts as "+unverifiedPostgresSetting)
	}
}
