package certificate

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform/text"
)

// A part is one of the files of a certificate, as it was seen.
type part struct {
	detail
	name    string
	form    form
	wanted  kind
	extract string // the options of openssl pkcs12 that give it
}

// partsOf are the files that were seen, the certificate first.
func partsOf(s deployed, b bundle) []part {
	b.OfCertificate.Unread = b.Unread
	parts := []part{{b.OfCertificate, s.Target.Name, b.Certificate, certificateKind, "-nokeys"}}
	if name := s.Target.Ask.Key; name != "" && b.Key != "" {
		parts = append(parts, part{b.OfKey, name, b.Key, privateKind, "-nocerts -nodes"})
	}
	if name := s.Target.Ask.Chain; name != "" {
		parts[0].extract = "-clcerts -nokeys"
		parts = append(parts, part{b.OfChain, name, b.Chain, certificateKind, "-cacerts -nokeys"})
	}
	return parts
}

func (p part) absent() bool { return p.form == missing || p.form == empty }

// judgeFormats judges each file of a certificate.
func judgeFormats(s deployed, b bundle) []checks.Finding {
	parts := partsOf(s, b)
	var out []checks.Finding
	for _, p := range parts {
		f := judgeFormat(s, p, parts)
		if p.absent() && b.Certificate == asPKCS12 { // it is in there
			f = f.CausedBy(format.Ref(s.Target.Name))
		}
		out = append(out, f)
	}
	if len(out) > 1 && b.OfCertificate.Holds == privateKind && b.OfKey.Holds == certificateKind {
		out[0], out[1] = exchanged(s), out[1].CausedBy(format.Ref(s.Target.Name))
	}
	return out
}

func exchanged(s deployed) checks.Finding {
	crt, private := s.Target.Name, s.Target.Ask.Key
	f := format.Fail(s, crt, "%s holds the private key, and %s the certificate", crt, private)
	if path.Ext(crt) == ".key" {
		return f.WithRemedy(checks.Advise("swap certificate and key in the configuration"))
	}
	return f.WithRemedy(checks.RunHere(fmt.Sprintf("! grep -q CERTIFICATE %s && mv %[1]s %[2]s.exchanged && mv %[2]s %[1]s && mv %[2]s.exchanged %[2]s", crt, private)), crt, private)
}

func judgeFormat(s deployed, p part, all []part) checks.Finding {
	name := p.name
	switch {
	case p.form == missing:
		return format.Fail(s, name, "%s does not exist", name).WithRemedy(checks.RunHere("ls -l "+name).Repeatable(), name)
	case p.form == empty:
		return format.Fail(s, name, "%s is empty", name).WithRemedy(checks.RunHere("ls -l "+name).Repeatable(), name)
	case p.form == marked:
		mark, _ := text.Encoding(text.Mark)
		return format.Fail(s, name, "%s begins with a byte order mark, which some programs reject", name).WithRemedy(checks.RunHere(mark.Mend(name)), name)
	case p.fault != fault{}:
		return judgeDamage(s, p)
	case p.form == asPKCS12:
		commands, names := unpacked(p, all)
		return format.Fail(s, name, "%s is in PKCS #12 format", name).Want("PEM").WithRemedy(checks.RunHere(commands), names...)
	case p.Holds != "" && p.Holds != p.wanted:
		return format.Fail(s, name, "%s holds a %s", name, p.Holds).Want("a %s in PEM format", p.wanted).WithRemedy(p.instead(), name)
	case p.form == otherPEM:
		return format.Fail(s, name, "%s holds no %s", name, p.wanted).WithRemedy(checks.RunHere("grep BEGIN "+name).Repeatable(), name)
	case p.form == asDER:
		tool := map[kind]string{certificateKind: "x509", privateKind: "pkey"}[p.wanted]
		return format.Fail(s, name, "%s is in DER format", name).Want("PEM").WithRemedy(checks.RunHere(converted(name, p.wanted, "openssl "+tool+" -inform der -in")), name)
	case p.form == noPEM && p.Holds != "":
		return format.Fail(s, name, "%s lacks the lines BEGIN and END around its %s", name, p.Holds).WithRemedy(copyAgain)
	case p.form == noPEM:
		return format.Fail(s, name, "%s is not in PEM format", name).WithRemedy(checks.RunHere("file "+name).Repeatable(), name)
	case p.Unread != "":
		return format.Unknown(s, name, "a certificate in %s cannot be read: %s", name, p.Unread)
	}
	return format.Pass(s, name, "%s is in PEM format", name)
}

