package services

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"syscall"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

// maxAnswer bounds what a service may say of its health, in bytes.
const maxAnswer = 64 << 10

// An endpoint is where a service reports its health.
type endpoint struct {
	URL string `json:"url"` // what the mesh asks
	// Details is a path of the same server that tests the dependencies.
	Details string `json:"details,omitempty"`
}

// details are the paths at which services test their dependencies and name them.
var details = map[string]string{
	"carbonio-mailbox":          "/service/health",
	"carbonio-files":            "/health/",
	"carbonio-tasks":            "/rest/health/",
	"carbonio-preview":          "/health/",
	"carbonio-ws-collaboration": "/health",
}

// The mesh asks the Auth module at a path that passes as soon as its port is open; the other
// one queries its database (carbonio-dockerization-tools, _helpers.tpl). Which of the closed
// packages' services has this check is not public, so it is known by the path.
const (
	authLive  = "/zx/auth/health/live"
	authReady = "/zx/auth/health/ready"
)

// Since Tasks is built on Quarkus, it has only the paths of Quarkus, and the mesh asks the one that
// does not test its database.
const (
	quarkusLive  = "/q/health/live"
	quarkusReady = "/q/health/ready"
)

// healthTargets are the services that the mesh asks over HTTP. Those over HTTPS are of the
// mailbox as well, which is asked already.
func healthTargets(scope checks.Scope, host checks.Host) ([]checks.Target[endpoint], error) {
	defined, err := readDefinitions(host)
	if err != nil {
		return nil, err
	}
	var out []checks.Target[endpoint]
	for _, d := range defined {
		u, err := url.Parse(d.HTTP)
		if err != nil || u.Scheme != "http" || u.Port() == "" {
			continue
		}
		at := endpoint{d.HTTP, details[d.Name]}
		switch asked := strings.TrimSuffix(u.Path, "/"); {
		case asked == authLive:
			at.Details = authReady
		case asked == quarkusLive && d.Name == "carbonio-tasks":
			at.Details = quarkusReady
		}
		out = append(out, checks.Target[endpoint]{
			Name: d.Name, Node: scope.Self().Node, Address: u.Host, Ask: at,
		})
	}
	return out, nil
}

// An answer is what a service reports.
type answer struct {
	peer.Contact
	Status int `json:"status,omitempty"` // of HTTP
	// Dependencies are those that it names.
	Dependencies []dependency `json:"dependencies,omitempty"`
	Words        string       `json:"said,omitempty"` // of an answer that names none
	// NoDetails: this release has no such path, and was asked what the mesh asks.
	NoDetails bool `json:"no_details,omitempty"`
}

// A dependency is what a service cannot do without, or can.
type dependency struct {
	Name     string `json:"name"`
	Optional bool   `json:"optional,omitempty"`
	Down     bool   `json:"down,omitempty"`
}

// observeHealth asks for the details where there are any, and else what the mesh asks.
func observeHealth(ctx context.Context, host checks.Host, t checks.Target[endpoint]) (answer, error) {
	ctx, cancel := checks.WithTimeFraction(ctx, 0.9) // to say in time that it hangs
	defer cancel()
	client := peer.NewHTTPClient(host.Network, maxAnswer, 0)
	defer client.Close()
	if t.Ask.Details != "" {
		u := "http://" + t.Address + t.Ask.Details
		if got, err := ask(ctx, client, u); err != nil || got.Status != http.StatusNotFound {
			return got, err
		}
	}
	got, err := ask(ctx, client, t.Ask.URL)
	got.NoDetails = t.Ask.Details != ""
	return got, err
}

func ask(ctx context.Context, client *peer.HTTPClient, url string) (answer, error) {
	got, err := client.Get(ctx, url, nil)
	if err != nil {
		c, err := spoken(ctx, err)
		return answer{Contact: c}, err
	}
	out := answer{Contact: peer.Contact{State: peer.Open}, Status: got.Status}
	if out.Dependencies = append(parseHealth(got), parseQuarkus(got)...); len(out.Dependencies) == 0 && got.Status >= http.StatusMultipleChoices {
		out.Words = got.ErrorText()
	}
	return out, nil
}

// spoken is how a request ended that brought no answer.
func spoken(ctx context.Context, err error) (peer.Contact, error) {
	reset := errors.Is(err, syscall.ECONNRESET) // by a service that had accepted the connection
	if c, dialled := peer.ClassifyDialError(ctx, err); dialled == nil && c.State == peer.Refused && !reset {
		return c, nil
	}
	return peer.ClassifyIOError(ctx, err)
}

// mostDependencies bounds how many a service may name.
const mostDependencies = 50

// chatsRequires are the dependencies that Chats cannot do without (DependencyType.java).
var chatsRequires = []string{"database", "authentication_service", "profiling_service", "xmpp_server"}

// parseHealth reads both forms that Carbonio's services have: most name the type of a
// dependency, and whether it is ready; Chats only whether it is healthy, and has the status
// "error" if any that it requires is not.
func parseHealth(got peer.HTTPResponse) []dependency {
	var report struct {
		Status       string `json:"status"`
		Dependencies []struct {
			Name    string `json:"name"`
			Type    string `json:"type"`
			Ready   *bool  `json:"ready"`
			Healthy *bool  `json:"isHealthy"`
		} `json:"dependencies"`
	}
	if got.DecodeJSON(&report) != nil { // as that of one that names none
		return nil
	}
	var out []dependency
	for _, d := range report.Dependencies[:min(len(report.Dependencies), mostDependencies)] {
		well := cmp.Or(d.Ready, d.Healthy)
		if d.Name == "" || well == nil {
			continue
		}
		optional := strings.EqualFold(d.Type, "OPTIONAL") || d.Type == "" && !slices.Contains(chatsRequires, d.Name)
		out = append(out, dependency{checks.TruncateDetail(d.Name), optional, !*well})
	}
	if strings.EqualFold(report.Status, "error") && !slices.ContainsFunc(out, func(d dependency) bool { return d.Down && !d.Optional }) {
		for i := range out { // this release requires more than the one that we know
			out[i].Optional = false
		}
	}
	slices.SortStableFunc(out, func(a, b dependency) int { return strings.Compare(a.Name, b.Name) })
	return out
}

// parseQuarkus finds a database that is down. Any other check of Quarkus that fails is known by
// the HTTP status.
func parseQuarkus(got peer.HTTPResponse) []dependency {
	var report struct {
		Checks []struct{ Name, Status string }
	}
	if got.DecodeJSON(&report) != nil {
		return nil
	}
	for _, c := range report.Checks {
		if c.Name == "Database connections health check" && c.Status == "DOWN" {
			return []dependency{{Name: "database", Down: true}}
		}
	}
	return nil
}
