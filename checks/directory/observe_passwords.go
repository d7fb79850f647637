package directory

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/platform"
)

// An account is what a service of Carbonio logs in to the directory as.
type account struct {
	key   string // of its password, in the local configuration
	dn    string
	users []platform.Component // on other nodes the password is not used, and may be anything
	stops string
	minor bool // mail and ordinary logins work without it
}

// accounts are those that carbonio-bootstrap tries when it sets up a node (setup.pl).
var accounts = []account{
	{key: "zimbra_ldap_password", dn: "uid=zimbra,cn=admins,cn=zimbra", users: []platform.Component{platform.Every}, stops: "its services and its mesh agent will not start again"},
	{key: "ldap_postfix_password", dn: "uid=zmpostfix,cn=appaccts,cn=zimbra", users: []platform.Component{platform.MTA}, stops: "Postfix cannot look up recipients with it"},
	{key: "ldap_amavis_password", dn: "uid=zmamavis,cn=appaccts,cn=zimbra", users: []platform.Component{platform.MTA}, stops: "amavis cannot look up recipients with it"},
	{key: "ldap_nginx_password", dn: "uid=zmnginx,cn=appaccts,cn=zimbra", users: []platform.Component{platform.Proxy}, stops: "nginx cannot log in on behalf of users with it", minor: true},
	// An agreement that exists has its own copy.
	{key: "ldap_replication_password", dn: "uid=zmreplica,cn=admins,cn=zimbra", users: directoryNodes, stops: "a replication agreement that is made or changed there will not work", minor: true},
}

// A trial is the passwords that a node uses, and where to try them.
type trial struct {
	Masters    []server             `json:"masters,omitempty"`
	Components []platform.Component `json:"components,omitempty"`
}

// binds are the answers of one master, by the keys of the passwords.
type binds struct {
	Master   string   `json:"master,omitempty"` // empty: the node has no password
	Accepted []string `json:"accepted,omitempty"`
	Refused  []string `json:"refused,omitempty"`
}

func passwordTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[trial], error) {
	self := scope.Node(scope.Self().Node)
	ask := trial{Components: self.Components}
	for _, s := range serversOf(scope.Topology) {
		if !s.Replica {
			ask.Masters = append(ask.Masters, s)
		}
	}
	return []checks.Target[trial]{{Name: self.Name, Node: self.Name, Ask: ask}}, nil
}

// observePasswords tries them on the first master that responds and proves who it is.
func observePasswords(ctx context.Context, host checks.Host, t checks.Target[trial]) (binds, error) {
	secrets, err := passwordsOf(host, platform.Node{Components: t.Ask.Components})
	if err != nil || len(secrets) == 0 {
		return binds{}, err
	}
	masters := t.Ask.Masters
	if len(masters) == 0 {
		masters = configuredMasters(ctx, host)
	}
	var first error
	for i, master := range masters {
		turn, cancel := checks.WithTimeFraction(ctx, 0.9/float64(len(masters)-i))
		seen, err := bindEach(turn, host, master, secrets)
		cancel()
		if err == nil {
			return seen, nil
		}
		first = cmp.Or(first, fmt.Errorf("%s: %w", master.Name, err))
	}
	return binds{}, cmp.Or(ctx.Err(), first, errors.New("no directory master is known"))
}

// passwordsOf are those that the node has and uses, by their keys.
func passwordsOf(host checks.Host, node platform.Node) (map[string]string, error) {
	out := map[string]string{}
	for _, a := range accounts {
		if !node.Has(a.users...) {
			continue
		}
		password, err := carbonio.LocalConfig(host, a.key)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		if password != "" {
			out[a.key] = password
		}
	}
	return out, nil
}

// configuredMasters are those of the local configuration, for a node without an inventory.
func configuredMasters(ctx context.Context, host checks.Host) []server {
	urls, _ := carbonio.LocalConfig(host, "ldap_master_url") // the passwords came from the same file
	var out []server
	for url := range strings.FieldsSeq(urls) {
		s := server{Name: hostOf(url)}
		if found, err := host.Network.Lookup(ctx, s.Name); err == nil && len(found) > 0 {
			s.Address = found[0]
		}
		out = append(out, s)
	}
	return out
}

func bindEach(ctx context.Context, host checks.Host, master server, secrets map[string]string) (binds, error) {
	p := newPeers(ctx, ctx, host, ask{Servers: []server{master}})
	defer p.close()
	m := p.Members[0]
	if !p.connect(m) {
		return binds{}, errors.New(m.closed().String())
	}
	if err := m.untrusted(); err != nil {
		return binds{}, err
	}
	seen := binds{Master: m.Name}
	for _, a := range accounts {
		if secrets[a.key] == "" {
			continue
		}
		switch err := m.session.conn.Bind(a.dn, secrets[a.key]); {
		case err == nil:
			seen.Accepted = append(seen.Accepted, a.key)
		case refusal(err) == codeCredentials:
			seen.Refused = append(seen.Refused, a.key)
		default:
			return binds{}, fmt.Errorf("login as %s failed: %s", a.dn, m.session.why(err))
		}
	}
	return seen, nil
}
