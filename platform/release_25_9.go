package platform

// R25_9 replaces Kafka 3 with ZooKeeper by Kafka 4 with KRaft.
var R25_9 = register(Changes{
	Release: Release{25, 9, 0},
	Steps: []Step{{
		Name: "memcached", With: Proxy,
		Says:   "memcached no longer has a bind address of its own: what was set before 25.9 keeps proxies from it",
		Run:    `su - zextras -c 'carbonio prov -l ms $(zmhostname) zimbraMemcachedBindAddress ""'     # after the upgrade, before the reboot`,
		Source: Changelog.On("25.9"),
	}},
})
