package platform

// R25_12 has the first installer that reads /etc/hosts.
var R25_12 = register(Changes{Release: Release{25, 12, 0}, Gates: []Gate{OneLocalhost}})
