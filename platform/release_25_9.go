package platform

import "carbonio-check/internal/model/checklist"

// Release25_9 is Carbonio 25.9. It replaces Kafka 3 and ZooKeeper with Kafka 4 in KRaft mode.
var Release25_9 = registerRelease(ReleaseChanges{
	Release: Release{Year: 25, Month: 9},
	Steps: []UpgradeStep{{
		Name:      "memcached",
		Checklist: checklist.Item{Stage: checklist.During, IsDangerous: true},
		With:      ComponentProxy,
		Says:      "memcached no longer uses a separate bind address, and an address set before 25.9 prevents the proxies from reaching it",
		Run:       `su - zextras -c 'carbonio prov -l ms $(zmhostname) zimbraMemcachedBindAddress ""'`,
		Source:    SourceReleaseNotes.WithDetail("25.9"),
	}},
})
