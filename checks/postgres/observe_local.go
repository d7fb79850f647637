package postgres

import (
	"context"
	"errors"
	"net/netip"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/haproxy"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/internal/x/xtime"
)

// observeUnits returns Patroni's systemd unit and every unit that could start PostgreSQL without Patroni:
// Ubuntu's unit, RHEL's unit and Ubuntu's instance units.
func observeUnits(ctx context.Context, host checks.Host, _ parameterlessTarget) ([]systemd.Unit, error) {
	return systemd.Show(ctx, host, programs.Patroni.UnitFile(), programs.PostgreSQL.UnitFile(), "postgresql-16.service", "postgresql@*.service")
}

// haproxyData describes HAProxy on the local node.
type haproxyData struct {
	// Ports maps each of HAProxy's ports that has a listener to the name of the listening process.
	// The name is empty if the user may not read it.
	Ports   map[int]string   `json:"ports"`
	Servers []haproxy.Server `json:"backends,omitempty"`
	// StatsError is the reason why HAProxy's statistics could not be read.
	StatsError string `json:"unread,omitempty"`
	// Saturated holds the rows of the statistics that have a queue or have reached their connection limit.
	Saturated []haproxy.Usage `json:"saturated,omitempty"`

	// Forwarding is nil if the probe did not connect to PostgreSQL through HAProxy, as in 0.4.0 and earlier.
	Forwarding       *forwardingData   `json:"forwarding,omitempty"`
	RefusingStandbys []refusingStandby `json:"refusing_standbys,omitempty"`
}

// isCertain reports whether no timeout can have produced the data.
func (d haproxyData) isCertain() bool {
	return d.StatsError == "" && (d.Forwarding == nil || d.Forwarding.Contact.State == "")
}

var localhostAddresses = []netip.Addr{netip.MustParseAddr("127.0.0.1"), netip.IPv6Loopback()}

// observeHAProxy returns the listeners on HAProxy's ports and, if the statistics port is open, HAProxy's servers.
// If HAProxy forwards PostgreSQL, it also connects through it.
func observeHAProxy(ctx context.Context, host checks.Host, target checks.Target[haproxyParams]) (haproxyData, error) {
	listeners, err := host.Machine.Listeners(ctx)
	if err != nil {
		return haproxyData{}, err
	}
	params := target.Ask

	// A failed health check may be a few seconds old, so one of a Patroni that accepts connections is about to change.
	isRecovering := func(server haproxy.Server) bool {
		return server.CannotReachServer() && slices.ContainsFunc(params.Databases, func(node databaseNode) bool {
			return node.isBehind(server) && node.acceptsPatroniConnections(ctx, host.Network)
		})
	}

	data := haproxyData{Ports: haproxyPortOwners(listeners)}
	data.readStats(ctx, host, func(server haproxy.Server) bool { return server.IsTransitioning() || isRecovering(server) })

	// The process is unknown to a user other than root.
	process, hasListener := data.Ports[postgresPort]
	if hasListener && (process == "haproxy" || process == "") && len(params.Roles) > 0 {
		err = data.tryForwarding(ctx, host, params)
		data.tryStandbys(ctx, host.Network, params)
	}

	if errors.Is(ctx.Err(), context.Canceled) {
		return data, ctx.Err()
	}
	return data, err
}

// readStats stores HAProxy's statistics in d, if their port is open.
// For a few seconds, it waits for the servers whose status is about to change.
func (d *haproxyData) readStats(ctx context.Context, host checks.Host, isChanging func(haproxy.Server) bool) {
	if _, hasStats := d.Ports[haproxy.StatsPort]; !hasStats {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, haproxyStepTimeout)
	defer cancel()
	client := newHTTPClient(host.Network, joinHostPort("127.0.0.1", haproxy.StatsPort))
	defer client.Close()

	stats, err := client.fetchHAProxyStats(ctx)
	addConfiguredAddresses(host, stats.Servers)
	for err == nil && slices.ContainsFunc(stats.Servers, isChanging) && xtime.Sleep(ctx, requeryDelay) {
		if later, err := client.fetchHAProxyStats(ctx); err == nil {
			stats = later
			addConfiguredAddresses(host, stats.Servers)
		}
	}

	d.Servers = stats.Servers
	d.Saturated = stats.Saturated
	d.StatsError = ""
	if err != nil && !errors.Is(ctx.Err(), context.Canceled) {
		d.StatsError = err.Error()
	}
}

// addConfiguredAddresses gives the servers their addresses from haproxy.cfg, because by default the statistics hide them.
// It leaves out a name that several sections use.
func addConfiguredAddresses(host checks.Host, servers []haproxy.Server) {
	// The error is ignored, because the servers can also be recognized by their names.
	config, _ := host.ReadFile(cluster.HAProxyConfigPath)
	configured := cluster.ParseHAProxyServers(config)

	for i, server := range servers {
		sameName := xslices.Filter(configured, func(other cluster.HAProxyServer) bool { return other.Name == server.Name })
		if server.Address == "" && len(sameName) == 1 {
			servers[i].Address = joinHostPort(sameName[0].Host, sameName[0].Port)
		}
	}
}

// haproxyPortOwners returns the process that listens on each of HAProxy's ports. Carbonio connects to localhost,
// so listeners on other addresses are ignored.
func haproxyPortOwners(listeners []checks.Listener) map[int]string {
	ports := []int{postgresPort, ldapPort, haproxy.StatsPort}

	owners := map[int]string{}
	for _, listener := range listeners {
		isHAProxyPort := listener.Protocol == "tcp" && slices.Contains(ports, listener.Port)
		servesLocalhost := listener.Address.IsUnspecified() || slices.Contains(localhostAddresses, listener.Address.Unmap())
		if _, found := owners[listener.Port]; isHAProxyPort && servesLocalhost && !found {
			owners[listener.Port] = listener.Process
		}
	}
	return owners
}

func (c httpClient) fetchHAProxyStats(ctx context.Context) (haproxy.Stats, error) {
	response, err := c.getExpectingStatusOK(ctx, haproxy.StatsPath)
	if err != nil {
		return haproxy.Stats{}, err
	}
	return haproxy.ParseStats(response.Body)
}
