package platform

// Release26_9 is Carbonio 26.9. It has a single connector type for all S3 stores except Amazon's, and logs mail
// only to /var/log/carbonio.log. From this release on, service-discover registers its servers in LDAP itself.
var Release26_9 = registerRelease(ReleaseChanges{
	Release:       Release{Year: 26, Month: 9},
	Gates:         []Gate{GateOneRepository, GateValidLicence},
	DroppedStores: []string{"CustomS3", "ScalityS3", "Ceph", "MinIO"},
	Packages: []AddedPackage{
		{
			Name: "carbonio-preview-db",
			With: ComponentPreview,
			On:   []Component{ComponentDBConnector, ComponentDatabase},
		},
		{
			Name: "carbonio-license-service",
			With: ComponentDirectory,
			On:   []Component{ComponentDirectory},
		},
	},
	Steps: []UpgradeStep{
		{
			Name:       "confirmation",
			Commercial: true,
			Says:       "the playbook asks whether it fits the repository, and an unattended run gets no further",
			Advice:     "For an unattended run, give ansible-playbook -e carbonio_auto_confirm_repository_and_playbook=true.",
			Source:     SourceReleaseNotes.WithDetail("26.9: Pre-flight checks"),
		},
		{
			Name:   "quota API",
			Says:   "the V1 quota API is gone, and zmcomputequotausage no longer computes anything",
			Advice: "Before the upgrade, move scripts that read quotas to the V2 API.",
			Source: SourceReleaseNotes.WithDetail("26.9: Quota"),
		},
		{
			Name:   "carbonio-webui",
			With:   ComponentProxy,
			Says:   "the package carbonio-webui is gone: your own scripts and playbooks can no longer install it",
			Advice: "Name these in its place: carbonio-{admin-console,admin-login,auth,calendars,contacts,login,mails,search,shell}-ui.",
			Source: SourceReleaseNotes.WithDetail("26.9: Webui meta-package removed"),
		},
		{
			Name:       "address book",
			Commercial: true,
			Says:       "the LDAP address book moves from the Mobile module to Core, and its commands with it",
			Advice:     "After the upgrade, change the scripts that manage it.",
			Source:     SourceReleaseNotes.WithDetail("26.9: LDAP address book"),
		},
		{
			Name:   "MongooseIM",
			With:   ComponentChats,
			Says:   "each upgrade writes mongooseim.toml anew, from a template",
			Advice: "If you changed /etc/carbonio/message-dispatcher/mongooseim.toml, keep a copy, and compare after the upgrade.",
			Source: SourceReleaseNotes.WithDetail("26.9: Chats"),
		},
		{
			Name:   "module visibility",
			Says:   "an empty visibility attribute no longer means enabled: modules may vanish from the web client",
			Advice: "After the upgrade, review the features of each class of service, and the visibility keys of your own extensions.",
			Source: SourceReleaseNotes.WithDetail("26.9: Web client"),
		},
		{
			Name:   "mail log",
			Says:   "mail is logged to /var/log/carbonio.log only: whatever reads the system's mail log gets nothing more",
			Advice: "Point log archiving, log analysis and fail2ban at /var/log/carbonio.log.",
			Source: SourceReleaseNotes.WithDetail("26.9: Mail logs no longer duplicated"),
		},
		{
			Name:   "free/busy",
			Says:   "free/busy information is no longer given without a login",
			Advice: "After the upgrade, allow it again in the settings of each domain that needs it.",
			Source: SourceReleaseNotes.WithDetail("26.9: Security & Auth"),
		},
		{
			Name:   "virtual IP addresses",
			With:   ComponentProxy,
			Says:   "zimbraVirtualIPAddress is deprecated: it still works, with a warning",
			Advice: "Give the domains that have it a virtual host name, so that the proxy picks their certificate by SNI.",
			Source: SourceReleaseNotes.WithDetail("26.9: Proxy"),
		},
	},
})