var copyAgain = checks.Advise("copy the original again, as a file and not through the clipboard")

// damages are what is said of a line, and the script of sed that mends it.
var damages = map[damage]struct{ words, script string }{
	blankLine:  {"is blank", `/^\s*$/d; /^DEK-Info/G`},
	glued:      {"ends one block and begins the next", `s/(END [A-Z0-9 ]+-----).*(-----BEGIN)/\1\n\2/`},
	badMarker:  {"is not BEGIN or END alone between five hyphens", `s/^[> \t]+//; s/^[^#BE]*((BEGIN|END) [A-Z0-9 ]*(CERTIFICATE|KEY))[^BE]*$/-----\1-----/`},
	unsent:     {"begins a TRUSTED CERTIFICATE, which services leave out of their chain", `s/TRUSTED CERTIFICATE/CERTIFICATE/`},
	joined:     {"is a whole block that has lost its line breaks", ""},
	unended:    {"begins a block that has no matching END", ""},
	notBase64:  {"has characters that are not base64", ""},
	incomplete: {"begins a block in which something is missing, or there twice", ""},
}

func judgeDamage(s deployed, p part) checks.Finding {
	d := damages[p.Damage]
	f, fix := format.Fail(s, p.name, "OpenSSL cannot use %s: line %s %s", p.name, strconv.Itoa(p.Line), d.words), ""
	if d.script != "" {
		fix = "sed -i -E --follow-symlinks '" + d.script + "' " + p.name
	}
	if p.Flaw != (text.Flaw{}) {
		f = format.Fail(s, p.name, "OpenSSL cannot use %s: it has %s", p.name, p.Flaw.String())
		if text.Clean(string(p.Flaw.Char)) != "-" { // one dash stands for several hyphens
			fix = cmp.Or(p.Flaw.Mend(p.name), fix)
		}
	}
	if fix == "" {
		return f.WithRemedy(copyAgain)
	}
	return f.WithRemedy(checks.RunHere(fix), p.name)
}

// instead is what to do about a file that holds something else.
func (p part) instead() checks.Remedy {
	switch {
	case p.wanted == privateKind && p.Holds == sshKind:
		return checks.RunHere("chmod 600 " + p.name + " && ssh-keygen -p -N '' -m PEM -f " + p.name + "     # converts RSA and ECDSA keys")
	case p.wanted == privateKind:
		return checks.Advise("use the key that the request was made with: zmcertmgr keeps it in /opt/zextras/ssl/carbonio/commercial/commercial.key")
	case p.Holds == pkcs7Kind && p.form == asDER:
		return checks.RunHere(converted(p.name, p.wanted, "openssl pkcs7 -print_certs -inform der -in"))
	case p.Holds == pkcs7Kind && p.form == otherPEM:
		return checks.RunHere(converted(p.name, p.wanted, "openssl pkcs7 -print_certs -in"))
	}
	return checks.Advise("use the file that the CA sent in answer to the request")
}

// converted replaces a file by what a command makes of it, if that succeeds. The file keeps its
// owner, and what it was stays beside it.
func converted(name string, holds kind, command string) string {
	return written(name, name, holds, command) + "     # the original is kept as a numbered backup"
}

func written(from, to string, holds kind, command string) string {
	next := to + ".converted"
	steps := []string{"cp -p " + from + " " + next}
	if holds == privateKind {
		steps = append(steps, "chmod o= "+next)
	}
	return strings.Join(append(steps, command+" "+from+" > "+next, "mv --backup=numbered "+next+" "+to), " &&\n  ")
}

// unpacked takes out of PKCS #12 the files that are absent, and last the one that it stands for.
func unpacked(p part, all []part) (commands string, names []string) {
	commands = "# it asks for the password; for an old file OpenSSL 3 needs pkcs12 -legacy\n"
	for _, other := range all {
		if other.absent() {
			commands += written(p.name, other.name, other.wanted, "openssl pkcs12 "+other.extract+" -in") + " &&\n"
			names = append(names, other.name)
		}
	}
	if slices.ContainsFunc(all, func(other part) bool { return other.name == p.name && other.extract != p.extract }) {
		p.wanted, p.extract = privateKind, "-nodes" // one file is given for several
	}
	return commands + converted(p.name, p.wanted, "openssl pkcs12 "+p.extract+" -in"), append(names, p.name)
}
