package platform

// R26_3 reads default_domain from the inventory, and runs memcached on the first proxy only.
var R26_3 = register(Changes{
	Release: Release{26, 3, 0},
	Steps: []Step{{
		Name: "delegated administrators", Commercial: true,
		Says:   "domains with delegated administrators must be initialised again",
		Advice: "after the upgrade, in the admin panel: Domains, Manage, Delegated Domain Admins, INIT DOMAIN",
		Source: Changelog.On("26.3"),
	}},
})
