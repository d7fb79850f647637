package runner

// This file upgrades the params and data of each probe from version 1 to version 3.

import (
	"encoding/json"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"
)

// observationUpgradesFromV1 maps a probe, named like "clock.machine", to the function that converts the probe's
// observations from file format version 1 in place. The parameter args holds the arguments that version 1 stored with
// the probed target. The probes that are not listed here have kept their format.
var observationUpgradesFromV1 = map[string]func(observation *observationV3, args []string){
	"clock.machine":       upgradeClockMachineV1,
	"clock.server":        upgradeClockServerV1,
	"dns.hosts":           upgradeDNSHostsV1,
	"dns.resolver":        upgradeDNSResolverV1,
	"directory.canary":    upgradeLDAPCanaryV1,
	"directory.servers":   upgradeLDAPServersV1,
	"directory.tools":     upgradeLDAPToolsV1,
	"inventory.inventory": upgradeInventoryV1,
	"kafka.broker":        upgradeKafkaBrokerV1,
	"mesh.agent":          upgradeMeshAgentV1,
	"network.node":        upgradeNetworkNodeV1,
	"network.outbound":    upgradeNetworkOutboundV1,
	"postgres.haproxy":    upgradePostgresHAProxyV1,
	"postgres.member":     upgradePostgresMemberV1,
	"repository.sources":  upgradeRepositoryV1,
	"s3.benchmark":        upgradeS3BenchmarkV1,
	"s3.bucket":           upgradeS3BucketV1,
	"s3.endpoint":         upgradeS3EndpointV1,
	"s3.shared":           upgradeS3SharedV1,
	"storage.filesystem":  upgradeFilesystemV1,
	"storage.layout":      upgradeStorageLayoutV1,
	"system.tools":        upgradeSystemToolsV1,
	"zookeeper.server":    upgradeZooKeeperV1,
}

// appendUpgradedV1 converts a version 1 observation, and returns the observations with the result added.
// Some observations are split in two, and ports are merged into the observation of their node.
func appendUpgradedV1(observations []observationV3, old observationV1) []observationV3 {
	upgraded := observationV3{
		Subject: old.Subject,
		Kind:    old.Target.Kind,
		Target:  targetV3{Name: old.Target.Name, Node: old.Target.Node, Address: old.Target.Address},
		Vantage: old.Vantage,
		At:      old.At,
		Took:    old.Took,
		Data:    old.Data,
	}
	if old.Error != "" {
		upgraded.Error = probeErrorFromV1(old.Error)
		if isZeroJSON(upgraded.Data) { // Version 1 wrote a zero value if a probe failed without data.
			upgraded.Data = nil
		}
	}

	kind := old.Subject + "." + old.Target.Kind
	// Append two empty strings as padding, so that the upgrade functions can always read args[0] and args[1].
	args := append(old.Target.Args, "", "")
	switch {
	case kind == "network.port":
		return mergePortObservationV1(observations, upgraded, args[0])

	case kind == "hosts.file" && upgraded.Data != nil:
		return append(observations, splitHostsObservationV1(upgraded)...)

	// Release 0.1.0 recorded one planning failure for the whole storage module. It applies to both of its probes.
	case kind == "storage.plan":
		layout, filesystem := upgraded, upgraded
		layout.Target.Name = "layout"
		filesystem.Target.Name = "filesystem"
		return append(observations, layout, filesystem)
	}

	_, isObject := upgraded.Data.(map[string]any)
	if upgrade := observationUpgradesFromV1[kind]; upgrade != nil && (isObject || kind == "system.tools") {
		upgrade(&upgraded, args)
	}
	return append(observations, upgraded)
}

func (o *observationV3) dataObject() jsonObject { return asObject(o.Data) }

// probeErrorFromV1 returns the probe error for an error text of 0.1.0.
func probeErrorFromV1(text string) jsonObject {
	codesByPhrase := map[string]string{
		"no address is known":     "no-address",
		"nothing at this address": "host-silent",
		"the run was interrupted": "interrupted",
		"the deadline of the run": "deadline",
	}
	for phrase, code := range codesByPhrase {
		if strings.Contains(text, phrase) {
			return jsonObject{"code": code}
		}
	}

	if strings.Contains(text, "permission denied") {
		return jsonObject{"code": "denied", "words": text}
	}
	return jsonObject{"code": "error", "words": text}
}

// upgradeError replaces the error text under oldKey by a probe error under newKey.
func (o jsonObject) upgradeError(oldKey, newKey string) {
	if text := asString(o[oldKey]); text != "" {
		o[newKey] = probeErrorFromV1(text)
	}
	if oldKey != newKey {
		delete(o, oldKey)
	}
}

