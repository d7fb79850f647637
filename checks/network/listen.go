package network

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"net/netip"
	"strconv"
	"sync"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xtime"
	"carbonio-check/platform"
)

// ListenFile is the path of a marker file. While the file exists, the node listens on the ports that other nodes
// must reach and that no service uses yet. Only carbonio-check fleet --listen sets it.
//
// The other nodes connect as they always do, and the listening node records who came. So each port is judged from two
// independent sides, and neither side has to trust data sent by the other.
var ListenFile = checks.Input[string]{Name: "listen"}

const (
	// listenerPollInterval is how often the listener checks its marker file, and its delay after a failed accept.
	listenerPollInterval = 100 * time.Millisecond
	// maxRecordedClients limits the number of client addresses that a listener records.
	maxRecordedClients = 10000
)

// listenerParams tells a node on which address and ports to listen, and for how long.
type listenerParams struct {
	Address string          `json:"at"`
	Ports   portsByProtocol `json:"ports"`
	// MarkerPath is the absolute path of the file whose removal ends the listening.
	MarkerPath string `json:"while"`
}

// listenerData records the ports on which a node listened, and the clients that connected.
type listenerData struct {
	Ports portsByProtocol `json:"ports"`
	// Clients maps each source address to the ports that it reached.
	Clients map[netip.Addr]portsByProtocol `json:"from,omitempty"`
}

// listenerTargets returns a single probe target if listening was requested: this node, with the ports that other nodes
// must reach on it. The list of ports is empty if Carbonio is already installed here. A test listener on the port of a
// stopped service would make the service look healthy, and would keep it from starting.
func listenerTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[listenerParams], error) {
	markerPath, _ := ListenFile.Value(scope)
	if markerPath == "" {
		return nil, nil
	}

	self := scope.Node(scope.Self().Node)
	required := map[transportPort]bool{}
	for _, node := range scope.Topology.Nodes {
		if node.Name == self.Name || scope.Self().Phase == checks.Health {
			continue
		}
		for _, edge := range platform.EdgesBetween(node, self, scope.Release) {
			required[portOfRequiredConnection(edge)] = true
		}
	}
	for _, number := range possibleRolePorts(scope) {
		required[transportPort{number, protocolTCP}] = true
	}

	params := listenerParams{Address: nodeAddress(self), Ports: groupByProtocol(required), MarkerPath: markerPath}
	return []checks.Target[listenerParams]{{Name: self.Name, Ask: params}}, nil
}

// observeListener listens on those of the ports that are free, until the marker file is removed.
// It closes each TCP connection at once and answers each datagram with one zero byte. It never sends anything else.
func observeListener(ctx context.Context, host checks.Host, target checks.Target[listenerParams]) (listenerData, error) {
	params := target.Ask
	network, canListen := host.Network.(checks.ListeningNetwork)
	switch {
	case !canListen:
		return listenerData{}, errors.New("listening on test ports is not supported on this host")
	case params.Address == "":
		return listenerData{}, checks.ErrNoAddress
	}

	ctx, stopListening := context.WithCancel(ctx)
	defer stopListening()

	var workers sync.WaitGroup
	recorder := &clientRecorder{portsByClient: map[netip.Addr]map[transportPort]bool{}}
	bound := map[transportPort]bool{}
	for _, port := range params.Ports.flatten() {
		address := net.JoinHostPort(params.Address, strconv.Itoa(port.number))
		if port.protocol == protocolTCP {
			if listener, err := network.Listen(address); err == nil {
				bound[port] = true
				workers.Go(func() { recorder.serveTCP(ctx, port, listener) })
			}
		} else if conn, err := network.ListenPacket(address); err == nil {
			bound[port] = true
			workers.Go(func() { recorder.serveUDP(ctx, port, conn) })
		}
	}

	for fileExists(host, params.MarkerPath) && ctx.Err() == nil {
		xtime.Sleep(ctx, listenerPollInterval)
	}
	stopListening()
	workers.Wait()

	data := listenerData{Ports: groupByProtocol(bound), Clients: map[netip.Addr]portsByProtocol{}}
	for client, ports := range recorder.portsByClient {
		data.Clients[client] = groupByProtocol(ports)
	}
	return data, nil
}

func fileExists(host checks.Host, absolutePath string) bool {
	_, err := fs.Stat(host.Files, absolutePath[1:])
	return err == nil
}

// A clientRecorder serves the listening sockets of a node, and records which client reached which port.
type clientRecorder struct {
	mu            sync.Mutex
	portsByClient map[netip.Addr]map[transportPort]bool
}

// serveTCP records and closes every connection to listener, until ctx ends.
func (r *clientRecorder) serveTCP(ctx context.Context, port transportPort, listener net.Listener) {
	stopWatching := context.AfterFunc(ctx, func() { listener.Close() })
	defer stopWatching()

	for ctx.Err() == nil {
		conn, err := listener.Accept()
		if err != nil { // Either the listener was closed, or the process has too many open files.
			xtime.Sleep(ctx, listenerPollInterval)
			continue
		}
		r.recordClient(port, conn.RemoteAddr())
		conn.Close()
	}
}

// serveUDP records and answers every datagram on conn, until ctx ends.
func (r *clientRecorder) serveUDP(ctx context.Context, port transportPort, conn net.PacketConn) {
	stopWatching := context.AfterFunc(ctx, func() { conn.Close() })
	defer stopWatching()

	for ctx.Err() == nil {
		if _, client, err := conn.ReadFrom(make([]byte, 1)); err == nil {
			r.recordClient(port, client)
			// A write error is ignored, because the client reports a missing reply.
			_, _ = conn.WriteTo([]byte{0}, client)
		}
	}
}

func (r *clientRecorder) recordClient(port transportPort, client net.Addr) {
	addrPort, err := netip.ParseAddrPort(client.String())
	if err != nil {
		return
	}
	address := addrPort.Addr().Unmap()

	r.mu.Lock()
	defer r.mu.Unlock()
	if r.portsByClient[address] == nil {
		if len(r.portsByClient) >= maxRecordedClients {
			return
		}
		r.portsByClient[address] = map[transportPort]bool{}
	}
	r.portsByClient[address][port] = true
}
