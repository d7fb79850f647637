package platform

// Release25_6 is Carbonio 25.6. It drops Ubuntu 20.04 (focal), and adds Ubuntu 24.04 (noble) and RHEL 9.
var Release25_6 = registerRelease(ReleaseChanges{
	Release: Release{Year: 25, Month: 6},
	Ubuntu:  []string{"22.04", "24.04"},
	RHEL:    []string{"8", "9"},
})
