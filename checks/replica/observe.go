package replica

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/peer"
)

// A licence is what Carbonio says of its own, without the token.
type licence struct {
	Type     string    `json:"type,omitempty"`     // "Purchased", "Trial", "None"
	Included *bool     `json:"included,omitempty"` // the module that replicates mailboxes; nil where it is not listed
	Quantity int       `json:"quantity,omitempty"` // accounts that may be replicated; 0: no limit is known
	Expired  bool      `json:"expired,omitempty"`
	Early    bool      `json:"early,omitempty"` // not valid yet
	Ends     time.Time `json:"ends,omitzero"`
	Accounts int       `json:"accounts"`
	Seats    int       `json:"seats"`
}

// The names of the module: as an add-on of newer licences, as a feature, and as a module of older ones.
const (
	addonName   = "replica_addon"
	featureName = "ha_basic"
	moduleName  = "ZxHA"
)

func observeLicence(ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (licence, error) {
	var in struct {
		Type, AuthenticationToken   string
		Expired, NotYetValid        bool
		DateEnd                     moment
		AccountCount, LicensedUsers quantity
		Features                    []struct {
			Name     string
			Quantity quantity
			Enabled  bool
		}
		Editions []struct {
			Name     string
			Quantity quantity
		}
		Modules map[string]struct {
			Quantity quantity
			Licensed bool
		}
	}
	err := carbonio.RunJSON(ctx, host, &in, "core", "getLicenseInfo")
	host.RegisterSecret(in.AuthenticationToken)
	if err != nil {
		return licence{}, err
	}
	out := licence{
		Type: in.Type, Expired: in.Expired, Early: in.NotYetValid, Ends: time.Time(in.DateEnd),
		Accounts: int(in.AccountCount), Seats: int(in.LicensedUsers),
	}
	for _, e := range in.Editions {
		if active := e.Quantity > 0; active && e.Name == addonName { // as the admin panel reads it
			out.Included, out.Quantity = &active, int(e.Quantity)
		}
	}
	if m, listed := in.Modules[moduleName]; listed {
		out.Included, out.Quantity = &m.Licensed, int(m.Quantity)
	}
	for _, f := range in.Features {
		if f.Name == featureName {
			out.Included, out.Quantity = &f.Enabled, int(f.Quantity)
		}
	}
	return out, nil
}

// A quantity is a number of a licence: 99, "99" or "unlimited".
type quantity int

// UnmarshalJSON reads it. What is no number is 0.
func (q *quantity) UnmarshalJSON(text []byte) error {
	n, _ := strconv.Atoi(strings.Trim(string(text), `"`))
	*q = quantity(n)
	return nil
}

// A moment is a date as Carbonio's licence has it: milliseconds since 1970, or a text.
type moment time.Time

// UnmarshalJSON reads it. A licence without an end has none, or 0.
func (m *moment) UnmarshalJSON(text []byte) error {
	word := strings.Trim(string(text), `"`)
	if ms, err := strconv.ParseInt(word, 10, 64); err == nil && ms > 0 {
		*m = moment(time.UnixMilli(ms).UTC())
		return nil
	}
	if word == "" || word == "0" || word == "null" {
		return nil
	}
	for _, layout := range []string{time.RFC3339, time.DateTime, time.DateOnly} {
		if t, err := time.Parse(layout, word); err == nil {
			*m = moment(t)
			return nil
		}
	}
	return fmt.Errorf("%q is no date that is known", checks.TruncateDetail(word))
}

// A state is that of the service that replicates.
type state struct {
	Running bool `json:"running"`
	// Because is Carbonio's word for why it cannot be started.
	Because string `json:"because,omitempty"`
}

func observeModule(ctx context.Context, host checks.Host, t checks.Target[namespace]) (state, error) {
	var in struct {
		Services map[string]struct {
			Running *bool  `json:"running"`
			Because string `json:"could_not_start_because"`
		} `json:"services"`
	}
	if err := carbonio.RunJSON(ctx, host, &in, t.Ask.Command, "getServices"); err != nil {
		return state{}, err
	}
	module := in.Services["module"]
	if module.Running == nil {
		return state{}, fmt.Errorf("carbonio %s getServices does not say whether its module runs", t.Ask.Command)
	}
	return state{*module.Running, checks.TruncateDetail(module.Because)}, nil
}

// A setting is the list of brokers that Carbonio has, each as this mailstore reaches it.
type setting struct {
	Brokers []endpoint `json:"brokers,omitempty"`
}

type endpoint struct {
	Address string       `json:"address"` // as it is written: "svc1.example.com:9092"
	Contact peer.Contact `json:"contact"`
	Unseen  string       `json:"unseen,omitempty"` // why it was not dialled, or to no avail
}

// maxBrokers bounds how many brokers are dialled.
const maxBrokers = 32

func observeBrokers(ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (setting, error) {
	text, err := carbonio.ReadAttribute(ctx, host, "brokers", "global")
	if err != nil {
		return setting{}, err
	}
	addresses, err := parseBrokers(text)
	out := setting{make([]endpoint, len(addresses))}
	ctx, cancel := context.WithTimeout(ctx, dialTime)
	defer cancel()
	var wg sync.WaitGroup
	for i, address := range addresses {
		wg.Go(func() { out.Brokers[i] = dial(ctx, host, address) })
	}
	wg.Wait()
	return out, err
}

// dialTime is plenty for one connection within a platform.
const dialTime = 5 * time.Second

func dial(ctx context.Context, host checks.Host, address string) endpoint {
	conn, err := host.Network.Dial(ctx, "tcp", address)
	if err == nil {
		conn.Close()
	}
	e := endpoint{Address: address}
	if e.Contact, err = peer.ClassifyDialError(ctx, err); err != nil {
		e.Unseen = checks.ClassifyError(err).String()
	}
	return e
}

// parseBrokers reads the value of the setting: a list of addresses and ports.
func parseBrokers(text string) ([]string, error) {
	var out []string
	for _, word := range strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(" \t\r\n,\"'", r) }) {
		_, port, err := net.SplitHostPort(word)
		_, number := strconv.ParseUint(port, 10, 16)
		if err != nil || number != nil {
			return nil, fmt.Errorf("carbonio config get global brokers printed no list of brokers: %s", checks.TruncateDetail(strings.TrimSpace(text)))
		}
		out = append(out, word)
	}
	if len(out) > maxBrokers {
		return nil, fmt.Errorf("carbonio config get global brokers lists %d brokers", len(out))
	}
	return out, nil
}

