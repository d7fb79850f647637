package platform

import "carbonio-check/internal/model/checklist"

// Release26_6 is Carbonio 26.6. It moves the message broker to the mesh servers.
// Its playbooks validate the values in the inventory with a filter from the collection ansible.utils.
var Release26_6 = registerRelease(ReleaseChanges{
	Release: Release{Year: 26, Month: 6},
	Gates:   []Gate{GateLowerCaseNames, GateExactHostname, GateSingleServerGroups},
	Steps: []UpgradeStep{
		{
			Name:       "quotas",
			Checklist:  checklist.Item{Stage: checklist.Before, IsDangerous: true},
			Commercial: true,
			Says:       "quotas are not migrated, so every account is unlimited until you run the Zextras migration script",
			Advice:     "Before the upgrade, download the migration script from the Unified Quota Guide in the Partner Portal. Run it right after the upgrade.",
			Source:     SourceManualUpgrade.WithDetail("Unified Quota Model"),
		},
		{
			Name:       "two-factor authentication",
			Checklist:  checklist.Item{Stage: checklist.Before},
			Commercial: true,
			Says:       "SOAP logins no longer bypass two-factor authentication, so scripts and monitoring cannot log in to accounts that use it",
			Advice:     "Before the upgrade, switch scripts that log in over SOAP to an account without two-factor authentication.",
			Source:     SourceReleaseNotes.WithDetail("26.6: CO-3809"),
		},
	},
})

// The patch release 26.6.2 adds the package carbonio-storages to every MTA.
var _ = registerRelease(ReleaseChanges{
	Release: Release{Year: 26, Month: 6, Patch: 2},
	Packages: []AddedPackage{{
		Name: "carbonio-storages",
		With: ComponentMTA,
		On:   []Component{ComponentMTA},
		Each: true,
	}},
})
