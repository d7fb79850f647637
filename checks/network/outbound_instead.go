package network

import (
	"cmp"
	"context"
	"net"
	"slices"
	"strconv"

	"golang.org/x/sync/errgroup"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/packages"
	"carbonio-check/checks/peer"
)

// The services that a node with a mirror does not need. The playbook fetches the key only
// where it finds no packages of Carbonio (set-zextras-repos.yml).
const (
	zextrasRepository = "repo.zextras.io:443"
	keyServer         = "keyserver.ubuntu.com:443"
)

const smtpPort = 25

// A mirror is where the node's lists take Carbonio from, and the result of connecting to it.
type mirror struct {
	packages.RepositoryOrigin
	Seen service `json:"seen"`
}

// observeOutbound connects to a service, unless the node is configured to use something else.
func observeOutbound(ctx context.Context, host checks.Host, t checks.Target[checks.NoParams]) (service, error) {
	switch t.Name {
	case checks.OutboundSMTPRef().Target():
		if setting, _, err := carbonio.RelayHost(host); setting != "" || err != nil {
			return service{Relay: setting}, err
		}
	case zextrasRepository, keyServer:
		origins, err := packages.RepositoryOrigins(host)
		if err != nil {
			return service{}, err
		}
		i := slices.IndexFunc(origins, func(o packages.RepositoryOrigin) bool { return o.Address != zextrasRepository })
		if i >= 0 && t.Name == keyServer {
			return service{List: origins[i].File}, nil
		} else if i >= 0 {
			mirrors, err := observeMirrors(ctx, host, origins)
			return service{List: origins[i].File, Mirrors: mirrors}, err
		}
	}
	return observeService(ctx, host, t)
}

func observeMirrors(ctx context.Context, host checks.Host, origins []packages.RepositoryOrigin) ([]mirror, error) {
	var out []mirror
	for _, o := range origins {
		if o.Address != "" {
			out = append(out, mirror{RepositoryOrigin: o})
		}
	}
	var all errgroup.Group
	for i := range out {
		all.Go(func() (err error) {
			out[i].Seen, err = observeService(ctx, host, checks.Target[checks.NoParams]{Name: out[i].Address})
			return err
		})
	}
	return out, all.Wait()
}

// judgeOutbound judges a service, or what the node uses in its place.
func judgeOutbound(v checks.Vantage, s checks.ProbeResult[checks.NoParams, service], o Outbound) []checks.Finding {
	seen, got := s.Data()
	switch {
	case !got || s.ProbeError() != checks.ProbeError{}:
		return []checks.Finding{external.UnknownFromProbe(s, o.String())}
	case seen.Relay != "":
		return []checks.Finding{external.Skip(s, o.String(), "this MTA sends through a relay (%s)", seen.Relay)}
	case seen.List == "":
		return []checks.Finding{judgeService(v, s.Origin, seen, o)}
	}
	var out []checks.Finding
	another := slices.ContainsFunc(seen.Mirrors, func(m mirror) bool { return m.Seen.State == peer.Open })
	for _, m := range seen.Mirrors {
		name, number, _ := net.SplitHostPort(m.Address) // as it was joined
		port, _ := strconv.Atoi(number)
		instead := Outbound{Host: cmp.Or(name, m.Address), Port: port, Why: o.Why + ", by " + m.File, Optional: o.Optional || another, Sources: o.Sources}
		f := judgeService(v, s.Origin, m.Seen, instead)
		if len(f.Remedy) > 0 && m.Seen.Proxy == "" && m.Address != zextrasRepository {
			f = f.WithRemedy(checks.Advise("see that the mirror runs and that this node may reach it, or correct its address in "+m.File), m.File)
		}
		out = append(out, f)
	}
	return append(out, external.Skip(s, o.String(), "this node takes Carbonio from a mirror (%s)", seen.List))
}
