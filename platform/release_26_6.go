package platform

// R26_6 moves the message broker to the mesh servers. Its playbooks check the values of the
// inventory, with a filter of the collection ansible.utils.
var R26_6 = register(Changes{
	Release: Release{26, 6, 0},
	Gates:   []Gate{LowerCaseNames, ExactHostname, SingleServerGroups},
	Steps: []Step{
		{
			Name: "quotas", Commercial: true,
			Says:   "quotas are not migrated: until the vendor's script has run, every account is unlimited",
			Advice: "before the upgrade, get the migration script of the Unified Quota Guide from the Partner Portal; run it right after the upgrade",
			Source: Upgrade.On("Unified Quota Model"),
		},
		{
			Name: "two-factor authentication", Commercial: true,
			Says:   "SOAP logins no longer pass by two-factor authentication: scripts and monitoring that log in this way fail for accounts that have it",
			Advice: "before the upgrade, give such scripts an account without two-factor authentication",
			Source: Changelog.On("26.6: CO-3809"),
		},
	},
})

var _ = register(Changes{
	Release:  Release{26, 6, 2},
	Packages: []Package{{Name: "carbonio-storages", With: MTA, On: []Component{MTA}, Each: true}},
})