// upgradeConnectionError replaces the error text of a failed connection, under oldKey, by a structured connection
// outcome (a peer.Contact) under the key "contact".
func (o jsonObject) upgradeConnectionError(oldKey string) {
	if text := asString(o[oldKey]); text != "" {
		o["contact"] = connectionOutcomeFromV1(text)
	}
	delete(o, oldKey)
}

// connectionStatesByV1Phrase maps phrases in the connection errors of 0.1.0 to values of peer.ContactState.
// The first match counts.
var connectionStatesByV1Phrase = []struct{ phrase, state string }{
	{"keeps silent", "mute"},
	{"nothing listens", "refused"},
	{"refused", "refused"},
	{"closes the connection", "hung-up"},
	{"hung up", "hung-up"},
	{"closed", "refused"},
	{"no answer", "silent"},
	{"timeout", "silent"},
	{"silent", "silent"},
	{"unreachable", "unreachable"},
	{"no route", "unreachable"},
	{"no way", "unreachable"},
}

// connectionOutcomeFromV1 converts a connection error text of release 0.1.0 to a structured connection outcome (a
// peer.Contact).
func connectionOutcomeFromV1(text string) jsonObject {
	for _, known := range connectionStatesByV1Phrase {
		if strings.Contains(text, known.phrase) {
			return jsonObject{"state": known.state, "words": text}
		}
	}
	return jsonObject{"state": "broken", "words": text}
}

// upgradeDialResult renames the state and the reason of a connection attempt to their version 3 names.
func (o jsonObject) upgradeDialResult() {
	if o["state"] == "closed" {
		o["state"] = "refused"
	}
	if o["reason"] != nil {
		o["words"] = o["reason"]
		delete(o, "reason")
	}
}

// upgradeCertificateV1 converts a recorded TLS certificate from file format version 1, which stored only a single
// fault. It modifies and returns the certificate.
func upgradeCertificateV1(certificate jsonObject) jsonObject {
	switch certificate["why"] {
	case "name":
		certificate["misnamed"] = true
	case "authority", "early":
		certificate["untrusted"] = certificate["fault"]
	}

	certificate.deleteKeys("fault", "why")
	return certificate
}

// splitHostsObservationV1 splits a version 1 observation in two: one observation holds the file /etc/hosts, and the
// other holds the machine's host name and addresses. The machine's observation keeps any probe error. The file's
// observation keeps the error only if the probe learned nothing about the file.
func splitHostsObservationV1(combined observationV3) []observationV3 {
	data := combined.dataObject()

	file := combined
	file.Data = jsonObject{"text": data["text"], "missing": data["missing"]}
	if data["text"] != "" || data["missing"] == true {
		file.Error = nil
	}

	machine := combined
	machine.Kind = "machine"
	machine.Target.Name = combined.Vantage
	machine.Data = nil
	if data["hostname"] != nil {
		machine.Data = jsonObject{"hostname": data["hostname"], "addresses": data["addresses"]}
	}

	return []observationV3{file, machine}
}

// mergePortObservationV1 adds the result for one port to the observation that holds all ports of the same node. It
// creates that observation if there is none yet.
func mergePortObservationV1(observations []observationV3, port observationV3, protocol string) []observationV3 {
	// The error is ignored, because the target's address is missing if the node's address was unknown.
	host, portText, _ := net.SplitHostPort(port.Target.Address)
	portNumber, _ := strconv.Atoi(portText)
	node := port.Target.Node

	i := slices.IndexFunc(observations, func(o observationV3) bool { return o.Kind == "ports" && o.Target.Node == node })
	if i < 0 {
		empty := port
		empty.Kind = "ports"
		empty.Target = targetV3{Name: node, Node: node, Address: host, Params: map[string][]int{}}
		empty.Data = []any{}
		empty.Error = nil

		i = len(observations)
		observations = append(observations, empty)
	}

	result := jsonObject{"ports": map[string][]int{protocol: {portNumber}}}
	maps.Copy(result, port.dataObject())
	result.upgradeDialResult()
	if port.Error != nil {
		result["unseen"] = port.Error
	}

	merged := &observations[i]
	merged.Data = append(merged.Data.([]any), result)
	merged.Took = max(merged.Took, port.Took)
	portsByProtocol := merged.Target.Params.(map[string][]int)
	portsByProtocol[protocol] = append(portsByProtocol[protocol], portNumber)
	return observations
}

