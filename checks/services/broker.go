package services

import (
	"cmp"
	"context"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/meshdef"
	"carbonio-check/internal/words/amount"
)

const (
	// brokerMetricsAddress is where the plugin rabbitmq_prometheus serves metrics. Carbonio enables the plugin, and
	// leaves it on its default port of all addresses.
	brokerMetricsAddress = "127.0.0.1:15692"
	// defaultAMQPAddress is where Carbonio's rabbitmq.conf has the broker accept clients.
	defaultAMQPAddress = "127.78.0.18:10000"
	// maxBrokerMetricsBytes limits the response, which has about 100 KB unless it lists every queue.
	maxBrokerMetricsBytes = 16 << 20
)

// brokerAlarm is a condition under which RabbitMQ stops accepting messages or connections.
type brokerAlarm struct {
	name string
	// metric is 1 while the alarm is in effect. valueMetric and limitMetric are the numbers that RabbitMQ compares.
	metric, valueMetric, limitMetric string
	// effect completes the sentence "the message broker on NODE …".
	effect string
	// valueName describes valueMetric, and limitName describes limitMetric.
	valueName, limitName string
	remedy               checks.Remedy
}

const (
	brokerDiskAlarmName       = "disk alarm"
	brokerDescriptorAlarmName = "file descriptor alarm"
)

var brokerAlarms = []brokerAlarm{
	{
		name:        brokerDiskAlarmName,
		metric:      "rabbitmq_alarms_free_disk_space_watermark",
		valueMetric: "rabbitmq_disk_space_available_bytes",
		limitMetric: "rabbitmq_disk_space_available_limit_bytes",
		effect:      "is low on disk space and is not accepting messages",
		valueName:   "free",
		limitName:   "at least",
		remedy: checks.Fixf("Free up space on the broker's disk, or correct disk_free_limit if it is too high.").
			InspectHere("df -h /var/lib/carbonio-message-broker\ngrep -r disk_free_limit " + brokerConfigDir),
	},
	{
		name:        "memory alarm",
		metric:      "rabbitmq_alarms_memory_used_watermark",
		valueMetric: "rabbitmq_process_resident_memory_bytes",
		limitMetric: "rabbitmq_resident_memory_limit_bytes",
		effect:      "has reached its memory limit and is not accepting messages",
		valueName:   "in use",
		limitName:   "less than",
		remedy: checks.Fixf("If messages are accumulating for a stopped service, start that service. Otherwise, raise vm_memory_high_watermark if it is too low.").
			InspectHere(listUnitsCommand + "\ngrep -r vm_memory_high_watermark " + brokerConfigDir),
	},
	{
		name:   brokerDescriptorAlarmName,
		metric: "rabbitmq_alarms_file_descriptor_limit",
		effect: "has run out of file descriptors and is not accepting new connections",
		remedy: checks.Fixf("Find the client that opens too many connections, or raise LimitNOFILE for the unit.").
			InspectHere("systemctl show -p LimitNOFILE %s", programs.Broker.Unit),
	},
}

// brokerConfigDir holds rabbitmq.conf. RabbitMQ also reads any other *.conf file there.
const brokerConfigDir = "/etc/carbonio/message-broker/conf.d"

// brokerMetrics is the broker's response to a request for its metrics.
type brokerMetrics struct {
	peer.Contact
	Status int `json:"status,omitempty"`
	// Values holds the metrics that brokerAlarms lists.
	Values map[string]float64 `json:"values,omitempty"`
	// AMQPAddress is the address in the broker's Consul service definition. It is empty if there is none, and in
	// observations of 0.4.0.
	AMQPAddress string `json:"amqp_address,omitempty"`
}

func (m brokerMetrics) amqpAddress() string { return cmp.Or(m.AMQPAddress, defaultAMQPAddress) }

// brokerTargets returns the local node if it has the broker's unit or its Consul service definition.
func brokerTargets(scope checks.Scope, host checks.Host) ([]targetWithoutParams, error) {
	isDefined, _ := host.Exists(meshdef.Dir + "/" + programs.Broker.Unit + ".hcl")
	if hasUnit, err := hasUnitFile(host, programs.Broker.Unit); !isDefined && !hasUnit {
		return nil, err
	}
	return checks.ThisNode(scope, host)
}

// observeBrokerMetrics returns the state of the broker's alarms. Unlike the management API, the metrics need no login.
func observeBrokerMetrics(ctx context.Context, host checks.Host, _ targetWithoutParams) (brokerMetrics, error) {
	ctx, cancel := checks.WithTimeFraction(ctx, 0.9)
	defer cancel()

	client := peer.NewHTTPClient(host.Network, maxBrokerMetricsBytes, 0)
	defer client.Close()

	response, err := client.Get(ctx, "http://"+brokerMetricsAddress+"/metrics", nil)
	if err != nil {
		contact, err := classifyRequestError(ctx, err)
		return brokerMetrics{Contact: contact, AMQPAddress: findAMQPAddress(host)}, err
	}
	return brokerMetrics{
		State:       peer.Open,
		Status:      response.Status,
		Values:      parseBrokerMetrics(string(response.Body)),
		AMQPAddress: findAMQPAddress(host),
	}, nil
}

