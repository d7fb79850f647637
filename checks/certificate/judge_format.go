package certificate

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/platform/text"
)

// An observedFile is the certificate file, the key file or the chain file of one certificate.
type observedFile struct {
	fileFormatProblem
	name     string
	format   fileFormat
	expected cryptoObjectKind
	// pkcs12Options are the options of "openssl pkcs12" that extract this file from a PKCS #12 archive.
	pkcs12Options string
}

// observedFiles returns the certificate file, followed by the key file and the chain file if they were observed.
func observedFiles(result certFilesResult, data certFilesData) []observedFile {
	params := result.Target.Ask
	files := []observedFile{{
		fileFormatProblem: data.CertDetail,
		name:              result.Target.Name,
		format:            data.CertFormat,
		expected:          kindCertificate,
		pkcs12Options:     "-nokeys",
	}}
	files[0].ParseErr = data.CertParseErr

	if params.Key != "" && data.KeyFormat != "" {
		files = append(files, observedFile{
			fileFormatProblem: data.KeyDetail,
			name:              params.Key,
			format:            data.KeyFormat,
			expected:          kindPrivateKey,
			pkcs12Options:     "-nocerts -nodes",
		})
	}

	if params.Chain != "" {
		files[0].pkcs12Options = "-clcerts -nokeys"
		files = append(files, observedFile{
			fileFormatProblem: data.ChainDetail,
			name:              params.Chain,
			format:            data.ChainFormat,
			expected:          kindCertificate,
			pkcs12Options:     "-cacerts -nokeys",
		})
	}
	return files
}

func (f observedFile) isMissingOrEmpty() bool {
	return f.format == formatMissing || f.format == formatEmpty
}

// judgeFormats returns a finding of the check certificate.pem for each of a certificate's files.
func judgeFormats(result certFilesResult, data certFilesData) []checks.Finding {
	files := observedFiles(result, data)
	certFileRef := pemCheck.Ref(result.Target.Name)

	var findings []checks.Finding
	for _, file := range files {
		finding := judgeFormat(result, file, files)
		// A missing key or chain is probably inside the PKCS #12 archive.
		if file.isMissingOrEmpty() && data.CertFormat == formatPKCS12 {
			finding = finding.CausedBy(certFileRef)
		}
		findings = append(findings, finding)
	}

	if len(findings) > 1 && data.CertDetail.Holds == kindPrivateKey && data.KeyDetail.Holds == kindCertificate {
		findings[0] = judgeSwappedFiles(result)
		findings[1] = findings[1].CausedBy(certFileRef)
	}
	return findings
}

// judgeSwappedFiles returns the finding for a certificate file and a key file that hold each other's content.
func judgeSwappedFiles(result certFilesResult) checks.Finding {
	certFile, keyFile := result.Target.Name, result.Target.Ask.Key
	finding := pemCheck.Fail(result, certFile, "%s holds the private key, and %s the certificate", certFile, keyFile)
	if path.Ext(certFile) == ".key" {
		return finding.WithRemedy(checks.Advise("swap certificate and key in the configuration"))
	}

	command := fmt.Sprintf(
		"! grep -q CERTIFICATE %s && mv %[1]s %[2]s.exchanged && mv %[2]s %[1]s && mv %[2]s.exchanged %[2]s",
		certFile, keyFile)
	return finding.WithRemedy(checks.RunHere(command), certFile, keyFile)
}

func judgeFormat(basis checks.Basis, file observedFile, allFiles []observedFile) checks.Finding {
	name := file.name

	switch {
	case file.format == formatMissing:
		return pemCheck.Fail(basis, name, "%s does not exist", name).
			WithRemedy(checks.RunHere("ls -l "+name).Repeatable(), name)
	case file.format == formatEmpty:
		return pemCheck.Fail(basis, name, "%s is empty", name).
			WithRemedy(checks.RunHere("ls -l "+name).Repeatable(), name)
	case file.format == formatByteOrderMark:
		mark, _ := text.FindWrongEncodingOrBOM(text.ByteOrderMark)
		return pemCheck.Fail(basis, name, "%s begins with a byte order mark, which some programs reject", name).
			WithRemedy(checks.RunHere(mark.FixCommand(name)), name)
	case file.pemDamageLocation != pemDamageLocation{}:
		return judgePEMDamage(basis, file)

	case file.format == formatPKCS12:
		commands, written := extractPKCS12Commands(file, allFiles)
		return pemCheck.Fail(basis, name, "%s is in PKCS #12 format", name).
			Want("PEM").
			WithRemedy(checks.RunHere(commands), written...)
	case file.Holds != "" && file.Holds != file.expected:
		return pemCheck.Fail(basis, name, "%s holds a %s", name, file.Holds).
			Want("a %s in PEM format", file.expected).
			WithRemedy(file.wrongContentRemedy(), name)
	case file.format == formatWrongPEMType:
		return pemCheck.Fail(basis, name, "%s holds no %s", name, file.expected).
			WithRemedy(checks.RunHere("grep BEGIN "+name).Repeatable(), name)
	case file.format == formatDER:
		subcommand := map[cryptoObjectKind]string{kindCertificate: "x509", kindPrivateKey: "pkey"}[file.expected]
		command := convertInPlaceCommand(name, file.expected, "openssl "+subcommand+" -inform der -in")
		return pemCheck.Fail(basis, name, "%s is in DER format", name).Want("PEM").
			WithRemedy(checks.RunHere(command), name)

	case file.format == formatUnknown && file.Holds != "":
		return pemCheck.Fail(basis, name, "%s lacks the lines BEGIN and END around its %s", name, file.Holds).
			WithRemedy(recopyFileRemedy)
	case file.format == formatUnknown:
		return pemCheck.Fail(basis, name, "%s is not in PEM format", name).
			WithRemedy(checks.RunHere("file "+name).Repeatable(), name)
	case file.ParseErr != "":
		return pemCheck.Unknown(basis, name, "a certificate in %s cannot be read: %s", name, file.ParseErr)
	}
	return pemCheck.Pass(basis, name, "%s is in PEM format", name)
}