func upgradeClockMachineV1(observation *observationV3, _ []string) {
	readErrors := asObject(observation.dataObject()["unread"])
	for key := range readErrors {
		readErrors.upgradeError(key, key)
	}
}

func upgradeClockServerV1(observation *observationV3, _ []string) {
	data := observation.dataObject()
	if reason, ok := strings.CutPrefix(asString(data["silence"]), "the name "); ok {
		data["unresolved"] = reason
		delete(data, "silence")
	}
	data.upgradeConnectionError("silence")
	delete(data, "asked")
}

func upgradeDNSHostsV1(observation *observationV3, _ []string) {
	isIPv6 := func(address any) bool { return strings.Contains(asString(address), ":") }

	addressesByNode := jsonObject{}
	for node, value := range asObject(observation.dataObject()["nodes"]) {
		addresses, _ := value.([]any)
		addressesByNode[node] = slices.DeleteFunc(addresses, isIPv6)
	}
	observation.Data = addressesByNode
}

func upgradeDNSResolverV1(observation *observationV3, _ []string) {
	data := observation.dataObject()

	var responseTimes []int64
	data.forEachObject("answers", func(reply jsonObject) {
		if rcode := reply["rcode"]; rcode == "NOERROR" || rcode == "NXDOMAIN" {
			responseTimes = append(responseTimes, asInt(reply["took"]))
		}
		reply.upgradeConnectionError("error")
		reply.deleteKeys("took", "tcp")
	})

	if len(responseTimes) > 0 {
		slices.Sort(responseTimes)
		data["median"] = max(1, responseTimes[len(responseTimes)/2])
	}
	data["waited"] = int64(time.Duration(asInt(data["waited"])).Round(100 * time.Millisecond))
}

func upgradeLDAPCanaryV1(observation *observationV3, _ []string) {
	observation.Data = nil
	observation.Error = probeErrorFromV1("carbonio-check 0.1.0 recorded it in another way")
}

func upgradeLDAPServersV1(observation *observationV3, args []string) {
	var params struct {
		Servers   any  `json:"seats"`
		Installed bool `json:"installed"`
	}
	// If the JSON is unreadable, the list of LDAP servers stays empty.
	_ = json.Unmarshal([]byte(args[0]), &params)
	observation.Target.Params = jsonObject{"servers": params.Servers, "installed": params.Installed}

	observation.dataObject().forEachObject("members", func(server jsonObject) {
		// In version 1, the key "error" held only failures on an open connection, so a timeout there means that the
		// server hangs. Reword the timeout so that it is classified as a hang.
		sessionError := strings.Replace(asString(server["error"]), "no answer in time", "keeps silent", 1)
		server["ldap"] = ldapPortResultFromV1(asString(server["state"])+sessionError, asObject(server["starttls"]))
		server["ldaps"] = ldapPortResultFromV1(asString(server["no_ldaps"]), asObject(server["ldaps"]))
		server.deleteKeys("state", "error", "starttls", "no_ldaps", "defect")

		server.upgradeError("no_login", "no_login")
		server.upgradeError("no_config", "no_config")
		for _, reading := range []string{"first", "last"} {
			asObject(server[reading]).upgradeError("no_monitor", "no_monitor")
			asObject(server[reading]).upgradeError("no_csn", "no_csn")
		}
	})
}

// ldapPortResultFromV1 returns the version 3 data for one port of an LDAP server.
func ldapPortResultFromV1(errorText string, certificate jsonObject) jsonObject {
	port := jsonObject{"contact": jsonObject{"state": "open"}}
	if errorText != "" {
		port["contact"] = connectionOutcomeFromV1(errorText)
	}
	if certificate != nil {
		port["certificate"] = upgradeCertificateV1(certificate)
	}
	return port
}

func upgradeLDAPToolsV1(observation *observationV3, _ []string) {
	for _, tool := range []string{"replchk", "mmrtool"} {
		asObject(observation.dataObject()[tool]).upgradeError("unseen", "unseen")
	}
}

func upgradeInventoryV1(observation *observationV3, _ []string) {
	observation.Kind = "folder"
	observation.Target.Params = jsonObject{"path": observation.Target.Address}
	observation.Target.Address = ""
	observation.dataObject().forEachObject("secrets", func(file jsonObject) { file.upgradeError("error", "unseen") })
}

func upgradeKafkaBrokerV1(observation *observationV3, args []string) {
	observation.Target.Params = jsonObject{"id": args[0]}

	data := observation.dataObject()
	data.upgradeConnectionError("down")
	data.upgradeError("no_config", "config_unseen")
	data.upgradeError("no_quorum", "quorum_unseen")
	data.upgradeError("unresolved", "unresolved")
	delete(data, "kraft")
}