// observeAdministrators counts the global administrators that could read a notification.
func observeAdministrators(ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (int, error) {
	names, err := search(ctx, host, "(&(zimbraIsAdminAccount=TRUE)(zimbraAccountStatus=active))")
	return len(names), err
}

// search lists the accounts that the directory has for a filter, in lower case.
func search(ctx context.Context, host checks.Host, filter string) (map[string]bool, error) {
	text, err := carbonio.Run(ctx, host, "prov", "-l", "sa", filter, "types", "accounts,resources")
	if err != nil {
		return nil, err
	}
	names := map[string]bool{}
	for line := range strings.Lines(strings.ToLower(text)) {
		name := strings.TrimSpace(line)
		if name == "" {
			continue
		}
		if !strings.Contains(name, "@") || strings.ContainsAny(name, " \t") {
			return nil, errors.New("carbonio prov sa printed something else than accounts: " + checks.TruncateDetail(name))
		}
		names[name] = true
	}
	return names, nil
}

// A flag is yes or no, written as such or as a word.
type flag bool

// UnmarshalJSON reads it.
func (f *flag) UnmarshalJSON(text []byte) error {
	switch strings.ToLower(strings.Trim(string(text), `"`)) {
	case "true":
		*f = true
	case "false", "null":
		*f = false
	default:
		return fmt.Errorf("%s is neither true nor false", checks.TruncateDetail(string(text)))
	}
	return nil
}