var recopyFileRemedy = checks.Advise("copy the original again, as a file and not through the clipboard")

// pemDamageDescriptions holds, for each type of damage, a phrase about the damaged line and a sed script that repairs
// it. The script is empty if the damage cannot be repaired automatically.
var pemDamageDescriptions = map[pemDamage]struct{ phrase, sedScript string }{
	damageBlankLine:           {"is blank", `/^\s*$/d; /^DEK-Info/G`},
	damageBlocksShareLine:     {"ends one block and begins the next", `s/(END [A-Z0-9 ]+-----).*(-----BEGIN)/\1\n\2/`},
	damageBadBeginOrEnd:       {"is not BEGIN or END alone between five hyphens", `s/^[> \t]+//; s/^[^#BE]*((BEGIN|END) [A-Z0-9 ]*(CERTIFICATE|KEY))[^BE]*$/-----\1-----/`},
	damageTrustedLabelInChain: {"begins a TRUSTED CERTIFICATE, which services leave out of their chain", `s/TRUSTED CERTIFICATE/CERTIFICATE/`},
	damageNoLineBreaks:        {"is a whole block that has lost its line breaks", ""},
	damageMissingEnd:          {"begins a block that has no matching END", ""},
	damageNotBase64:           {"has characters that are not base64", ""},
	damageIncomplete:          {"begins a block in which something is missing, or there twice", ""},
}

func judgePEMDamage(basis checks.Basis, file observedFile) checks.Finding {
	damage := pemDamageDescriptions[file.Damage]
	finding := pemCheck.Fail(basis, file.name,
		"OpenSSL cannot use %s: line %s %s", file.name, strconv.Itoa(file.Line), damage.phrase)

	var repair string
	if damage.sedScript != "" {
		repair = "sed -i -E --follow-symlinks '" + damage.sedScript + "' " + file.name
	}

	if file.Flaw != (text.EncodingProblem{}) {
		finding = pemCheck.Fail(basis, file.name, "OpenSSL cannot use %s: it has %s", file.name, file.Flaw.String())
		// Prefer the command that replaces the invisible or look-alike character, unless that character is a
		// typographic dash. An editor makes such a dash out of several hyphens, and the command would put back only one
		// hyphen.
		if text.ReplaceOddCharacters(string(file.Flaw.Char)) != "-" {
			repair = cmp.Or(file.Flaw.FixCommand(file.name), repair)
		}
	}

	if repair == "" {
		return finding.WithRemedy(recopyFileRemedy)
	}
	return finding.WithRemedy(checks.RunHere(repair), file.name)
}

// wrongContentRemedy returns the remedy for a file that holds another type of object than expected.
func (f observedFile) wrongContentRemedy() checks.Remedy {
	switch {
	case f.expected == kindPrivateKey && f.Holds == kindOpenSSHKey:
		return checks.RunHere("chmod 600 " + f.name + " && ssh-keygen -p -N '' -m PEM -f " + f.name +
			"     # converts RSA and ECDSA keys")
	case f.expected == kindPrivateKey:
		return checks.Advise("use the key that the request was made with: zmcertmgr keeps it in /opt/zextras/ssl/carbonio/commercial/commercial.key")
	case f.Holds == kindPKCS7 && f.format == formatDER:
		return checks.RunHere(convertInPlaceCommand(f.name, f.expected, "openssl pkcs7 -print_certs -inform der -in"))
	case f.Holds == kindPKCS7 && f.format == formatWrongPEMType:
		return checks.RunHere(convertInPlaceCommand(f.name, f.expected, "openssl pkcs7 -print_certs -in"))
	}
	return checks.Advise("use the file that the CA sent in answer to the request")
}

// extractPKCS12Commands returns commands that extract the missing files from a PKCS #12 archive and then convert the
// archive itself to PEM. It also returns the names of the files that the commands write.
func extractPKCS12Commands(archive observedFile, allFiles []observedFile) (commands string, written []string) {
	commands = "# it asks for the password; for an old file OpenSSL 3 needs pkcs12 -legacy\n"
	for _, file := range allFiles {
		if file.isMissingOrEmpty() {
			converter := "openssl pkcs12 " + file.pkcs12Options + " -in"
			commands += convertFileCommand(archive.name, file.name, file.expected, converter) + " &&\n"
			written = append(written, file.name)
		}
	}

	// Choose what to extract from the PKCS #12 archive. If the same archive serves, for example, as both the
	// certificate file and the key file, the converted file must keep the key and all certificates.
	kind, options := archive.expected, archive.pkcs12Options
	hasOtherRole := func(file observedFile) bool {
		return file.name == archive.name && file.pkcs12Options != archive.pkcs12Options
	}
	if slices.ContainsFunc(allFiles, hasOtherRole) {
		kind, options = kindPrivateKey, "-nodes"
	}

	commands += convertInPlaceCommand(archive.name, kind, "openssl pkcs12 "+options+" -in")
	return commands, append(written, archive.name)
}
