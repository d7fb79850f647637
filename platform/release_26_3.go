package platform

import "carbonio-check/internal/model/checklist"

// Release26_3 is Carbonio 26.3. It reads default_domain from the inventory, and runs memcached only on the first proxy.
var Release26_3 = registerRelease(ReleaseChanges{
	Release: Release{Year: 26, Month: 3},
	Steps: []UpgradeStep{{
		Name:       "delegated administrators",
		Checklist:  checklist.Item{Stage: checklist.After},
		Commercial: true,
		Says:       "domains with delegated administrators must be initialized again",
		Advice:     "After the upgrade, open the Admin Panel, go to Domains, Manage, Delegated Domain Admins, and click INIT DOMAIN.",
		Source:     SourceReleaseNotes.WithDetail("26.3"),
	}},
})
