package main

import (
	"bufio"
	"compress/gzip"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/checks/control"
	"carbonio-check/machine"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

// A brief is what a node is told that looks for a whole platform: the inventory and the
// configuration of the control node, and the secrets that this refers to. It travels through
// standard input alone.
type brief struct {
	Run       string              `json:"run"`
	Program   program             `json:"program"`
	Inventory *platform.Inventory `json:"inventory"`
	Config    []configFile        `json:"config,omitempty"`
	Secrets   []secret            `json:"secrets,omitempty"`
	Bucket    platform.Bucket     `json:"bucket,omitzero"` // to be measured
	// Controlled: the control node tries the logins itself.
	Controlled bool `json:"controlled,omitempty"`
}

// A program is this one, as the nodes compare it with theirs.
type program struct {
	Version      string `json:"version"`
	Digest       string `json:"digest"`       // SHA-256
	Architecture string `json:"architecture"` // as uname -m has it
}

// A secret is what a reference refers to, or why that could not be read.
type secret struct {
	Ref   platform.SecretRef `json:"ref"`
	Value []byte             `json:"value,omitempty"` // in base64: Ansible would evaluate a {{ in it
	Error string             `json:"error,omitempty"`
}

// newBrief writes down what an inventory and a configuration say. It also returns the file
// of this program.
func newBrief(suite checks.Suite, inventory, config []string) (*brief, string, error) {
	if len(inventory) == 0 {
		return nil, "", errors.New("which nodes? Name the inventory of the playbooks with -i")
	}
	b := &brief{Run: runner.NewID(), Program: program{Version: version(), Architecture: map[string]string{"amd64": "x86_64", "arm64": "aarch64"}[runtime.GOARCH]}}
	inv, err := platform.ReadInventory(inventory...)
	if err != nil {
		return nil, "", err
	}
	b.Inventory = inv.Needed()
	b.Inventory.Path = "" // what is beside the inventory is here, not there
	if b.Config, err = readConfigFiles(config); err != nil {
		return nil, "", err
	}
	for i, file := range b.Config {
		if b.Config[i].File, err = filepath.Abs(file.File); err != nil {
			return nil, "", err
		}
	}
	settings, err := parseConfig(suite, b.Config)
	if err != nil {
		return nil, "", err
	}
	b.Secrets = fetch(references(reflect.ValueOf(settings)))
	self, err := os.Executable()
	if err != nil {
		return nil, "", err
	}
	text, err := os.ReadFile(self)
	sum := sha256.Sum256(text)
	b.Program.Digest = hex.EncodeToString(sum[:])
	return b, self, err
}

// references are those to secrets in a value, wherever they are.
func references(v reflect.Value) []platform.SecretRef {
	var out []platform.SecretRef
	switch v.Kind() {
	case reflect.Map:
		for _, key := range v.MapKeys() {
			out = append(out, references(v.MapIndex(key))...)
		}
	case reflect.Slice:
		for i := range v.Len() {
			out = append(out, references(v.Index(i))...)
		}
	case reflect.Interface, reflect.Pointer:
		if !v.IsNil() {
			return references(v.Elem())
		}
	case reflect.Struct:
		if ref, ok := reflect.TypeAssert[platform.SecretRef](v); ok {
			if ref == (platform.SecretRef{}) {
				return nil
			}
			return []platform.SecretRef{ref}
		}
		for i := range v.NumField() {
			if v.Type().Field(i).IsExported() {
				out = append(out, references(v.Field(i))...)
			}
		}
	}
	return out
}

// fetch reads what references refer to.
func fetch(refs []platform.SecretRef) []secret {
	var out []secret
	for _, ref := range refs {
		value, err := machine.Secret(ref)
		s := secret{Ref: ref, Value: []byte(value)}
		if err != nil {
			s.Error = err.Error()
		}
		out = append(out, s)
	}
	return out
}

// secret is that of the control node.
func (b *brief) secret(ref platform.SecretRef) (string, error) {
	for _, s := range b.Secrets {
		if s.Ref == ref && s.Error != "" {
			return "", errors.New("on the control node: " + s.Error)
		} else if s.Ref == ref {
			return string(s.Value), nil
		}
	}
	return "", fmt.Errorf("the control node did not send %s", ref)
}

// settings are those of the control node, but for the files that are there alone.
func (b *brief) settings(suite checks.Suite) (checks.Settings, error) {
	settings, err := parseConfig(suite, b.Config)
	delete(settings, "certificate")
	if err == nil && b.Controlled {
		settings[control.Visits] = map[string]control.Visit{} // a node that has Ansible too logs in to nobody
	}
	return settings, err
}

// told says whether a platform is the one that the nodes were told of. Its addresses are as the
// node found them.
func (b *brief) told(t platform.Topology) bool {
	written := func(t platform.Topology) string {
		t.Nodes = slices.Clone(t.Nodes)
		for i := range t.Nodes {
			t.Nodes[i].Address, t.Nodes[i].AddressFrom = netip.Addr{}, ""
		}
		text, _ := json.Marshal(t) // it always can be
		return string(text)
	}
	return written(t) == written(b.Inventory.Topology())
}

// mostBrief bounds what is read, in bytes.
const mostBrief = 64 << 20

// readBrief reads what a control node has written.
func readBrief(r io.Reader) (*brief, error) {
	b := &brief{}
	err := json.NewDecoder(io.LimitReader(base64.NewDecoder(base64.StdEncoding, r), mostBrief)).Decode(b)
	if err != nil || b.Inventory == nil {
		return nil, errors.New("--brief: standard input is not what carbonio-check fleet sends")
	}
	return b, nil
}

// forBrief adds the flag with which a control node runs a verb.
func (f *flags) forBrief(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&f.briefed, "brief", false, "read from standard input what carbonio-check fleet sends")
	_ = cmd.Flags().MarkHidden("brief")
}

// pack writes observations as text that Ansible does not touch.
func pack(w io.Writer, node runner.Node) error {
	text := base64.NewEncoder(base64.StdEncoding, w)
	packed := gzip.NewWriter(text)
	return errors.Join(runner.Write(packed, node), packed.Close(), text.Close())
}

// mostUnpacked bounds the observations of one node, in bytes.
const mostUnpacked = 512 << 20

// unpack reads what pack wrote; any other text is left as it is.
func unpack(r io.Reader) (io.Reader, error) {
	b := bufio.NewReader(r)
	if begin, _ := b.Peek(4); string(begin) != "H4sI" { // that of gzip, in base64
		return b, nil
	}
	text, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, b))
	return io.LimitReader(text, mostUnpacked), err
}

// newBriefVerb is for the playbook that is run without us.
func newBriefVerb(suite checks.Suite) *cobra.Command {
	f := newFlags(suite)
	cmd := &cobra.Command{
		Use:    "brief -i INVENTORY",
		Short:  "Write what the playbook carbonio.check.all tells the nodes",
		Args:   cobra.NoArgs,
		Hidden: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			b, _, err := newBrief(suite, f.inventory, f.config)
			if err != nil {
				return err
			}
			return json.NewEncoder(out(cmd)).Encode(b)
		},
	}
	cmd.Flags().StringArrayVarP(&f.inventory, "inventory", "i", nil, "Ansible inventory `PATH`")
	f.forConfig(cmd)
	return cmd
}
