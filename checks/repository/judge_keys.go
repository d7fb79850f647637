package repository

import (
	"bytes"
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
)

// judgeKeys judges each key once, and each Carbonio entry that names none.
func (v view) judgeKeys() []checks.Finding {
	var out []checks.Finding
	done := map[string]bool{"": true}
	for _, e := range slices.Concat(v.carbonio, v.postgres) {
		if len(e.Keys) == 0 && e.ofCarbonio() || e.Unsigned && v.apt {
			out = append(out, v.noKey(e))
			continue
		}
		for _, name := range e.Keys {
			if v.apt && isFingerprint(name) && !done[e.String()] {
				done[e.String()] = true
				out = append(out, v.judgeFingerprint(name, e))
			}
			if name == embedded && e.mentions("repo.zextras.io") && !bytes.Contains(dearmor(embeddedKey(e.options["signed-by"])), zextrasID) {
				out = append(out, key.Warn(v, e.String(), "the key in the entry is not the one that the manual names").Want("key %s", zextrasShort).WithRemedy(v.propose(v.anew(e))))
			}
			if p := keyPath(name); !done[p] {
				done[p] = true
				out = append(out, v.judgeKey(p, e))
			}
		}
	}
	switch {
	case len(v.carbonio) == 0:
		out = append(out, v.none(key))
	case len(out) == 0:
		out = append(out, key.Pass(v, v.carbonio[0].String(), "the entry contains its key, or says where to get it"))
	}
	return out
}

// noKey judges an entry that names no key: right for dnf, which the playbook
// itself tells not to look, and for apt with the key in the
// keyring of the whole system, as on focal.
func (v view) noKey(e entry) checks.Finding {
	switch {
	case e.Unsigned && v.apt:
		_, ring := e.signer()
		return key.Warn(v, e.String(), "trusted=yes: apt installs packages without checking who signed them").
			Want("signed-by=%s", ring).WithRemedy(v.signed(e))
	case e.Unsigned:
		return key.Pass(v, e.String(), "dnf does not need a key, as in the playbook's own file")
	case !v.apt:
		return key.Warn(v, e.String(), "dnf is configured to check signatures, but has no key for it").
			Want("gpgkey=%s", zextrasKeyDNF).WithRemedy(checks.RunHere(pasted("dnf config-manager --save --setopt=%s.gpgkey="+zextrasKeyDNF, e.ID)))
	}
	if in := v.trusted(); in != "" {
		return key.Pass(v, e.String(), "the key is in the system-wide keyring, %s", in)
	}
	return key.Warn(v, e.String(), "the entry names no key, and the system-wide keyring does not contain that of Zextras").
		Got("no signed-by").Want("signed-by=/usr/share/keyrings/zextras.gpg").WithRemedy(v.signed(e))
}

// signer is where the key of an entry is from, and where the manual puts it.
func (e entry) signer() (url, file string) {
	if e.ofPostgres() {
		return postgresKey, postgresRing
	}
	return zextrasKey, zextrasRing
}

// rekey is a change that gives an entry the vendor's key. A mirror may sign with its own.
func (v view) rekey(e entry, change string, files ...string) checks.Remedy {
	if !v.apt || !e.mentions("//repo.zextras.io/", "//apt.postgresql.org/") {
		return v.propose(change)
	}
	return v.mend(change, files...)
}

// signed is how to give an entry its key.
func (v view) signed(e entry) checks.Remedy {
	url, ring := e.signer()
	entry := v.changed(e, func(e *entry) {
		delete(e.options, "trusted")
		e.options["signed-by"] = ring
	})
	if entry == "" {
		return nil
	}
	return v.rekey(e, download(url, ring, true)+" &&\n("+entry+")", ring, e.File)
}

// trusted is the file of the system-wide keyring that contains Zextras' key; empty if none does.
func (v view) trusted() string {
	for _, k := range v.Keys {
		if k.Zextras && (path.Dir(k.Path) == trustedDir || k.Path == trustedFile) {
			return k.Path
		}
	}
	return ""
}

// judgeFingerprint judges an entry that names a key of the system-wide keyring.
func (v view) judgeFingerprint(name string, e entry) checks.Finding {
	switch in := v.trusted(); {
	case !strings.HasSuffix(strings.TrimSuffix(strings.ToUpper(name), "!"), zextrasShort):
		return key.Unknown(v, e.String(), "the entry names its key by a fingerprint that is not that of Zextras: could not check whether the system-wide keyring contains it")
	case in == "":
		return key.Fail(v, e.String(), "the entry names its key by its fingerprint, and the system-wide keyring does not contain it").
			Got("%s", name).Want("signed-by=/usr/share/keyrings/zextras.gpg").WithRemedy(v.signed(e))
	default:
		return key.Pass(v, e.String(), "the key is in the system-wide keyring, %s", in)
	}
}

