package webpage

import (
	"net/http"

	"carbonio-check/checks"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// This file lists what the pages request before they show anything. nginx returns status 200 for the pages themselves, even
// if all of that fails. The paths were read in the vendor's sources, and have not met a real server.

// A Request is one that a page's script makes first. It needs no login.
type Request struct {
	Path string
	// Page is "the login page" or "the web client".
	Page string
	// Server answers the request through the mesh, as ConsulService. It is nil for a file, which nginx serves itself.
	Server        *programs.Program
	ConsulService string

	since          platform.Release
	isOnlyAdvanced bool
}

// The requests.
var (
	// Catalog tells the login page which edition it is on. Without an answer, the page shows an error in place of its form
	// (carbonio-login-ui: app.tsx; the changelog of 25.9, CO-2243). The catalog queries Consul for each request
	// (carbonio-catalog-service: ServicesResource.java).
	Catalog = Request{
		Path:          "/services/catalog/services",
		Page:          "the login page",
		Server:        programs.Catalog,
		ConsulService: programs.Catalog.Unit,
		since:         platform.Release25_9,
	}
	// LoginVersions lists the versions of Advanced's login (carbonio-login-ui: app.test.tsx; carbonio-proxy: the upstream
	// carbonio-auth).
	LoginVersions = Request{
		Path:           "/zx/login/supported",
		Page:           "the login page",
		Server:         programs.Mailbox,
		ConsulService:  "carbonio-auth",
		isOnlyAdvanced: true,
	}
	// Components lists the modules of the web client, including the one for mail (carbonio-shell-ui: boot/loader.tsx).
	Components = Request{Path: "/static/iris/components.json", Page: "the web client"}
)

// Requests lists the requests of all releases and editions, in the order in which a browser makes them.
var Requests = []Request{Catalog, LoginVersions, Components}

// FirstRequests returns the requests that a browser is known to make on a platform.
func FirstRequests(release platform.Release, edition checks.Edition) []Request {
	return xslices.Filter(Requests, func(r Request) bool { return r.IsMadeOn(release, edition) })
}

// IsMadeOn reports whether a browser is known to make the request on a platform.
func (r Request) IsMadeOn(release platform.Release, edition checks.Edition) bool {
	return !release.Before(r.since) && (!r.isOnlyAdvanced || edition == checks.EditionAdvanced)
}

// IsFault reports whether an HTTP status shows that the page lacks its answer. A service may have moved its path, or may
// want a login, so only its server errors count.
func (r Request) IsFault(status int) bool {
	return status >= http.StatusInternalServerError || status == http.StatusNotFound && r.Server == nil
}
