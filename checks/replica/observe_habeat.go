package replica

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/read/logtail"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
)

const (
	habeatTimerUnit = "habeat.timer"
	habeatLogPath   = "/var/log/habeat.log"
	// habeatPromotingRole is the only value of habeat's role setting with which habeat promotes replicas.
	habeatPromotingRole = "appserver"
	// habeatConsulProvider is the provider name that makes the failover tool habeat consult Consul when a ping is lost.
	habeatConsulProvider = "consul"

	// rotatedLogPeriod is the age up to which a rotated log may show the last run.
	rotatedLogPeriod = 7 * 24 * time.Hour
	// maxLogTailBytes limits how much of the end of habeat's log is read. It covers a few hundred runs.
	maxLogTailBytes    = 64 << 10
	maxMemberListBytes = 4 << 20
)

// habeatData describes habeat on this node. habeat is a tool that pings a mailstore and, if the mailstore is lost,
// promotes the replicas of its accounts.
type habeatData struct {
	Role string `json:"role"`
	// Side is habeat's setting "whoami". Only the side "secondary" promotes replicas; "primary" never does.
	Side string `json:"self"`
	// Watched is the name of the mailstore that habeat pings.
	Watched string `json:"watched,omitempty"`
	// Provider is the system, such as "consul", that habeat consults after a lost ping to confirm that the mailstore is
	// down.
	Provider string `json:"witness,omitempty"`
	// Address is the IP address of the watched mailstore.
	Address string       `json:"address,omitempty"`
	Timer   systemd.Unit `json:"timer"`
	// LastRun is the time at which habeat last finished a run. If it is unknown, LogError holds the reason.
	LastRun  time.Time    `json:"ran,omitzero"`
	LogError string       `json:"log,omitempty"`
	Locks    []habeatLock `json:"locks,omitempty"`
	// AnswersPing is whether the watched mailstore responds to ping, or nil if that is unknown.
	AnswersPing *bool                 `json:"alive,omitempty"`
	Member      mailstoreConsulStatus `json:"member,omitzero"`
}

// habeatLock is a file in which the failover tool habeat records a failover step that it has already taken.
type habeatLock struct {
	Path  string    `json:"path"`
	Since time.Time `json:"since"`
}

// mailstoreConsulStatus is the state of the watched mailstore in the member list that Consul shows to habeat.
type mailstoreConsulStatus struct {
	// Listed is the total number of members in the list.
	Listed int  `json:"listed"`
	Alive  bool `json:"alive,omitempty"`
	// Status is the HTTP status, if Consul returned an error instead of a list.
	Status     int    `json:"status,omitempty"`
	QueryError string `json:"unseen,omitempty"`
}

// habeatConfig is the content of habeat.yml, by section and key.
type habeatConfig map[string]map[string]any

// value returns a setting as text, or "" if it is not set.
func (c habeatConfig) value(section, key string) string {
	if value := c[section][key]; value != nil {
		return strings.TrimSpace(fmt.Sprint(value))
	}
	return ""
}

// observeHabeat returns habeat's configuration, timer, last run and lock files. If habeat promotes replicas on this
// node, the probe also repeats habeat's own tests of the watched mailstore.
func observeHabeat(ctx context.Context, host checks.Host, target targetWithoutParams) (habeatData, error) {
	config, err := readHabeatConfig(host, target.Name)
	if err != nil {
		return habeatData{}, err
	}
	host.RegisterSecret(config.value("consul", "token"))

	watchedSection := config.value("local", "dc_check")
	data := habeatData{
		Role:     config.value("local", "role"),
		Side:     config.value("local", "whoami"),
		Provider: config.value("local", "provider"),
		Watched:  config.value(watchedSection, "appserver_vmname"),
		Address:  config.value(watchedSection, "appserver_ip"),
	}
	if data.Role == "" {
		return habeatData{}, fmt.Errorf("%s does not set a role", target.Name)
	}

	units, err := systemd.Show(ctx, host, habeatTimerUnit)
	if err != nil {
		return data, err
	}
	data.Timer = units[0]

	if data.LastRun, err = findLastHabeatRun(ctx, host); err != nil {
		data.LogError = err.Error()
	}
	if data.Locks, err = findHabeatLocks(host, config); err != nil || data.Role != habeatPromotingRole {
		return data, err
	}

	if address, err := netip.ParseAddr(data.Address); err == nil {
		if ping, err := host.Network.Ping(ctx, address, 3); err == nil {
			data.AnswersPing = new(ping.Received > 0)
		}
	}
	if data.Provider == habeatConsulProvider {
		agentAddress := net.JoinHostPort(config.value("consul", "hostname"), config.value("consul", "port"))
		data.Member = queryMailstoreConsulStatus(ctx, host, agentAddress, data.Watched)
	}
	return data, ctx.Err()
}

