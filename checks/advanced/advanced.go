// Package advanced checks the licence and the modules of Carbonio Advanced, which every scenario depends on.
//
// Each mailstore runs the carbonio command. The Community Edition has neither a licence nor modules, so both checks are
// skipped there, and no command runs. This file declares the checks and probes. licence.go and modules.go each hold one
// probe and its judge.
package advanced

import (
	"errors"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/internal/model/cite"
	"carbonio-check/internal/model/programs"
	"carbonio-check/platform"
)

// Module holds the checks of Carbonio Advanced and their judge.
var Module = &checks.Module{
	Name:     "advanced",
	Topic:    "Carbonio Advanced",
	Checks:   []*checks.Check{modulesCheck, licenceCheck},
	Settings: []checks.AnySetting{carbonio.LicenceWarnDaysSetting},
	Judge:    judge,
}

var (
	modulesProbe = &checks.LocalProbe[modulesData]{
		Kind:    "modules",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: checks.ThisNode,
		Observe: observeModules,
		// On an overloaded machine, the carbonio command may give up on a service that runs.
		Certain: func(data modulesData) bool { return !data.Unreachable },
	}
	licenceProbe = &checks.LocalProbe[licenceData]{
		Kind:    "licence",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: checks.ThisNode,
		Observe: observeLicence,
		Certain: checks.AlwaysConclusive[licenceData],
	}
)

var modulesCheck = &checks.Check{
	ID:       checks.AdvancedModulesID,
	Title:    "Carbonio Advanced responds, and all licensed modules that are in use are running",
	Headline: checks.Headline{Problem: "an Advanced module is down", Repair: "the Advanced module runs again"},
	Why: "Logins, mail storage and backups depend on the Carbonio Advanced modules. The modules run inside the mailbox service. That service is " +
		"reported as running even if no module has started.",
	Manual: "su - zextras -c 'carbonio core getAllServicesStatus'",
	Remedy: checks.Fixf("Check the mailbox log to see why Carbonio Advanced has not started. It cannot start without its " +
		"PostgreSQL databases and Consul.").
		InspectHere("grep -E 'FATAL|PSQLException' " + programs.MailboxLog),
	Sources:    []platform.Source{platform.SourceCoreUtilsRepo.WithDetail("advanced_status.sh")},
	Phases:     []checks.Phase{checks.Health},
	Components: []platform.Component{platform.ComponentMailstore},
	Probes:     []checks.AnyProbe{modulesProbe},
}

var licenceCheck = &checks.Check{
	ID:       checks.AdvancedLicenceID,
	Title:    "The license is valid, covers all accounts, and does not expire soon",
	Headline: checks.Headline{Problem: "license maintenance is not valid", Repair: "the license is valid again"},
	Why: "Licensed features, such as backups and ActiveSync, need a valid license. A service provider license must " +
		"also be validated online before each deadline.",
	Manual: "su - zextras -c 'carbonio core getLicenseInfo'",
	Remedy: checks.Fixf("Get a new or extended subscription from Zextras, then activate its token in the Admin " +
		"Panel under Subscriptions."),
	Sources:    []platform.Source{platform.SourceManualLicense, cite.Settings(carbonio.LicenceWarnDaysSetting)},
	Phases:     []checks.Phase{checks.Health},
	Components: []platform.Component{platform.ComponentMailstore},
	Probes:     []checks.AnyProbe{licenceProbe},
}

func judge(scope checks.Scope, observations checks.Observations) ([]checks.Finding, []checks.Cluster) {
	var findings []checks.Finding
	for result := range modulesProbe.Results(observations) {
		findings = append(findings, judgeModules(result)...)
	}
	for result := range licenceProbe.Results(observations) {
		findings = append(findings, judgeLicence(scope, result))
	}
	return carbonio.AddCommandCauses(findings), nil
}

// explainMissingCommand returns checks.ErrNotInEdition for a node that has no carbonio command, and otherwise err.
func explainMissingCommand(host checks.Host, err error) error {
	if errors.Is(err, carbonio.ErrCommandMissing) && carbonio.InstalledEdition(host) != checks.EditionAdvanced {
		return checks.ErrNotInEdition
	}
	return err
}
