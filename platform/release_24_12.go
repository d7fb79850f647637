package platform

// Release24_12 is Carbonio 24.12, in which the database connector is no longer a separate role.
var Release24_12 = registerRelease(ReleaseChanges{
	Release: Release{Year: 24, Month: 12},
	Ubuntu:  []string{"20.04", "22.04"},
	RHEL:    []string{"8"},
})
