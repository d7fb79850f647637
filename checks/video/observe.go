package video

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"regexp"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

// A configuration is what janus.jcfg says of the way from outside. What is not set is nil.
// Secrets are in the same file, and are not read.
type configuration struct {
	Missing bool    `json:"missing,omitempty"` // there is no such file
	Address *string `json:"address,omitempty"` // nat_1_1_mapping
	Ports   *string `json:"ports,omitempty"`   // rtp_port_range
}

func observeConfiguration(_ context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (configuration, error) {
	text, err := host.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return configuration{Missing: true}, nil
	}
	return parse(text), err
}

// Both are strings in libconfig's form, each on a line of its own, as Carbonio's setup
// expects them, too.
var (
	mapping   = regexp.MustCompile(`(?m)^[\t ]*nat_1_1_mapping[\t ]*[=:][\t ]*"([^"\n]*)"`)
	portRange = regexp.MustCompile(`(?m)^[\t ]*rtp_port_range[\t ]*[=:][\t ]*"([^"\n]*)"`)
)

func parse(text string) configuration {
	var out configuration
	for setting, value := range map[*regexp.Regexp]**string{mapping: &out.Address, portRange: &out.Ports} {
		if m := setting.FindStringSubmatch(text); m != nil {
			words := checks.TruncateDetail(m[1])
			*value = &words
		}
	}
	return out
}

// A server is what the running Janus says.
type server struct {
	peer.Contact
	// Public are the addresses that it tells users besides its own.
	Public []string `json:"public,omitempty"`
}

// maxInfo bounds what Janus says of itself, in bytes: it lists its plugins.
const maxInfo = 64 << 10

func observeServer(ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (server, error) {
	client := peer.NewHTTPClient(host.Network, maxInfo, 0)
	defer client.Close()
	reply, err := client.Get(ctx, "http://127.0.0.1:8088/janus/info", nil)
	if err != nil {
		return failed(ctx, err)
	}
	var info struct {
		Janus  string   `json:"janus"`
		Public string   `json:"public-ip"`
		All    []string `json:"public-ips"` // only where there are several
	}
	if err := reply.DecodeJSON(&info); err != nil || info.Janus != "server_info" {
		return server{Contact: peer.Contact{State: peer.WrongProtocol, Words: fmt.Sprintf("Janus: HTTP status %d", reply.Status)}}, nil
	}
	seen := server{Contact: peer.Contact{State: peer.Open}, Public: info.All}
	if len(seen.Public) == 0 && info.Public != "" {
		seen.Public = []string{info.Public}
	}
	return seen, nil
}

// failed is how a request ended without a reply.
func failed(ctx context.Context, err error) (server, error) {
	c, ours := peer.ClassifyDialError(ctx, err)
	if ours != nil {
		c, ours = peer.ClassifyIOError(ctx, cmp.Or(ctx.Err(), err))
	}
	return server{Contact: c}, ours
}
