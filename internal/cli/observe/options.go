// Package observe runs the probes on this machine.
//
// [BuildScope] determines which node this is, which platform it belongs to, and which release and settings apply.
// An [Observer] then runs the selected probes in that scope, and [Retry] runs those of failed checks again.
// Start reading at [NewObserver].
package observe

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/bucketflags"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/cli/fleetproto"
	"carbonio-check/internal/cli/tripstate"
	"carbonio-check/internal/judge/testaccount"
	"carbonio-check/internal/model/runkind"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

// Options are the flags of a command that probes this machine.
type Options struct {
	InventoryPaths []string
	// Servers holds the values of --servers, each a list with commas.
	Servers []string
	// Login replaces the configured login for the Servers.
	Login       LoginFlags
	ConfigPaths []string
	// NamesConfig is set if ConfigPaths comes from -c, and not from a default.
	NamesConfig bool
	// FlagSettings holds the settings that were given as flags, such as --trace. They override the configuration.
	FlagSettings checks.Settings
	// Bucket replaces the configured buckets, or chooses one of them. With Servers, its CAFile is for them.
	Bucket bucketflags.Flags

	// NodeName is this node's name in the inventory (--as). If it is empty, the hostname is used.
	NodeName string
	// Roles holds the words of --role, which name this node's components.
	Roles []string
	// Phase is the value of --phase. If it is empty, the phase depends on whether Carbonio is installed.
	Phase checks.Phase
	// UpgradeTo is the target release of --phase upgrade.
	UpgradeTo string
	// IsUpgradeAssumed is set if UpgradeTo is a default, and does not come from --to.
	IsUpgradeAssumed bool
	// Release is the Carbonio release to judge against. If it is empty, the installed release is used.
	Release string
	// Root is the directory at which the file system to check is mounted.
	Root string
	// NoDiscovery limits a run without an inventory to this node's packages and /etc/hosts.
	NoDiscovery bool

	// Kind is empty, except for the name "outages".
	Kind runkind.Kind
	// Skip lists the checks and modules to leave out.
	Skip []string
	// Timeout limits the duration of one probe.
	Timeout time.Duration
	// Deadline limits the duration of the whole run. Zero means no limit.
	Deadline time.Duration
	// Parallel is the number of probes that may run at the same time.
	Parallel int

	// RoundTrips keeps the limits of the test accounts; see [NewRoundTrips].
	RoundTrips *tripstate.State
	// IsScheduled is set by --changes.
	IsScheduled bool

	// FleetRequest is set on a node of a fleet run. It replaces InventoryPaths and ConfigPaths.
	FleetRequest *fleetproto.Request
	// ListenFile is set for fleet --listen. The node listens on its ports for as long as this file exists.
	ListenFile string

	// typedLogin is set by [NewObserver].
	typedLogin typedLogin
}

// Validate returns an error if an option is invalid or contradicts another.
func (o Options) Validate() error {
	validPhases := []checks.Phase{"", checks.Preinstall, checks.Health, checks.Upgrade}
	// A domain is appended before the name is validated, because --as also accepts a short hostname.
	isValidName := o.NodeName == "" || platform.IsValidFQDN(o.NodeName+".example")

	switch {
	case !slices.Contains(validPhases, o.Phase):
		return fmt.Errorf("--phase %q: expected %s, %s or %s", o.Phase, checks.Preinstall, checks.Health, checks.Upgrade)
	case o.Phase == checks.Upgrade && o.UpgradeTo == "":
		return fmt.Errorf("--phase %s requires a target release, for example --to %s", checks.Upgrade, platform.Newest)
	case o.Phase != checks.Upgrade && o.UpgradeTo != "":
		return fmt.Errorf("--to %s requires --phase %s", o.UpgradeTo, checks.Upgrade)
	case o.Kind == runkind.Outages && o.hasMailFlow():
		return errors.New("--mail-flow cannot be used with outages, which sends no mail")
	case !isValidName:
		return fmt.Errorf("--as %q: expected a node name", o.NodeName)
	}

	if _, err := platform.ParseRelease(o.UpgradeTo); err != nil && o.UpgradeTo != "" {
		return fmt.Errorf("--to: %w", err)
	}
	if _, err := parseRoles(o.Roles); err != nil {
		return err
	}
	if err := ValidateTimeLimits(o.Timeout, o.Deadline); err != nil {
		return err
	}
	if o.Parallel < 0 {
		return fmt.Errorf("--parallel %d: expected at least 1", o.Parallel)
	}
	return o.validateServers()
}

// ValidateTimeLimits returns an error if one of the values of --timeout and --deadline is negative.
func ValidateTimeLimits(limits ...time.Duration) error {
	if slices.ContainsFunc(limits, func(limit time.Duration) bool { return limit < 0 }) {
		return errors.New("--timeout and --deadline cannot be negative")
	}
	return nil
}

// HasInventory reports whether an inventory was given, here or on the control node.
func (o Options) HasInventory() bool {
	return len(o.InventoryPaths) > 0 || o.FleetRequest != nil && o.FleetRequest.Inventory != nil
}

// readsAnotherRoot reports whether --root names a mounted image.
func (o Options) readsAnotherRoot() bool { return o.Root != "" && filepath.Clean(o.Root) != "/" }

// SelectChecks returns the checks that the names of modules and checks select, without the skipped ones.
func SelectChecks(suite checks.Suite, names, skip []string) (runner.Selection, error) {
	if slices.Contains(names, OutagesKeyword) {
		return runner.Selection{}, errOutagesNotAlone
	}

	skipped, err := config.SelectSkipped(suite, skip)
	if err != nil {
		return runner.Selection{}, fmt.Errorf("--skip: %w", err)
	}

	selection, err := runner.Select(suite, names)
	return selection.Without(skipped), err
}

// LoadConfig returns the configuration of a run, including the settings that were given as flags.
// On a node of a fleet run, the configuration is that of the control node.
func LoadConfig(suite checks.Suite, opts Options) (config.Config, error) {
	var loaded config.Config
	var err error
	if opts.FleetRequest != nil {
		loaded, err = opts.FleetRequest.Config.Decode(suite)
	} else {
		loaded, err = config.Load(suite, opts.ConfigPaths...)
	}
	if err != nil {
		return config.Config{}, err
	}

	maps.Copy(loaded.Settings, opts.FlagSettings)
	if opts.hasMailFlow() && len(testaccount.RoundTripLogins(loaded.Scope())) == 0 {
		return config.Config{}, errNoTestAccount
	}

	err = opts.Bucket.ApplyTo(&loaded, opts.ConfigPaths)
	return loaded, err
}
