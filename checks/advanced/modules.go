package advanced

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/runstate"
)

// appserverStartupTime is how long after the start of carbonio-appserver its modules may still be loading.
const appserverStartupTime = 5 * time.Minute

// A moduleDescription says when a module of Carbonio Advanced must run.
type moduleDescription struct {
	// grantNames are the entries of the licence that enable the module. A module without any needs no licence.
	grantNames []string
	// isInUse reports whether the mailstore uses the module. It is nil if that cannot be observed.
	isInUse func(ctx context.Context, host checks.Host, node string) (bool, error)
	// subcommand manages the module in the carbonio command. It is empty if the module cannot be started alone.
	subcommand string
	// detailedFinding refers to another subject's finding on the same module, which has more details. It may be nil.
	detailedFinding func(node string) checks.FindingRef
}

var replicationModule = moduleDescription{
	grantNames:      carbonio.ReplicationGrantNames,
	isInUse:         hasBrokers,
	detailedFinding: checks.ReplicationServiceRef,
}

// knownModules holds the modules by their commercialName in lower case. The names are those of the sample of
// "zmcontrol status" in the Carbonio manual. The names in the licence are those of carbonio-admin-console-ui.
var knownModules = map[string]moduleDescription{
	"core":   {isInUse: isAlwaysInUse},
	"config": {isInUse: isAlwaysInUse},
	"auth":   {isInUse: isAlwaysInUse},
	"powerstore": {
		grantNames: []string{"storages_basic", "ZxPowerstore"},
		isInUse:    isAlwaysInUse,
		subcommand: "powerstore",
	},
	"backup": {
		grantNames:      carbonio.BackupGrantNames,
		isInUse:         hasBackupFiles,
		subcommand:      "backup",
		detailedFinding: checks.BackupModuleRef,
	},
	"ha":          replicationModule,
	"mailreplica": replicationModule,
	"mobile":      {grantNames: []string{"activesync_basic", "ZxMobile", "activesync_addon"}, subcommand: "mobile"},
	"admin":       {grantNames: []string{"admins_basic", "ZxAdmin"}, subcommand: "admin"},
}

func findModule(name string) (description moduleDescription, isKnown bool) {
	description, isKnown = knownModules[moduleKey(name)]
	return description, isKnown
}

func moduleKey(name string) string { return strings.ToLower(strings.ReplaceAll(name, " ", "")) }

func isAlwaysInUse(context.Context, checks.Host, string) (bool, error) { return true, nil }

// hasBrokers reports whether Carbonio knows any Kafka broker, without which it replicates nothing.
func hasBrokers(ctx context.Context, host checks.Host, _ string) (bool, error) {
	brokers, err := carbonio.ReadAttribute(ctx, host, "brokers", "global")
	return strings.Trim(brokers, ` "'`) != "", err
}

// hasBackupFiles reports whether the backup has ever been initialised on the mailstore.
func hasBackupFiles(ctx context.Context, host checks.Host, node string) (bool, error) {
	dir, err := carbonio.ReadAttribute(ctx, host, "ZxBackup_DestPath", "server", node)
	if err != nil {
		return false, err
	}

	entries, err := fs.ReadDir(host.Files, strings.Trim(dir, "/"))
	return len(entries) > 0, err
}

// modulesData is the state of Carbonio Advanced on one mailstore.
type modulesData struct {
	// Unreachable is set if the carbonio command ran, but Carbonio Advanced did not respond to it.
	Unreachable bool `json:"unreachable,omitempty"`
	// Starting is set if something does not run, and systemd started carbonio-appserver only a moment ago.
	Starting bool          `json:"starting,omitempty"`
	Modules  []moduleState `json:"modules,omitempty"`
	// LicenceError is set if the licence of a stopped module could not be read.
	LicenceError checks.ProbeError `json:"licence_error,omitzero"`
}

