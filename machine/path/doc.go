// Package path examines the network path to an IPv4 address: whether it responds ([Ping]), which routers lie on
// the way ([Trace]), and how large a packet may be ([DiscoverMTU]).
//
// Trace and DiscoverMTU work as an ordinary user, and in about one round trip. They send UDP datagrams to ports on
// which nothing listens. The ICMP errors with which the routers and the target reply arrive in the socket's own error
// queue (IP_RECVERR, ip(7)), which needs no privilege. Each datagram has its own destination port, so every reply
// identifies its datagram, and all datagrams can be in flight at once.
//
// In this package, a probe is one such datagram. socket.go sends probes and receives replies, and icmp.go decodes them.
package path
