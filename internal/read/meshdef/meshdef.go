// Package meshdef reads the definitions of the Consul services that Carbonio's packages install on a node.
//
// A definition may hold secrets: an ACL token, and whatever its health check sends. No value of this package may be
// stored in an observation as a whole.
package meshdef

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
)

// Dir is the directory from which Consul loads the definitions. Consul does not read its subdirectory "templates".
const Dir = "etc/zextras/service-discover"

const (
	// maxFiles limits how many files are read. A single-server installation has about thirty definitions.
	maxFiles = 200
	// minSecretBytes is the length below which a value does not count as a secret, because any text may contain it.
	minSecretBytes = 4
)

// A Service is a Consul service that an installed package defines.
type Service struct {
	Name string
	// File is the absolute path of the definition.
	File string
	// HasSidecar is set if the service has a sidecar proxy. Prometheus exporters have none.
	HasSidecar bool
	// HTTPCheck is the service's last HTTP check. Its URL is empty if there is none.
	HTTPCheck HTTPCheck
	// TCPAddress is the address of the service's last check that only opens a connection.
	TCPAddress string
	// Secrets holds the texts in the definition that may be credentials.
	Secrets []string
}

// An HTTPCheck holds the settings that shape the request of a health check.
type HTTPCheck struct {
	URL              string
	Method           string
	Header           http.Header
	Body             string
	DisableRedirects bool
	// Timeout is zero if the definition sets none.
	Timeout time.Duration
}

// Read returns the services that are defined on the local node, sorted by name. It registers their secrets with the host.
func Read(host checks.Host) ([]Service, error) {
	entries, err := fs.ReadDir(host.Files, Dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	entries = slices.DeleteFunc(entries, func(entry fs.DirEntry) bool { return path.Ext(entry.Name()) != ".hcl" })

	var services []Service
	for _, entry := range entries[:min(len(entries), maxFiles)] {
		file := path.Join("/", Dir, entry.Name())
		content, err := host.ReadFile(file)
		if err != nil {
			return nil, err
		}
		services = append(services, parseFile(file, content)...)
	}

	for _, secret := range Secrets(services) {
		host.RegisterSecret(secret)
	}
	if len(entries) > maxFiles {
		return services, fmt.Errorf("/%s contains more than %d definitions", Dir, maxFiles)
	}

	slices.SortStableFunc(services, func(a, b Service) int { return strings.Compare(a.Name, b.Name) })
	return slices.CompactFunc(services, func(a, b Service) bool { return a.Name == b.Name }), nil
}

// Secrets returns the secrets of the services. The longest come first, because a secret may contain another.
func Secrets(services []Service) []string {
	var secrets []string
	for _, service := range services {
		secrets = append(secrets, service.Secrets...)
	}

	slices.SortStableFunc(secrets, func(a, b string) int { return cmp.Compare(len(b), len(a)) })
	return secrets
}

// parseFile returns the services in the "service" and "services" blocks of a file.
// It drops any service whose name is not safe in a shell command.
func parseFile(file, content string) []Service {
	var services []Service
	for _, definition := range parseHCL(content).blocks("service", "services") {
		services = append(services, newService(file, definition))
	}

	// A full disk can leave a file empty. The file's name still shows which service should exist.
	if strings.TrimSpace(content) == "" {
		services = []Service{{Name: strings.TrimSuffix(path.Base(file), ".hcl"), File: file}}
	}
	return slices.DeleteFunc(services, func(service Service) bool { return !shell.IsPlain(service.Name) })
}

func newService(file string, definition block) Service {
	service := Service{Name: definition.text("name"), File: file}
	secrets := []string{definition.text("token")}

	for _, connect := range definition.blocks("connect") {
		for _, sidecar := range connect.blocks("sidecar_service") {
			service.HasSidecar = true
			secrets = append(secrets, sidecar.text("token"))
		}
	}

	for _, check := range definition.blocks("check", "checks") {
		service.TCPAddress = cmp.Or(check.text("tcp"), service.TCPAddress)

		httpCheck := newHTTPCheck(check)
		if httpCheck.URL != "" {
			service.HTTPCheck = httpCheck
		}
		secrets = slices.Concat(secrets, []string{check.text("token")}, httpCheck.secrets())
	}

	for _, secret := range secrets {
		if len(secret) >= minSecretBytes {
			service.Secrets = append(service.Secrets, secret)
		}
	}
	return service
}

func newHTTPCheck(definition block) HTTPCheck {
	check := HTTPCheck{
		URL:              definition.text("http"),
		Method:           cmp.Or(definition.text("method"), http.MethodGet),
		Header:           http.Header{},
		Body:             definition.text("body"),
		DisableRedirects: definition.text("disable_redirects") == "true",
	}
	check.Timeout, _ = time.ParseDuration(definition.text("timeout")) // Consul does not load an invalid one.

	for _, header := range definition.blocks("header") {
		for name, values := range header {
			for _, value := range values {
				// Like Consul, keep the name as it is written. Only "Accept", not "accept", replaces the default.
				check.Header[name] = append(check.Header[name], value.text)
			}
		}
	}
	return check
}

// PublicURL returns the URL without its login and its query, which may be secrets. It returns "" for an invalid URL.
func (c HTTPCheck) PublicURL() string {
	parsed, err := url.Parse(c.URL)
	if err != nil {
		return ""
	}

	parsed.User, parsed.RawQuery = nil, ""
	return parsed.String()
}

// HasPrivateParts reports whether the request has anything besides its method and its public URL.
func (c HTTPCheck) HasPrivateParts() bool {
	return len(c.Header) > 0 || c.Body != "" || c.URL != c.PublicURL()
}

// descriptiveHeaders never hold a credential. Their values, such as a host name, also occur in ordinary data, from
// which redaction must not remove them.
var descriptiveHeaders = []string{"Accept", "Content-Type", "Host", "User-Agent"}

// secrets returns the parts of the request that may be credentials.
func (c HTTPCheck) secrets() []string {
	secrets := []string{strings.TrimSpace(c.Body)}

	for name, values := range c.Header {
		if slices.Contains(descriptiveHeaders, http.CanonicalHeaderKey(name)) {
			continue
		}
		for _, value := range values {
			// The credential may follow the name of a scheme, such as "Bearer".
			_, afterScheme, _ := strings.Cut(value, " ")
			secrets = append(secrets, value, afterScheme)
		}
	}

	if parsed, err := url.Parse(c.URL); err == nil {
		if password, hasPassword := parsed.User.Password(); hasPassword {
			login := []byte(parsed.User.Username() + ":" + password)
			secrets = append(secrets, password, base64.StdEncoding.EncodeToString(login))
		}
		for _, values := range parsed.Query() {
			secrets = append(secrets, values...)
		}
	}
	return secrets
}
