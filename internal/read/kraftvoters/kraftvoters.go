// Package kraftvoters reads Kafka's setting controller.quorum.voters.
package kraftvoters

import (
	"net"
	"strconv"
	"strings"
)

// ConfigKey is the name of the setting. It is empty in a cluster whose voters can change at run time (KIP-853).
const ConfigKey = "controller.quorum.voters"

// A Voter is a KRaft controller and the address at which Kafka's other servers reach it.
type Voter struct {
	ID int32
	// Host is empty if the address is malformed.
	Host string
	Port int32
}

// Parse reads a list of the form "1@svc1.example.com:9093,2@…". It skips the items that have no ID.
func Parse(setting string) []Voter {
	var voters []Voter
	for item := range strings.SplitSeq(setting, ",") {
		idText, address, _ := strings.Cut(strings.TrimSpace(item), "@")
		if id, err := strconv.ParseInt(idText, 10, 32); err == nil {
			voters = append(voters, NewVoter(int32(id), address))
		}
	}
	return voters
}

// NewVoter returns the voter at an address of the form "HOST:PORT".
func NewVoter(id int32, address string) Voter {
	host, portText, _ := net.SplitHostPort(strings.TrimSpace(address))
	port, _ := strconv.ParseUint(portText, 10, 16)
	return Voter{ID: id, Host: host, Port: int32(port)}
}