// readHabeatConfig returns the parsed configuration file of habeat.
func readHabeatConfig(host checks.Host, path string) (habeatConfig, error) {
	content, err := host.ReadFile(path)
	if err != nil {
		return nil, err
	}

	var config habeatConfig
	document, err := platform.ParseYAML([]byte(content))
	if err != nil || document == nil || platform.DecodeYAML(document, &config) != nil {
		// The parser's error is dropped, because it may quote a secret from the file.
		return nil, fmt.Errorf("%s is not valid YAML for habeat", path)
	}
	return config, nil
}

// findHabeatLocks returns those of habeat's three configured lock files that exist. habeat appends the value of its
// role setting, such as "appserver", to the names of two of these files.
func findHabeatLocks(host checks.Host, config habeatConfig) ([]habeatLock, error) {
	roleSuffix := "-" + config.value("local", "role")
	paths := []string{
		config.value("local", "checkDownFile") + roleSuffix,
		config.value("local", "checkPromotionFile") + roleSuffix,
		config.value("local", "checkRestartReplicaFile"),
	}

	var locks []habeatLock
	for _, path := range paths {
		if !strings.HasPrefix(path, "/") {
			continue // This lock file is not configured.
		}

		info, err := fs.Stat(host.Files, strings.TrimPrefix(path, "/"))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return locks, err
		}
		locks = append(locks, habeatLock{Path: path, Since: info.ModTime().UTC()})
	}
	return locks, nil
}

// habeatLogLinePattern matches a line that habeat.py logs. Its timestamp is in local time, without a time zone.
var habeatLogLinePattern = lazyregexp.New(`(?m)^(\d{4}-\d\d-\d\d \d\d:\d\d:\d\d),\d+ (.*)$`)

// findLastHabeatRun returns when habeat last finished a run, which is the time of the last STOP line in its log. The
// log's timestamps have no time zone, so only differences between them are usable. The log's last line was written at
// the file's modification time. The function subtracts from that time the gap between the STOP line and the last line.
func findLastHabeatRun(ctx context.Context, host checks.Host) (time.Time, error) {
	query := logtail.Query{Path: habeatLogPath, Now: time.Now(), Period: rotatedLogPeriod, MaxBytes: maxLogTailBytes}
	log, err := logtail.ReadText(ctx, host.Files, query)
	if err != nil {
		return time.Time{}, err
	}

	lines := habeatLogLinePattern.FindAllStringSubmatch(log.Content, -1)
	for _, line := range slices.Backward(lines) {
		timestamp, message := line[1], line[2]
		if !strings.Contains(message, "STOP Check HA habeat") {
			continue
		}

		stopTime, stopErr := time.Parse(time.DateTime, timestamp)
		lastTime, lastErr := time.Parse(time.DateTime, lines[len(lines)-1][1])
		return log.Modified.UTC().Add(stopTime.Sub(lastTime)), errors.Join(stopErr, lastErr)
	}

	if log.Omission != "" {
		return time.Time{}, fmt.Errorf("%s contains no completed run since its rotation, and %s", habeatLogPath, log.Omission.Describe())
	}
	if log.IsCut {
		return time.Time{}, fmt.Errorf("the last %s of %s contain no completed run", amount.BinarySize(maxLogTailBytes), habeatLogPath)
	}
	return time.Time{}, fmt.Errorf("%s contains no completed run", habeatLogPath)
}

// queryMailstoreConsulStatus looks up the watched mailstore in Consul's member list, exactly as habeat does after a
// lost ping (modules/provider/consul.py). habeat treats a mailstore that is not listed as lost. habeat never sends the
// Consul token from its configuration file.
func queryMailstoreConsulStatus(
	ctx context.Context, host checks.Host, agentAddress, watched string,
) mailstoreConsulStatus {
	client := peer.NewHTTPClient(host.Network, maxMemberListBytes, 0)
	defer client.Close()

	response, err := client.Get(ctx, "http://"+agentAddress+"/v1/agent/members", nil)
	if err != nil {
		return mailstoreConsulStatus{QueryError: checks.ClassifyError(err).String()}
	}
	if response.Status != http.StatusOK {
		return mailstoreConsulStatus{Status: response.Status}
	}

	var members []struct {
		Name   string
		Status int
	}
	if err := response.DecodeJSON(&members); err != nil {
		return mailstoreConsulStatus{QueryError: err.Error()}
	}

	const statusAlive = 1
	for _, member := range members {
		name := strings.ReplaceAll(strings.ReplaceAll(member.Name, "agent-", ""), "server-", "")
		if name == strings.ReplaceAll(watched, ".", "-") {
			return mailstoreConsulStatus{Listed: len(members), Alive: member.Status == statusAlive}
		}
	}
	return mailstoreConsulStatus{Listed: len(members)}
}
