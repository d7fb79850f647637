// Package accountsetup implements the command test-account, which prints a script that sets up the test accounts.
//
// The command takes every decision: the domain and the names (accounts.go), and whether the setting can be appended to
// the configuration (setting.go). The script stays short enough to be read, and tests only what may have changed since.
package accountsetup

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"text/template"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/runner"
)

//go:embed script.sh.tmpl
var scriptTemplate string

// A script holds the values of the template, which quotes nothing. Each name has passed [isSafeName].
type script struct {
	Node          string
	Notes         []string
	IsAdvanced    bool
	HasOtherNodes bool
	Accounts      []account
	// PasswordDir does not depend on -c, so that each later run finds the passwords.
	PasswordDir string
	Config      configEdit
}

// PrintScript writes the script to standard output. The setting goes into the last of configPaths, or into systemFile if
// there are none.
func PrintScript(ctx context.Context, env app.Env, configPaths []string, systemFile string) error {
	host, err := env.NewHost("/", runner.DefaultTimeout)
	if err != nil {
		return err
	}
	snapshot, err := readPlatform(ctx, host)
	if err != nil {
		return err
	}
	domain, notes, err := chooseDomain(snapshot)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(snapshot.SystemAccounts, func(system provisioning.Account) bool { return system.MailHost == "" }) {
		notes = append(notes, "Any other mailstore gets no account, because LDAP could not be read directly; run carbonio-check directory.")
	}

	values := script{
		Node:          snapshot.Server.Name,
		Notes:         notes,
		IsAdvanced:    carbonio.InstalledEdition(host) == checks.EditionAdvanced,
		HasOtherNodes: len(snapshot.Peers) > 0,
		PasswordDir:   filepath.Dir(systemFile),
	}
	if values.Accounts, err = listAccounts(snapshot, domain.Name, values.PasswordDir); err != nil {
		return err
	}
	values.Config, err = planConfigEdit(env.Suite, configPaths, systemFile, values.Accounts)
	if err != nil {
		return err
	}

	env.Warn(notes...)
	return template.Must(template.New("script").Parse(scriptTemplate)).Execute(env.Stdout, values)
}

// readPlatform returns Carbonio's settings. It requires a mailstore, because only that shows the edition.
func readPlatform(ctx context.Context, host checks.Host) (*provisioning.Snapshot, error) {
	if host.Machine.UID() != 0 {
		return nil, errors.New("run this command as root, because " + provisioning.RootReason)
	}

	ctx, cancel := context.WithTimeout(ctx, checks.CarbonioCommandTimeout)
	defer cancel()

	snapshot, err := provisioning.Read(ctx, host)
	switch {
	case errors.Is(err, fs.ErrNotExist) && carbonio.InstalledEdition(host) == checks.EditionUnknown:
		return nil, errors.New("run this command on a mailstore; Carbonio is not installed on this machine")
	case err != nil:
		return nil, err
	case !isMailstore(snapshot.Server):
		return nil, fmt.Errorf("run this command on a mailstore; %s is not one", snapshot.Server.Name)
	}
	return snapshot, nil
}