func upgradeMeshAgentV1(observation *observationV3, args []string) {
	observation.Target.Params = jsonObject{"server": slices.Contains(args, "server")}

	data := observation.dataObject()
	if data["refused"] == true {
		data["contact"] = jsonObject{"state": "refused"}
	}
	delete(data, "refused")

	for _, query := range []string{"leader", "peers", "members", "services", "autopilot", "token"} {
		asObject(data[query]).upgradeError("error", "unseen")
	}
}

func upgradeNetworkNodeV1(observation *observationV3, args []string) {
	mtu, _ := strconv.Atoi(args[0])
	observation.Target.Params = jsonObject{"pings": 3, "mtu": mtu}
}

func upgradeNetworkOutboundV1(observation *observationV3, _ []string) {
	data := observation.dataObject()
	if data["state"] == "unresolved" {
		data["unresolved"] = data["reason"]
		data.deleteKeys("state", "reason")
	}
	data.upgradeDialResult()
}

func upgradePostgresHAProxyV1(observation *observationV3, _ []string) {
	data := observation.dataObject()

	processesByPort := jsonObject{}
	data.forEachObject("listeners", func(listener jsonObject) {
		processesByPort[strconv.FormatInt(asInt(listener["port"]), 10)] = asString(listener["process"])
	})

	data["ports"] = processesByPort
	delete(data, "listeners")
}

func upgradePostgresMemberV1(observation *observationV3, _ []string) {
	observation.dataObject().upgradeConnectionError("silent")
}

func upgradeRepositoryV1(observation *observationV3, _ []string) {
	for _, key := range []string{"files", "keys"} {
		observation.dataObject().forEachObject(key, func(file jsonObject) {
			file.upgradeError("problem", "unseen")
			if file["denied"] == true {
				asObject(file["unseen"])["code"] = "denied"
			}
			delete(file, "denied")
		})
	}
}

func upgradeS3BenchmarkV1(observation *observationV3, args []string) {
	observation.Target.Params = json.RawMessage(args[0])
}

func upgradeS3EndpointV1(observation *observationV3, args []string) {
	observation.Target.Params = json.RawMessage(args[0])

	data := observation.dataObject()
	data.forEachObject("answers", func(address jsonObject) {
		address["contact"] = jsonObject{"state": "open"}
		address.upgradeConnectionError("dial")
		address.upgradeConnectionError("http")
		if certificate := asObject(address["tls"]); certificate != nil {
			address["certificate"] = upgradeCertificateV1(certificate)
		}
		address["other_scheme"] = address["wants_tls"]
		address.deleteKeys("tls", "wants_tls")
	})

	data["addresses"] = data["answers"]
	data["unresolved"] = data["resolve"]
	data.deleteKeys("answers", "resolve", "plain", "ca_file", "ignored", "style")
}

func upgradeS3BucketV1(observation *observationV3, args []string) {
	observation.Target.Params = json.RawMessage(args[0])

	data := observation.dataObject()
	data["unread"] = slices.Sorted(maps.Keys(asObject(data["unread"])))
	data.forEachObject("steps", func(step jsonObject) { delete(step, "took") })
	data.deleteKeys("lifecycle", "payload", "refused")
}

func upgradeS3SharedV1(observation *observationV3, args []string) {
	observation.Target.Params = jsonObject{
		"bucket": json.RawMessage(args[0]),
		"self":   args[1],
		"others": args[2:max(2, len(args)-2)], // This drops the two empty strings that pad the end of args.
	}

	data := observation.dataObject()
	if errorText := asString(data["unopened"]) + asString(data["refused"]); errorText != "" {
		observation.Error = probeErrorFromV1(errorText)
	}
	data.deleteKeys("unopened", "refused", "peers", "left")
}

func upgradeFilesystemV1(observation *observationV3, args []string) {
	observation.Target.Params = jsonObject{"device": args[0]}
}

func upgradeStorageLayoutV1(observation *observationV3, _ []string) {
	asObject(observation.dataObject()["boot"]).upgradeError("fstab_error", "fstab_unseen")
}

func upgradeSystemToolsV1(observation *observationV3, _ []string) {
	tools, _ := observation.Data.([]any)
	for _, tool := range tools {
		asObject(tool).upgradeError("error", "unseen")
	}
}

func upgradeZooKeeperV1(observation *observationV3, _ []string) {
	data := observation.dataObject()
	data.upgradeConnectionError("down")
	if data["mute"] != nil {
		data["withheld"] = true
	}
	data.deleteKeys("silent", "mute", "version")
}
