package postgres

import (
	"bytes"
	"context"
	"encoding/csv"
	"errors"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/xslices"
	"carbonio-check/internal/xtime"
)

const patroniUnit = "patroni.service"

// observeUnits returns Patroni's systemd unit and every unit that could start PostgreSQL without Patroni:
// Ubuntu's unit, RHEL's unit and Ubuntu's instance units.
func observeUnits(ctx context.Context, host checks.Host, _ parameterlessTarget) ([]systemd.Unit, error) {
	return systemd.Show(ctx, host, patroniUnit, "postgresql.service", "postgresql-16.service", "postgresql@*.service")
}

// haproxyData describes HAProxy on the local node.
type haproxyData struct {
	// Ports maps each of HAProxy's ports that has a listener to the name of the listening process.
	// The name is empty if the user may not read it.
	Ports   map[int]string  `json:"ports"`
	Servers []haproxyServer `json:"backends,omitempty"`
	// StatsError is the reason why HAProxy's statistics could not be read.
	StatsError string `json:"unread,omitempty"`
}

// An haproxyServer is a server to which HAProxy forwards connections, as listed in HAProxy's statistics.
type haproxyServer struct {
	// Proxy is the section of haproxy.cfg that defines the server, such as "region_one" or "ldap_service_back".
	Proxy string `json:"proxy"`
	Name  string `json:"name"`
	// Address comes from the statistics, or else from haproxy.cfg, where it may have a host name.
	Address string `json:"address,omitempty"`
	// Status is a value such as "UP", "DOWN", "UP 1/2", "no check" or "MAINT".
	Status string `json:"status"`
	// CheckStatus is the result of HAProxy's last health check, such as "L7OK".
	CheckStatus string `json:"check,omitempty"`
}

// isTransitioning reports whether the server's status is about to change. A server with the status "UP 1/3" goes down
// if its next health checks fail. A server with the status "DOWN 1/2" comes up if they pass
// (https://docs.haproxy.org/2.8/management.html#9.1).
func (s haproxyServer) isTransitioning() bool { return strings.Contains(s.Status, "/") }

var localhostAddresses = []netip.Addr{netip.MustParseAddr("127.0.0.1"), netip.IPv6Loopback()}

// observeHAProxy returns the listeners on HAProxy's ports and, if the statistics port is open, HAProxy's servers.
func observeHAProxy(ctx context.Context, host checks.Host, _ parameterlessTarget) (haproxyData, error) {
	listeners, err := host.Machine.Listeners(ctx)
	if err != nil {
		return haproxyData{}, err
	}

	data := haproxyData{Ports: haproxyPortOwners(listeners)}
	if _, hasStats := data.Ports[haproxyStatsPort]; !hasStats {
		return data, nil
	}

	ctx, cancel := checks.WithTimeFraction(ctx, 0.9)
	defer cancel()
	client := newHTTPClient(host.Network, joinHostPort("127.0.0.1", haproxyStatsPort))
	defer client.Close()

	// While there is time, wait for the servers whose status is about to change.
	data.Servers, err = client.fetchHAProxyServers(ctx)
	for err == nil && slices.ContainsFunc(data.Servers, haproxyServer.isTransitioning) && xtime.Sleep(ctx, requeryDelay) {
		if servers, err := client.fetchHAProxyServers(ctx); err == nil {
			data.Servers = servers
		}
	}

	if errors.Is(ctx.Err(), context.Canceled) {
		return data, ctx.Err()
	}
	if err != nil {
		data.StatsError = err.Error()
	}
	addConfiguredAddresses(host, data.Servers)
	return data, nil
}

// addConfiguredAddresses gives the servers their addresses from haproxy.cfg, because by default the statistics hide them.
// It leaves out a name that several sections use.
func addConfiguredAddresses(host checks.Host, servers []haproxyServer) {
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
	ports := []int{postgresPort, ldapPort, haproxyStatsPort}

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

func (c httpClient) fetchHAProxyServers(ctx context.Context) ([]haproxyServer, error) {
	response, err := c.getExpectingStatusOK(ctx, "/;csv")
	if err != nil {
		return nil, err
	}
	return parseHAProxyStats(response.Body)
}

// parseHAProxyStats returns the servers in HAProxy's CSV statistics. The statistics have a header with the column
// names, and then one row for each frontend, backend and server.
func parseHAProxyStats(text []byte) ([]haproxyServer, error) {
	reader := csv.NewReader(bytes.NewReader(bytes.TrimLeft(text, "# ")))
	reader.FieldsPerRecord = -1
	reader.LazyQuotes = true

	rows, err := reader.ReadAll()
	hasColumn := func(name string) bool { return slices.Contains(rows[0], name) }
	if err != nil || len(rows) == 0 || !xslices.All([]string{"pxname", "svname", "status"}, hasColumn) {
		return nil, errors.New("the response is not in HAProxy's CSV format")
	}
	header := rows[0]

	servers := []haproxyServer{}
	for _, row := range rows[1:] {
		fields := map[string]string{}
		for i, column := range header[:min(len(header), len(row))] {
			fields[column] = row[i]
		}

		if name := fields["svname"]; name != "FRONTEND" && name != "BACKEND" {
			servers = append(servers, haproxyServer{
				Proxy:       fields["pxname"],
				Name:        name,
				Address:     fields["addr"],
				Status:      fields["status"],
				CheckStatus: fields["check_status"],
			})
		}
	}
	return servers, nil
}
