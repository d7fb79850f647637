package platform

// Release25_12 is Carbonio 25.12, the first release whose installer reads /etc/hosts.
var Release25_12 = registerRelease(ReleaseChanges{
	Release: Release{Year: 25, Month: 12},
	Gates:   []Gate{GateOneLocalhost},
})
