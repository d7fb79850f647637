package platform

// R25_6 drops Ubuntu 20.04 (focal) and adds 24.04 (noble) and RHEL 9.
var R25_6 = register(Changes{
	Release: Release{25, 6, 0},
	Ubuntu:  []string{"22.04", "24.04"}, RHEL: []string{"8", "9"},
})