// moduleState is the state of one module. Licensed and InUse are observed only for a stopped module, and are nil if they
// are not known.
type moduleState struct {
	Name     string `json:"name"`
	Running  bool   `json:"running"`
	Licensed *bool  `json:"licensed,omitempty"`
	InUse    *bool  `json:"in_use,omitempty"`
}

// A moduleEntry is one module in the response of "carbonio core getAllServicesStatus".
type moduleEntry struct {
	Name    string `json:"commercialName" carbonio:"required"`
	Running *bool  `json:"running" carbonio:"required"`
}

// moduleList is the response of "carbonio core getAllServicesStatus".
type moduleList []moduleEntry

// UnmarshalJSON decodes a list, or an object with a key for each module. The script advanced_status.sh in
// carbonio-core-utils accepts both, and its successor in carbonio-configd reads the object.
func (l *moduleList) UnmarshalJSON(raw []byte) error {
	if bytes.HasPrefix(raw, []byte("[")) {
		return json.Unmarshal(raw, (*[]moduleEntry)(l))
	}

	var byKey map[string]moduleEntry
	err := json.Unmarshal(raw, &byKey)
	for _, key := range slices.Sorted(maps.Keys(byKey)) {
		*l = append(*l, byKey[key])
	}
	return err
}

func observeModules(ctx context.Context, host checks.Host, target checks.Target[checks.NoParams]) (modulesData, error) {
	var entries moduleList
	answer, err := carbonio.QueryJSON(ctx, host, &entries, "core", "getAllServicesStatus")
	switch {
	case errors.Is(err, carbonio.ErrAppserverDown):
		return modulesData{Unreachable: true, Starting: isAppserverStarting(ctx, host)}, nil
	case err != nil:
		return modulesData{}, explainMissingCommand(host, err)
	case len(entries) == 0:
		return modulesData{}, answer.Unexpected("returned no modules")
	}

	var data modulesData
	for _, entry := range entries {
		module := moduleState{Name: checks.TruncateErrorDetail(entry.Name), Running: *entry.Running}
		if !module.Running {
			if err := module.observeNeed(ctx, host, target.Name); err != nil {
				data.LicenceError = checks.ClassifyError(err)
			}
		}
		data.Modules = append(data.Modules, module)
	}

	if slices.ContainsFunc(data.Modules, moduleState.mayBeNeeded) {
		data.Starting = isAppserverStarting(ctx, host)
	}
	return data, ctx.Err()
}

// observeNeed records whether the module is licensed and in use. It returns the error of reading the licence.
func (m *moduleState) observeNeed(ctx context.Context, host checks.Host, node string) error {
	description, isKnown := findModule(m.Name)
	if !isKnown {
		return nil
	}

	isLicensed := true
	if len(description.grantNames) > 0 {
		licence, err := carbonio.ReadLicenceWithGrants(ctx, host)
		if err != nil {
			return err
		}
		grant, _ := licence.FindGrant(description.grantNames...)
		isLicensed = grant.Enabled
	}
	m.Licensed = &isLicensed

	if isLicensed && description.isInUse != nil {
		if isInUse, err := description.isInUse(ctx, host, node); err == nil {
			m.InUse = &isInUse
		}
	}
	return nil
}

// mayBeNeeded reports whether a stopped module is licensed, and not known to be unused.
func (m moduleState) mayBeNeeded() bool {
	return m.Licensed != nil && *m.Licensed && (m.InUse == nil || *m.InUse)
}

// isAppserverStarting reports whether the mailbox is starting. Unlike its other clients, the modules also wait for the first
// minutes of a running mailbox, because it loads them last.
func isAppserverStarting(ctx context.Context, host checks.Host) bool {
	node, _ := runstate.Read(ctx, host, programs.Mailbox) // If the state is unknown, the failure stands.
	return node.IsWarmingUp(programs.Mailbox, appserverStartupTime)
}

