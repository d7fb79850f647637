package httpproxy

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"strings"

	"carbonio-check/checks"
)

// WithVariablesScript is a shell script that runs its arguments with the proxy variables of /etc/environment and of our
// own environment, which [checks.Host.Run] withholds. The shell reads them itself, because they may hold a password,
// and other users can see arguments. The script also limits the size of a written file to 64 MiB.
const WithVariablesScript = `set -f
for variable in $({ cat /etc/environment; echo; tr '\0' '\n' < /proc/$PPID/environ; } 2>/dev/null |
  sed -nE 's/^ *(export +)?((https?|all|no)_proxy)=/\2=/Ip' | tr -d "\"' "); do export "$variable"; done
ulimit -f 131072
exec "$@" 2>&1`

// RunWithVariables runs a program with the proxy variables, and returns its standard output and its standard error
// together.
func RunWithVariables(ctx context.Context, host checks.Host, command ...string) (string, error) {
	return host.Run(ctx, "sh", shellArguments(command...)...)
}

// AptSettingsScript prints apt's options and the environment, each as "NAME=VALUE".
const AptSettingsScript = `apt-config dump --format '%f=%v%n' Acquire; env`

// IsSettingsQuery reports whether the arguments of a shell are those with which [RunWithVariables] only prints the settings.
func IsSettingsQuery(args []string) bool {
	return slices.Equal(args, shellArguments("env")) || slices.Equal(args, shellArguments("sh", "-c", AptSettingsScript))
}

func shellArguments(command ...string) []string {
	return append([]string{"-c", WithVariablesScript, "sh"}, command...)
}

// EnvironmentSource is the [Proxy.Source] of a proxy from a variable.
const EnvironmentSource = "environment"

// An Environment maps variables to their values, which may be secret.
type Environment map[string]string

// ReadEnvironment returns the variables that [RunWithVariables] gives a program.
func ReadEnvironment(ctx context.Context, host checks.Host) (Environment, error) {
	output, err := RunWithVariables(ctx, host, "env")

	environment := Environment{}
	for line := range strings.Lines(output) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		environment[name] = value
	}
	return environment, err
}

// ProxyFor returns the proxy that libcurl uses for a URL. A proxy that the program has configured takes precedence over
// the variables, except over no_proxy.
func (e Environment) ProxyFor(address string, configured Proxy) Proxy {
	parsed, err := url.Parse(address)
	noProxy := cmp.Or(e["no_proxy"], e["NO_PROXY"])
	if err != nil || parsed.Host == "" || noProxy == "*" || IsInDomains(parsed.Hostname(), noProxy) {
		return Proxy{}
	}

	setting := e[parsed.Scheme+"_proxy"]
	if parsed.Scheme == "https" {
		setting = cmp.Or(setting, e["HTTPS_PROXY"])
	}
	return cmp.Or(configured, Parse(cmp.Or(setting, e["all_proxy"], e["ALL_PROXY"]), EnvironmentSource))
}

// IsInDomains reports whether a host name ends with an item of a list, such as the value of no_proxy.
func IsInDomains(hostname, list string) bool {
	for suffix := range strings.SplitSeq(strings.ToLower(list), ",") {
		if suffix != "" && strings.HasSuffix(strings.ToLower(hostname), suffix) {
			return true
		}
	}
	return false
}
