package video

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/read/janus"
)

// janusConfig holds the settings of janus.jcfg that decide how users reach the server.
// The file also contains secrets, which are never recorded.
type janusConfig struct {
	// Missing is set if janus.jcfg does not exist.
	Missing bool `json:"missing,omitempty"`
	// PublicAddress is the value of nat_1_1_mapping, or nil if the key is not set.
	PublicAddress *string `json:"address,omitempty"`
	// PortRange is the value of rtp_port_range, or nil if the key is not set.
	PortRange *string `json:"ports,omitempty"`
}

func observeJanusConfig(_ context.Context, host checks.Host) (janusConfig, error) {
	content, err := host.ReadFile(janusConfigPath)
	if errors.Is(err, fs.ErrNotExist) {
		return janusConfig{Missing: true}, nil
	}
	return parseJanusConfig(content), err
}

func parseJanusConfig(content string) janusConfig {
	settings := janus.ParseSettings(content)
	return janusConfig{
		PublicAddress: findString(settings, "nat_1_1_mapping"),
		PortRange:     findString(settings, "rtp_port_range"),
	}
}

// findString returns the first string that is set for the name, or nil if there is none.
func findString(settings []janus.Setting, name string) *string {
	for _, setting := range settings {
		if setting.Name == name && setting.IsString {
			return new(checks.TruncateErrorDetail(setting.Value))
		}
	}
	return nil
}

// janusStatus is the outcome of a request to the running Janus.
type janusStatus struct {
	peer.Contact
	// PublicAddresses are the addresses that Janus announces to users in addition to its local address.
	PublicAddresses []string `json:"public,omitempty"`
}

// maxJanusInfoReplyBytes limits the size of the reply to /janus/info, which lists every plugin.
const maxJanusInfoReplyBytes = 64 << 10

func observeJanus(ctx context.Context, host checks.Host) (janusStatus, error) {
	client := peer.NewHTTPClient(host.Network, maxJanusInfoReplyBytes, 0)
	defer client.Close()

	response, err := client.Get(ctx, "http://127.0.0.1:8088/janus/info", nil)
	if err != nil {
		return classifyRequestError(ctx, err)
	}

	var info struct {
		Janus    string `json:"janus"`
		PublicIP string `json:"public-ip"`
		// Janus sends PublicIPs only if it has several public addresses.
		PublicIPs []string `json:"public-ips"`
	}
	if err := response.DecodeJSON(&info); err != nil || info.Janus != "server_info" {
		detail := fmt.Sprintf("Janus server (HTTP status %d)", response.Status)
		return janusStatus{State: peer.WrongProtocol, Words: detail}, nil
	}

	status := janusStatus{State: peer.Open, PublicAddresses: info.PublicIPs}
	if len(status.PublicAddresses) == 0 && info.PublicIP != "" {
		status.PublicAddresses = []string{info.PublicIP}
	}
	return status, nil
}

// classifyRequestError returns the status of a Janus that sent no response.
// It returns an error if the failure proves nothing about Janus.
func classifyRequestError(ctx context.Context, err error) (janusStatus, error) {
	contact, probeErr := peer.ClassifyDialError(ctx, err)
	if probeErr != nil {
		contact, probeErr = peer.ClassifyIOError(ctx, cmp.Or(ctx.Err(), err))
	}
	return janusStatus{Contact: contact}, probeErr
}