// findAMQPAddress returns the address at which Consul checks the broker, or "" if no readable definition has one.
func findAMQPAddress(host checks.Host) string {
	definitions, _ := meshdef.Read(host)
	for _, service := range definitions {
		if service.Name == programs.Broker.Unit {
			return service.TCPAddress
		}
	}
	return ""
}

// parseBrokerMetrics returns the values of the metrics that brokerAlarms lists, from Prometheus' text format.
func parseBrokerMetrics(text string) map[string]float64 {
	values := map[string]float64{}
	for line := range strings.Lines(text) {
		name, number, _ := strings.Cut(strings.TrimSpace(line), " ")
		isWanted := name != "" && slices.ContainsFunc(brokerAlarms, func(alarm brokerAlarm) bool {
			return name == alarm.metric || name == alarm.valueMetric || name == alarm.limitMetric
		})
		if !isWanted {
			continue
		}

		// RabbitMQ reports NaN for a value that it has not measured yet.
		if value, err := strconv.ParseFloat(number, 64); err == nil && !math.IsNaN(value) && !math.IsInf(value, 0) {
			values[name] = value
		}
	}
	return values
}

// judgeBroker returns a failure for each alarm that is in effect, or else one finding on the broker.
func (nodes servicesByNode) judgeBroker(result checks.LocalResult[brokerMetrics]) []checks.Finding {
	node := result.Vantage
	metrics, _ := result.Data()

	var findings []checks.Finding
	for _, alarm := range brokerAlarms {
		if metrics.Values[alarm.metric] > 0 {
			findings = append(findings, alarm.failure(result, metrics))
		}
	}
	if len(findings) > 0 {
		return findings
	}

	target := checks.ServiceTarget(programs.Broker.Unit, node)
	unitRef := programs.Broker.Ref(node)
	// RabbitMQ 4 has no alarm for file descriptors, so only the first two alarms are required.
	_, hasDiskAlarm := metrics.Values[brokerAlarms[0].metric]
	_, hasMemoryAlarm := metrics.Values[brokerAlarms[1].metric]

	var finding checks.Finding
	switch {
	case !result.Proof().IsComplete():
		finding = brokerCheck.UnknownFromProbe(result, target)
	case hasDiskAlarm && hasMemoryAlarm:
		finding = brokerCheck.Pass(result, target, "the message broker on %s reports no alarms", node)
	case nodes.isInTransition(unitRef):
		finding = brokerCheck.Skip(result, target, "the message broker on %s is starting", node)
	case metrics.State == peer.Refused, metrics.Status == http.StatusUnauthorized, metrics.Status == http.StatusNotFound:
		finding = brokerCheck.Skip(result, target, "the message broker's metrics are not available at %s", brokerMetricsAddress)
	case metrics.State == peer.Open:
		finding = brokerCheck.Unknown(result, target, "the response from %s (HTTP %s) does not include the message broker's alarms",
			brokerMetricsAddress, strconv.Itoa(metrics.Status))
	default:
		finding = brokerCheck.Unknown(result, target, "the message broker's metrics endpoint %s %s", brokerMetricsAddress, metrics.Contact).
			CausedBy(unitRef, portsCheck.Ref(checks.ServiceTarget(metrics.amqpAddress(), node))).
			CausedBy(dataDiskRefs(programs.Broker.Unit, node)...)
	}
	return []checks.Finding{finding}
}

// failure returns the finding for an alarm that is in effect.
func (a brokerAlarm) failure(result checks.LocalResult[brokerMetrics], metrics brokerMetrics) checks.Finding {
	node := result.Vantage
	finding := brokerCheck.Fail(result, checks.ServiceTarget(a.name, node),
		"the message broker on %s %s (%s)", node, a.effect, a.name).
		WithRemedy(a.remedy)
	finding.Units, finding.ExplainsUnits = []string{programs.Broker.Unit}, true

	value, hasValue := metrics.Values[a.valueMetric]
	limit, hasLimit := metrics.Values[a.limitMetric]
	if hasValue && hasLimit {
		finding = finding.Got("%s %s", amount.Size(value), a.valueName).Want("%s %s", a.limitName, amount.Size(limit))
	}

	switch a.name {
	case brokerDiskAlarmName:
		finding = finding.CausedBy(dataDiskRefs(programs.Broker.Unit, node)...)
	case brokerDescriptorAlarmName:
		finding = finding.WithRemedy(a.remedy.InspectHere("ss -tnp dst %s", metrics.amqpAddress()))
	}
	return finding
}
