package platform

// R24_12 no longer has database connectors as a role of their own.
var R24_12 = register(Changes{
	Release: Release{24, 12, 0},
	Ubuntu:  []string{"20.04", "22.04"}, RHEL: []string{"8"},
})
