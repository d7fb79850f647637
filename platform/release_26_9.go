package platform

import "carbonio-check/internal/model/checklist"

// Release26_9 is Carbonio 26.9. It has a single connector type for all S3 stores except Amazon's, and logs mail
// only to /var/log/carbonio.log. From this release on, service-discover registers its servers in LDAP itself.
var Release26_9 = registerRelease(ReleaseChanges{
	Release: Release{Year: 26, Month: 9},
	Gates:   []Gate{GateOneRepository, GateValidLicence},
	// The release notes keep local storage, Standard S3 and Carbonio S3 for AWS, and the upgrade itself migrates Custom S3,
	// Scality, Ceph and MinIO (changelog 202611-2127 of zextras/tech-doc, commit 2dd357e5). Of the types in the CLI reference
	// of 26.6, that drops Alibaba, Cloudian, EMC, OpenIO, Swift and Yandex (changelog 202610-2088).
	// A local volume is created as "FileBlob", and listed as "LOCAL".
	KeptStores: []string{"Local", "FileBlob", "S3", "CustomS3", "ScalityS3", "Ceph", "MinIO"},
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
			// The changelog of zextras/carbonio-install-ansible drops it, and the upgrade playbook removes it.
			Until: Release{Year: 26, Month: 12},
		},
	},
	Steps: []UpgradeStep{
		{
			Name:       "confirmation",
			Checklist:  checklist.Item{Stage: checklist.Before},
			Commercial: true,
			Says:       "the upgrade playbook prompts you to confirm that it matches the repository, which stops an unattended run",
			Advice:     "For an unattended run, set the Ansible variable carbonio_auto_confirm_repository_and_playbook to true.",
			Source:     SourceReleaseNotes.WithDetail("26.9: Pre-flight checks"),
		},
		{
			Name:      "quota API",
			Checklist: checklist.Item{Stage: checklist.Before},
			Says:      "the V1 quota API has been removed, and zmcomputequotausage no longer has any effect",
			Advice:    "Before the upgrade, move scripts that read quotas to the V2 API.",
			Source:    SourceReleaseNotes.WithDetail("26.9: Quota"),
		},
		{
			Name:      "carbonio-webui",
			Checklist: checklist.Item{Stage: checklist.Before},
			With:      ComponentProxy,
			Says:      "the carbonio-webui package has been removed, so your scripts and playbooks can no longer install it",
			Advice:    "Install these packages instead: carbonio-{admin-console,admin-login,auth,calendars,contacts,login,mails,search,shell}-ui.",
			Source:    SourceReleaseNotes.WithDetail("26.9: Webui meta-package removed"),
		},
		{
			Name:       "address book",
			Checklist:  checklist.Item{Stage: checklist.After},
			Commercial: true,
			Says:       "the LDAP address book and its commands move from the Mobile module to the Core module",
			Advice:     "After the upgrade, update the scripts that manage the address book.",
			Source:     SourceReleaseNotes.WithDetail("26.9: LDAP address book"),
		},
		{
			Name:      "MongooseIM",
			Checklist: checklist.Item{Stage: checklist.Before, IsDangerous: true},
			With:      ComponentChats,
			Says:      "every upgrade overwrites mongooseim.toml from a template",
			Advice:    "If you changed /etc/carbonio/message-dispatcher/mongooseim.toml, keep a copy and compare it with the new file after the upgrade.",
			Source:    SourceReleaseNotes.WithDetail("26.9: Chats"),
		},
		{
			Name:      "module visibility",
			Checklist: checklist.Item{Stage: checklist.After},
			Says:      "an empty visibility attribute no longer means enabled, so modules may disappear from the web client",
			Advice:    "After the upgrade, review the features of each class of service, and the visibility keys of your own extensions.",
			Source:    SourceReleaseNotes.WithDetail("26.9: Web client"),
		},
		{
			Name:      "mail log",
			Checklist: checklist.Item{Stage: checklist.After, IsDangerous: true},
			Says:      "mail is logged only to /var/log/carbonio.log, so tools that read the system mail log get no new entries",
			Advice:    "Point log archiving, log analysis and fail2ban at /var/log/carbonio.log.",
			Source:    SourceReleaseNotes.WithDetail("26.9: Mail logs no longer duplicated"),
		},
		{
			Name:      "free/busy",
			Checklist: checklist.Item{Stage: checklist.After},
			Says:      "free/busy information is no longer available without a login",
			Advice:    "After the upgrade, allow anonymous free/busy access again in the settings of each domain that needs it.",
			Source:    SourceReleaseNotes.WithDetail("26.9: Security & Auth"),
		},
		{
			Name:      "virtual IP addresses",
			Checklist: checklist.Item{Stage: checklist.After},
			With:      ComponentProxy,
			Says:      "zimbraVirtualIPAddress is deprecated, and using it causes a warning",
			Advice:    "Set a virtual host name for each domain that uses this attribute, so that the proxy selects its certificate by SNI.",
			Source:    SourceReleaseNotes.WithDetail("26.9: Proxy"),
		},
	},
})