// judgeModules returns a finding on whether Carbonio Advanced responds, and one for each module.
func judgeModules(result checks.LocalResult[modulesData]) []checks.Finding {
	node := result.Target.Name
	data, ok := result.Data()

	switch {
	case !ok:
		return []checks.Finding{modulesCheck.UnknownFromProbe(result, node)}
	case data.Starting:
		finding := modulesCheck.Warn(result, node, "Carbonio Advanced is still starting on %s", node).
			WithRemedy(checks.Fixf("Check again in five minutes."))
		return []checks.Finding{headline.Mark(finding, "Carbonio Advanced is starting", "Carbonio Advanced runs again")}
	case data.Unreachable:
		finding := modulesCheck.Fail(result, node, "Carbonio Advanced is not responding on %s", node).
			Got("Unable to communicate with server")
		finding = headline.Mark(finding, "Carbonio Advanced is not responding", "Carbonio Advanced responds again")
		return []checks.Finding{finding.CausedBy(startupCauses(node)...)}
	}

	findings := []checks.Finding{modulesCheck.Pass(result, node, "Carbonio Advanced is responding on %s", node)}
	for _, module := range data.Modules {
		if module.Running {
			findings = append(findings,
				modulesCheck.Pass(result, checks.ServiceTarget(module.Name, node), "the %s module is running", module.Name))
		} else {
			findings = append(findings, judgeStoppedModule(result, module, data.LicenceError))
		}
	}
	return findings
}

// startupCauses returns references to the findings that can explain why modules have not started on a mailstore.
func startupCauses(node string) []checks.FindingRef {
	// Where zmcontrol starts the services, services.units reports Carbonio Advanced as if it were a unit.
	return []checks.FindingRef{
		address.PostgreSQL(node), checks.MeshAgentRef(node),
		programs.Mailbox.Ref(node), checks.UnitRef("Carbonio Advanced", node),
	}
}

// judgeStoppedModule returns a failure for a stopped module only if it is licensed and in use.
func judgeStoppedModule(
	result checks.LocalResult[modulesData], module moduleState, licenceErr checks.ProbeError,
) checks.Finding {
	node := result.Target.Name
	target := checks.ServiceTarget(module.Name, node)
	description, isKnown := findModule(module.Name)

	var finding checks.Finding
	switch {
	case !isKnown:
		return modulesCheck.Skip(result, target, "the %s module is not running, but it may be optional", module.Name)
	case module.Licensed == nil:
		return modulesCheck.Unknown(result, target, "the %s module is stopped, and its license status could "+
			"not be read because %s", module.Name, licenceErr).
			WithAnswerSample(licenceErr.Sample)
	case !*module.Licensed:
		return modulesCheck.Skip(result, target, "the %s module is not licensed", module.Name)
	case module.InUse == nil:
		finding = modulesCheck.Warn(result, target,
			"the %s module is licensed but is not running on %s, so its features are unavailable", module.Name, node)
	case !*module.InUse:
		return modulesCheck.Skip(result, target, "the %s module is not in use", module.Name)
	default:
		finding = modulesCheck.Fail(result, target, "the %s module of Carbonio Advanced is not running on %s", module.Name, node)
	}

	// The module is known, so its key is our own word.
	name := "Advanced's " + moduleKey(module.Name) + " module"
	finding = headline.Mark(finding, name+" is down", name+" runs again")

	if description.detailedFinding != nil {
		finding = finding.CausedBy(description.detailedFinding(node))
	}
	if len(description.grantNames) > 0 {
		finding = finding.CausedBy(checks.LicenceRef())
	}
	if description.subcommand != "" {
		finding = finding.WithRemedy(checks.Fixf("Start the %s module, unless it was stopped on purpose.", module.Name).
			RunOn(node, "%s", fix.AsZextras("carbonio %s doStartService module", description.subcommand)))
	}
	return finding.CausedBy(startupCauses(node)...)
}
