package replica

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/probe/dial"
)

// replicationFeatureName is the name under which the manual tells administrators to look for replication in the licence.
const replicationFeatureName = "ha_basic"

const (
	maxBrokers = 32
	// brokerDialTimeout limits the test connection to a Kafka broker. It is ample within the platform's network.
	brokerDialTimeout = 5 * time.Second
)

// licenceData is Carbonio's licence, without its secret token.
type licenceData struct {
	Type string `json:"type,omitempty"` // Type is "Purchased", "Trial" or "None".
	// Included is whether the licence enables mailbox replication. It is nil if the licence does not mention it.
	Included *bool `json:"included,omitempty"`
	// Quantity is the number of accounts that may be replicated, or 0 if no limit is known.
	Quantity    int       `json:"quantity,omitempty"`
	Expired     bool      `json:"expired,omitempty"`
	NotYetValid bool      `json:"early,omitempty"`
	Ends        time.Time `json:"ends,omitzero"`
	Accounts    int       `json:"accounts"`
	Seats       int       `json:"seats"`
}

// observeLicence returns the parts of the licence that replication depends on.
func observeLicence(ctx context.Context, host checks.Host, _ checks.Target[licenceParams]) (licenceData, error) {
	licence, err := carbonio.ReadLicenceWithGrants(ctx, host)
	if err != nil {
		return licenceData{}, err
	}

	data := licenceData{
		Type:        licence.Type,
		Expired:     licence.Expired,
		NotYetValid: licence.NotYetValid,
		Ends:        licence.Ends,
		Accounts:    licence.Accounts,
		Seats:       licence.Seats,
	}
	if grant, found := licence.FindGrant(carbonio.ReplicationGrantNames...); found {
		data.Included = &grant.Enabled
		data.Quantity = grant.Quantity
	}
	return data, nil
}

// replicationServiceData is the state of the replication service on one mailstore.
type replicationServiceData struct {
	Running bool `json:"running"`
	// StartError is Carbonio's explanation of why the service cannot start.
	StartError string `json:"because,omitempty"`
}

// observeReplicationService returns the state of the local replication service.
func observeReplicationService(
	ctx context.Context, host checks.Host, target checks.Target[replicationServiceParams],
) (replicationServiceData, error) {
	var reply struct {
		Services map[string]struct {
			Running    *bool  `json:"running"`
			StartError string `json:"could_not_start_because"`
		} `json:"services"`
	}
	answer, err := carbonio.QueryJSON(ctx, host, &reply, target.Ask.Command, "getServices")
	if err != nil {
		return replicationServiceData{}, err
	}

	module := reply.Services["module"]
	if module.Running == nil {
		return replicationServiceData{}, answer.Unexpected("did not report whether its module is running")
	}
	return replicationServiceData{
		Running:    *module.Running,
		StartError: checks.TruncateErrorDetail(module.StartError),
	}, nil
}

// brokersData lists the Kafka brokers in Carbonio's configuration.
type brokersData struct {
	Brokers []configuredBroker `json:"brokers,omitempty"`
}

// configuredBroker is a Kafka broker, with the outcome of a connection to it from this mailstore.
type configuredBroker struct {
	// Address is the broker as it is configured, such as "svc1.example.com:9092".
	Address string       `json:"address"`
	Contact peer.Contact `json:"contact"`
	// DialError is set if the connection failed for a reason that does not show whether the broker is up.
	DialError string `json:"unseen,omitempty"`
}

// observeBrokers connects to each Kafka broker in Carbonio's configuration, and returns the outcomes.
func observeBrokers(ctx context.Context, host checks.Host, _ targetWithoutParams) (brokersData, error) {
	setting, err := carbonio.ReadAttribute(ctx, host, "brokers", "global")
	if err != nil {
		return brokersData{}, err
	}
	addresses, err := parseBrokers(setting)

	ctx, cancel := context.WithTimeout(ctx, brokerDialTimeout)
	defer cancel()

	brokers := make([]configuredBroker, len(addresses))
	var connections sync.WaitGroup
	for i, address := range addresses {
		connections.Go(func() { brokers[i] = dialBroker(ctx, host, address) })
	}
	connections.Wait()
	return brokersData{Brokers: brokers}, err
}

// dialBroker opens and closes a connection to a broker, and returns the outcome.
func dialBroker(ctx context.Context, host checks.Host, address string) configuredBroker {
	contact, err := dial.Once(ctx, host.Network, "tcp", address)

	broker := configuredBroker{Address: address, Contact: contact}
	if err != nil {
		broker.DialError = checks.ClassifyError(err).String()
	}
	return broker
}

// parseBrokers returns the "host:port" addresses in the value of Carbonio's setting "brokers".
func parseBrokers(setting string) ([]string, error) {
	addresses := strings.FieldsFunc(setting, func(r rune) bool { return strings.ContainsRune(" \t\r\n,\"'", r) })
	for _, address := range addresses {
		_, port, splitErr := net.SplitHostPort(address)
		_, portErr := strconv.ParseUint(port, 10, 16)
		if splitErr != nil || portErr != nil {
			return nil, fmt.Errorf("carbonio config get global brokers did not return a list of brokers: %s",
				checks.TruncateErrorDetail(strings.TrimSpace(setting)))
		}
	}

	if len(addresses) > maxBrokers {
		return nil, fmt.Errorf("carbonio config get global brokers returned too many brokers (%d)", len(addresses))
	}
	return addresses, nil
}

// countGlobalAdministrators returns the number of active global administrators, who receive Carbonio's notifications.
func countGlobalAdministrators(ctx context.Context, host checks.Host, _ targetWithoutParams) (int, error) {
	names, err := searchLDAPAccounts(ctx, host, "(&(zimbraIsAdminAccount=TRUE)(zimbraAccountStatus=active))")
	return len(names), err
}

// searchLDAPAccounts returns the set of accounts and resources that match an LDAP filter, in lower case.
func searchLDAPAccounts(ctx context.Context, host checks.Host, filter string) (map[string]bool, error) {
	answer, err := carbonio.Query(ctx, host, "prov", "-l", "sa", filter, "types", "accounts,resources")
	if err != nil {
		return nil, err
	}
	if err := answer.RequireSuccess(); err != nil {
		return nil, err
	}

	names := map[string]bool{}
	for line := range strings.Lines(strings.ToLower(answer.Output)) {
		name := strings.TrimSpace(line)
		if name == "" {
			continue
		}
		if !strings.Contains(name, "@") || strings.ContainsAny(name, " \t") {
			return nil, answer.Unexpected("returned something other than a list of accounts: %s", checks.TruncateErrorDetail(name))
		}
		names[name] = true
	}
	return names, nil
}
