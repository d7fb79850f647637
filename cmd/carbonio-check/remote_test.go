package main

import (
	"net"
	"net/netip"

	"github.com/rogpeppe/go-internal/testscript"

	"carbonio-check/fixtures/fakekafka"
)

// startBrokers starts two fake Kafka clusters for a script in testdata/remote. $KAFKA is a healthy single broker, and
// $DEGRADED is one whose peer is down.
func startBrokers(env *testscript.Env) error {
	for name, replicas := range map[string][]int32{"KAFKA": {1}, "DEGRADED": {1, 2}} {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return err
		}
		env.Defer(func() { listener.Close() })
		env.Setenv(name, listener.Addr().String())

		address := netip.MustParseAddrPort(listener.Addr().String())
		serve := fakekafka.BrokerHandler(1, fakekafka.Cluster{
			ID:      "cluster",
			Brokers: []fakekafka.Broker{{ID: 1, Host: address.Addr().String(), Port: int32(address.Port())}},
			Topics:  map[string][]fakekafka.Partition{"mail": {{Leader: 1, Replicas: replicas, ISR: []int32{1}}}},
			Config:  map[string]string{"process.roles": "broker,controller", "min.insync.replicas": "1"},
			Quorum:  &fakekafka.Quorum{Leader: 1, Epoch: 1, Voters: []fakekafka.Voter{{ID: 1}}},
		})
		go serveEach(listener, serve)
	}
	return nil
}

func serveEach(listener net.Listener, serve func(net.Conn)) {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		go func() {
			defer conn.Close()
			serve(conn)
		}()
	}
}
