// Package redundancy decides whether a cluster's promise to survive a failure holds.
//
// A module counts the members that could take over, from what its own protocol shows, and declares what else a failover
// needs ([failover.Needs]). It cannot see the other modules' findings. So the diagnosis calls [Assess] after all judges, which looks
// for an obstacle: a failure of something that a counted member needs. With an obstacle, the promise is withdrawn.
//
// Suppose that a firewall drops the port of the KRaft controller on svc3. That broker still fetches, so Kafka counts
// three members. But network.port fails for a port that Kafka needs, so kafka.tolerance does not pass, and neither do
// the conclusions that rest on it, such as the order of restarts.
//
// A withdrawn promise is a skip, which the diagnosis reports as a consequence of the obstacle. It does not change the
// verdict: the obstacle does, unless it is waived.
package redundancy
