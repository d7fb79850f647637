package postgres

import (
	"bytes"
	"context"
	"encoding/csv"
	"errors"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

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
	// Saturated holds the rows of the statistics that have a queue or have reached their connection limit.
	Saturated []haproxyUsage `json:"saturated,omitempty"`

	// Forwarding is nil if the probe did not connect to PostgreSQL through HAProxy, as in 0.4.0 and earlier.
	Forwarding       *forwardingData   `json:"forwarding,omitempty"`
	RefusingStandbys []refusingStandby `json:"refusing_standbys,omitempty"`
}

// isCertain reports whether no timeout can have produced the data.
func (d haproxyData) isCertain() bool {
	return d.StatsError == "" && (d.Forwarding == nil || d.Forwarding.Contact.State == "")
}

// In HAProxy's statistics, the rows for a whole section have these names.
const (
	frontendRow = "FRONTEND"
	backendRow  = "BACKEND"
)

// An haproxyUsage holds the connections of one frontend, backend or server.
type haproxyUsage struct {
	Proxy    string `json:"proxy"`
	Name     string `json:"name"`
	Sessions int    `json:"sessions,omitempty"`
	// Limit is the value of maxconn, or 0 if there is none.
	Limit  int `json:"limit,omitempty"`
	Queued int `json:"queued,omitempty"`
}

func (u haproxyUsage) isSaturated() bool { return u.Queued > 0 || u.Limit > 0 && u.Sessions >= u.Limit }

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
	// StatusAge is the time since the server went up or down. It is nil if that is unknown.
	StatusAge *time.Duration `json:"status_age,omitempty"`
}

// lastCheck returns CheckStatus without the asterisk that marks a check in progress.
func (s haproxyServer) lastCheck() string { return strings.TrimPrefix(s.CheckStatus, "* ") }

// cannotReachPatroni reports whether the health check got no HTTP status at all, because the connection failed (L4),
// TLS failed (L6), or the reply was not HTTP.
func (s haproxyServer) cannotReachPatroni() bool {
	return slices.Contains([]string{"L4CON", "L4TOUT", "L6RSP", "L6TOUT", "L7RSP", "SOCKERR"}, s.lastCheck())
}

// isDisabled reports whether HAProxy would send the server no new clients even if its health check passed.
func (s haproxyServer) isDisabled() bool {
	return strings.HasPrefix(s.Status, "MAINT") || strings.HasPrefix(s.Status, "DRAIN")
}

// isOutOfService reports whether HAProxy sends the server no new clients.
func (s haproxyServer) isOutOfService() bool {
	return !strings.HasPrefix(s.Status, "UP") && s.Status != "no check"
}

// isTransitioning reports whether the server's status is about to change. A server with the status "UP 1/3" goes down
// if its next health checks fail. A server with the status "DOWN 1/2" comes up if they pass
// (https://docs.haproxy.org/2.8/management.html#9.1).
func (s haproxyServer) isTransitioning() bool { return strings.Contains(s.Status, "/") }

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
	isRecovering := func(server haproxyServer) bool {
		return server.cannotReachPatroni() && slices.ContainsFunc(params.Databases, func(node databaseNode) bool {
			return node.isBehind(server) && node.acceptsPatroniConnections(ctx, host.Network)
		})
	}

	data := haproxyData{Ports: haproxyPortOwners(listeners)}
	data.readStats(ctx, host, func(server haproxyServer) bool { return server.isTransitioning() || isRecovering(server) })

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
func (d *haproxyData) readStats(ctx context.Context, host checks.Host, isChanging func(haproxyServer) bool) {
	if _, hasStats := d.Ports[haproxyStatsPort]; !hasStats {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, haproxyStepTimeout)
	defer cancel()
	client := newHTTPClient(host.Network, joinHostPort("127.0.0.1", haproxyStatsPort))
	defer client.Close()

	stats, err := client.fetchHAProxyStats(ctx)
	addConfiguredAddresses(host, stats.servers)
	for err == nil && slices.ContainsFunc(stats.servers, isChanging) && xtime.Sleep(ctx, requeryDelay) {
		if later, err := client.fetchHAProxyStats(ctx); err == nil {
			stats = later
			addConfiguredAddresses(host, stats.servers)
		}
	}

	d.Servers = stats.servers
	d.Saturated = stats.saturated
	d.StatsError = ""
	if err != nil && !errors.Is(ctx.Err(), context.Canceled) {
		d.StatsError = err.Error()
	}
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

// haproxyStats holds what the probe keeps of HAProxy's statistics.
type haproxyStats struct {
	servers   []haproxyServer
	saturated []haproxyUsage
}

func (c httpClient) fetchHAProxyStats(ctx context.Context) (haproxyStats, error) {
	response, err := c.getExpectingStatusOK(ctx, "/;csv")
	if err != nil {
		return haproxyStats{}, err
	}
	return parseHAProxyStats(response.Body)
}

// parseHAProxyStats decodes HAProxy's CSV statistics. They have a header with the column names, and then one row for
// each frontend, backend and server.
func parseHAProxyStats(text []byte) (haproxyStats, error) {
	reader := csv.NewReader(bytes.NewReader(bytes.TrimLeft(text, "# ")))
	reader.FieldsPerRecord = -1
	reader.LazyQuotes = true

	rows, err := reader.ReadAll()
	hasColumn := func(name string) bool { return slices.Contains(rows[0], name) }
	if err != nil || len(rows) == 0 || !xslices.All([]string{"pxname", "svname", "status"}, hasColumn) {
		return haproxyStats{}, errors.New("the response is not in HAProxy's CSV format")
	}
	header := rows[0]

	stats := haproxyStats{servers: []haproxyServer{}}
	for _, row := range rows[1:] {
		fields := map[string]string{}
		for i, column := range header[:min(len(header), len(row))] {
			fields[column] = row[i]
		}

		if usage := parseHAProxyUsage(fields); usage.isSaturated() {
			stats.saturated = append(stats.saturated, usage)
		}
		if name := fields["svname"]; name != frontendRow && name != backendRow {
			stats.servers = append(stats.servers, parseHAProxyServer(fields))
		}
	}
	return stats, nil
}

// parseHAProxyServer returns the server in a row of the statistics.
func parseHAProxyServer(fields map[string]string) haproxyServer {
	server := haproxyServer{
		Proxy:       fields["pxname"],
		Name:        fields["svname"],
		Address:     fields["addr"],
		Status:      fields["status"],
		CheckStatus: fields["check_status"],
	}
	if seconds, err := strconv.ParseUint(fields["lastchg"], 10, 32); err == nil {
		server.StatusAge = new(time.Duration(seconds) * time.Second)
	}
	return server
}

// parseHAProxyUsage returns the connections in a row of the statistics. A column that does not apply is empty.
func parseHAProxyUsage(fields map[string]string) haproxyUsage {
	count := func(column string) int { return max(0, parseCount([]byte(fields[column]))) }
	usage := haproxyUsage{Proxy: fields["pxname"], Name: fields["svname"], Sessions: count("scur"), Queued: count("qcur")}

	// For a backend, the column slim holds fullconn. That limits nothing, and is a tenth of maxconn by default.
	if usage.Name != backendRow {
		usage.Limit = count("slim")
	}
	return usage
}