// zextrasShort is the ID of Zextras' key, the end of its fingerprint.
const zextrasShort = "52FD40243E584A21"

func (v view) judgeKey(p string, e entry) checks.Finding {
	i := slices.IndexFunc(v.Keys, func(k keyFile) bool { return k.Path == p })
	if i < 0 {
		return key.Unknown(v, p, "the key of %s was not examined", e)
	}
	k := v.Keys[i]
	if bad := k.fault(v.apt); bad.message != "" {
		return key.Fail(v, p, "%s", bad.message).Got("%s", bad.saw).Want("%s", bad.want).
			WithEvidence("for", "%s", e).WithRemedy(either(bad.fix, v.rekey(e, cmp.Or(fetch(p, e), v.imported()), p)))
	}
	if k.Unseen.Code != "" {
		return key.Unknown(v, p, "the key could not be read: %s", k.Unseen)
	}
	if e.mentions("repo.zextras.io") && !k.Zextras {
		return key.Warn(v, p, "the key is not the one that the manual names").
			Want("key %s", zextrasShort).WithEvidence("for", "%s", e).WithRemedy(checks.RunHere(cmp.Or(fetch(p, e), v.imported())))
	}
	return key.Pass(v, p, "the key exists, is readable and has the right format")
}

// imported is how dnf gets a key whatever the entry says of it; apt has no such way.
func (v view) imported() string {
	if v.apt {
		return ""
	}
	return "rpm --import " + zextrasKeyDNF
}

// A fault is what is wrong with a key; the zero value is none.
type fault struct {
	message, saw, want string
	fix                checks.Remedy
}

// fault judges a key as the package manager takes it. apt reads it as its own user _apt.
func (k keyFile) fault(apt bool) fault {
	switch {
	case k.Missing:
		return fault{"the key does not exist", "no such file", k.Path, nil}
	case apt && k.Closed != "":
		return fault{"apt's own user _apt cannot enter the directory of the key", k.Closed + " is closed to other users", "mode 0755", checks.RunHere(pasted("chmod 755 %s", k.Closed))}
	case k.Mode == 0: // not even seen
		return fault{}
	case !k.Mode.IsRegular():
		return fault{"the key is not a regular file", k.Mode.Type().String(), "a regular file", nil}
	case apt && k.Mode.Perm()&0o004 == 0:
		open := checks.RunHere(pasted("[ ! -e %s ] || chmod 644 %[1]s", k.Path)).Automatable("stat -Lc %a " + k.Path)
		return fault{"apt's own user _apt cannot read the key", fmt.Sprintf("mode %04o", k.Mode.Perm()), "mode 0644", open}
	case k.Size == 0:
		return fault{"the key is empty: its download failed", "0 bytes", "an OpenPGP key", nil}
	case k.Unseen.Code != "":
		return fault{}
	}
	return k.formFault(apt)
}

// formFault judges what the file holds. apt goes by its name: binary keys from .gpg, armoured ones
// from .asc, nothing from other names (apt-key's is_supported_keyring).
func (k keyFile) formFault(apt bool) fault {
	ext := path.Ext(k.Path)
	begins := fmt.Sprintf("begins with %q", k.Head[:min(len(k.Head), 16)])
	binary := len(k.Head) > 0 && slices.Contains([]byte{0x98, 0x99, 0xc6}, k.Head[0])
	armoured := bytes.HasPrefix(bytes.TrimSpace(k.Head), []byte("-----BEGIN PGP"))
	switch {
	case len(k.Head) > 12 && string(k.Head[8:12]) == "KBXf":
		return fault{"the key is in GnuPG's keybox format, which no package manager accepts", begins, "the output of gpg --export", nil}
	case !armoured && !binary:
		return fault{"the file is not an OpenPGP key", begins, "an OpenPGP public key", nil}
	case apt && ext != ".gpg" && ext != ".asc":
		return fault{"apt reads keys only from files named .gpg or .asc", k.Path, "a name that ends in .gpg", nil}
	case apt && ext == ".gpg" && armoured:
		return fault{"the key is armoured, but apt accepts only binary keys in a .gpg file", begins, "the output of gpg --dearmor", nil}
	case apt && ext == ".asc" && binary:
		return fault{"the key is binary, but apt accepts only armoured keys in an .asc file", begins, "-----BEGIN PGP PUBLIC KEY BLOCK-----", nil}
	}
	return fault{}
}

// fetch is how to download the key again, in the format that its name calls for;
// empty if that is not known.
func fetch(p string, e entry) string {
	url, _ := e.signer()
	switch dnf := path.Ext(e.File) == ".repo"; {
	case dnf && e.ofPostgres():
		return "dnf -y reinstall pgdg-redhat-repo"
	case dnf:
		return download(zextrasKeyDNF, p, false)
	case path.Ext(p) == ".asc", path.Ext(p) == ".gpg":
		return download(url, p, path.Ext(p) == ".gpg")
	}
	return ""
}
