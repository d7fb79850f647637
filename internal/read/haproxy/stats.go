// Package haproxy reads the statistics of the HAProxy through which a node of an HA platform reaches PostgreSQL and LDAP.
package haproxy

import (
	"bytes"
	"encoding/csv"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/internal/x/xslices"
)

// Carbonio's playbook serves the statistics on this port and path.
const (
	StatsPort = 7000
	StatsPath = "/;csv"
)

// In HAProxy's statistics, the rows for a whole section have these names.
const (
	FrontendRow = "FRONTEND"
	BackendRow  = "BACKEND"
)

// A Usage holds the connections of one frontend, backend or server.
type Usage struct {
	Proxy    string `json:"proxy"`
	Name     string `json:"name"`
	Sessions int    `json:"sessions,omitempty"`
	// Limit is the value of maxconn, or 0 if there is none.
	Limit  int `json:"limit,omitempty"`
	Queued int `json:"queued,omitempty"`
}

// IsSaturated reports whether new clients have to wait.
func (u Usage) IsSaturated() bool { return u.Queued > 0 || u.Limit > 0 && u.Sessions >= u.Limit }

// A Server is a server to which HAProxy forwards connections, as listed in HAProxy's statistics.
type Server struct {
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

// LastCheck returns CheckStatus without the asterisk that marks a check in progress.
func (s Server) LastCheck() string { return strings.TrimPrefix(s.CheckStatus, "* ") }

// HasTimedOut reports whether the last health check ran out of time.
func (s Server) HasTimedOut() bool { return strings.HasSuffix(s.LastCheck(), "TOUT") }

// CannotReachServer reports whether the health check got no HTTP status at all, because the connection failed (L4),
// TLS failed (L6), or the reply was not HTTP.
func (s Server) CannotReachServer() bool {
	return slices.Contains([]string{"L4CON", "L4TOUT", "L6RSP", "L6TOUT", "L7RSP", "SOCKERR"}, s.LastCheck())
}

// IsDisabled reports whether HAProxy would send the server no new clients even if its health check passed.
func (s Server) IsDisabled() bool {
	return strings.HasPrefix(s.Status, "MAINT") || strings.HasPrefix(s.Status, "DRAIN")
}

// IsOutOfService reports whether HAProxy sends the server no new clients.
func (s Server) IsOutOfService() bool {
	return !strings.HasPrefix(s.Status, "UP") && s.Status != "no check"
}

// IsTransitioning reports whether the server's status is about to change. A server with the status "UP 1/3" goes down
// if its next health checks fail. A server with the status "DOWN 1/2" comes up if they pass
// (https://docs.haproxy.org/2.8/management.html#9.1).
func (s Server) IsTransitioning() bool { return strings.Contains(s.Status, "/") }

// Stats holds the servers in HAProxy's statistics, and the rows that are saturated.
type Stats struct {
	Servers   []Server
	Saturated []Usage
}

// ParseStats decodes HAProxy's CSV statistics. They have a header with the column names, and then one row for
// each frontend, backend and server.
func ParseStats(text []byte) (Stats, error) {
	reader := csv.NewReader(bytes.NewReader(bytes.TrimLeft(text, "# ")))
	reader.FieldsPerRecord = -1
	reader.LazyQuotes = true

	rows, err := reader.ReadAll()
	hasColumn := func(name string) bool { return slices.Contains(rows[0], name) }
	if err != nil || len(rows) == 0 || !xslices.All([]string{"pxname", "svname", "status"}, hasColumn) {
		return Stats{}, errors.New("the response is not in HAProxy's CSV format")
	}
	header := rows[0]

	stats := Stats{Servers: []Server{}}
	for _, row := range rows[1:] {
		fields := map[string]string{}
		for i, column := range header[:min(len(header), len(row))] {
			fields[column] = row[i]
		}

		if usage := parseUsage(fields); usage.IsSaturated() {
			stats.Saturated = append(stats.Saturated, usage)
		}
		if name := fields["svname"]; name != FrontendRow && name != BackendRow {
			stats.Servers = append(stats.Servers, parseServer(fields))
		}
	}
	return stats, nil
}

// parseServer returns the server in a row of the statistics.
func parseServer(fields map[string]string) Server {
	server := Server{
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

// parseUsage returns the connections in a row of the statistics. A column that does not apply is empty.
func parseUsage(fields map[string]string) Usage {
	count := func(column string) int {
		n, _ := strconv.ParseUint(fields[column], 10, 31)
		return int(n)
	}
	usage := Usage{Proxy: fields["pxname"], Name: fields["svname"], Sessions: count("scur"), Queued: count("qcur")}

	// For a backend, the column slim holds fullconn. That limits nothing, and is a tenth of maxconn by default.
	if usage.Name != BackendRow {
		usage.Limit = count("slim")
	}
	return usage
}
