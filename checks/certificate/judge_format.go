package certificate

import (
	"path"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/words/errortext"
	"carbonio-check/platform/text"
)

// An observedFile is the certificate file, the key file or the chain file of one certificate.
type observedFile struct {
	fileFormatProblem
	name     string
	format   fileFormat
	expected cryptoObjectKind
}

// observedFiles returns the certificate file, followed by the key file and the chain file if they were observed.
func observedFiles(result certFilesResult, data certFilesData) []observedFile {
	params := result.Target.Ask
	files := []observedFile{{
		fileFormatProblem: data.CertDetail,
		name:              result.Target.Name,
		format:            data.CertFormat,
		expected:          kindCertificate,
	}}
	files[0].ParseErr = data.CertParseErr

	if params.Key != "" && data.KeyFormat != "" {
		files = append(files, observedFile{
			fileFormatProblem: data.KeyDetail,
			name:              params.Key,
			format:            data.KeyFormat,
			expected:          kindPrivateKey,
		})
	}

	if params.Chain != "" {
		files = append(files, observedFile{
			fileFormatProblem: data.ChainDetail,
			name:              params.Chain,
			format:            data.ChainFormat,
			expected:          kindCertificate,
		})
	}
	return files
}

func (f observedFile) isMissingOrEmpty() bool {
	return f.format == formatMissing || f.format == formatEmpty
}

// judgeFormats returns a finding of the check certificate.pem for each of a certificate's files.
func (n nodeCertificates) judgeFormats(result certFilesResult, data certFilesData) []checks.Finding {
	files := observedFiles(result, data)
	certFileRef := pemCheck.Ref(result.Target.Name)

	var findings []checks.Finding
	for _, file := range files {
		finding := n.judgeFormat(result, file)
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
	finding := pemCheck.Fail(result, certFile, "%s contains the private key and %s contains the certificate, so the files are swapped", certFile, keyFile)
	if path.Ext(certFile) == ".key" {
		return finding.WithRemedy(checks.Fixf("Swap the certificate and key paths in the configuration."))
	}

	return finding.WithRemedy(checks.Fixf("Swap the two files.").
		RunHere("%s", safecmd.Chain(
			safecmd.Require(shell.Commandf("! grep -q CERTIFICATE %s", certFile), "the files are no longer swapped"),
			shell.Commandf("mv --backup=numbered %s %s.exchanged", certFile, keyFile),
			shell.Commandf("mv %s %s", keyFile, certFile),
			shell.Commandf("mv %[1]s.exchanged %[1]s", keyFile),
		)))
}

func (n nodeCertificates) judgeFormat(basis certFilesResult, file observedFile) checks.Finding {
	name := file.name

	switch {
	case file.format == formatMissing:
		finding := pemCheck.Fail(basis, name, "%s does not exist", name).WithRemedy(restoreFileRemedy(name))
		if strings.HasPrefix(name, "/opt/zextras/") {
			return finding.CausedBy(checks.InstallationRef(finding.Vantage))
		}
		return finding.WithRemedy(finding.Remedy.Then(checks.Fixf("With fleet, the files of the setting certificate must be on the control node.")))
	case file.format == formatEmpty:
		return pemCheck.Fail(basis, name, "%s is empty", name).
			WithRemedy(restoreFileRemedy(name))
	case file.format == formatByteOrderMark:
		mark, _ := text.FindWrongEncodingOrBOM(text.ByteOrderMark)
		return pemCheck.Fail(basis, name, "%s begins with a byte order mark, which some programs reject", name).
			WithRemedy(checks.Fixf("Remove the byte order mark.").Do(fix.RepairEncoding{Path: name, Problem: mark}))
	case file.pemDamageLocation != pemDamageLocation{}:
		return judgePEMDamage(basis, file)

	case file.format == formatPKCS12:
		return pemCheck.Fail(basis, name, "%s is in PKCS #12 format", name).
			Want("PEM").
			WithRemedy(n.extractPKCS12Remedy(name, basis.Target.Ask.Use))
	case file.Holds != "" && file.Holds != file.expected:
		return pemCheck.Fail(basis, name, "%s contains a %s instead of a %s", name, file.Holds.displayName(), file.expected).
			Want("a %s in PEM format", file.expected).
			WithRemedy(file.wrongContentRemedy())
	case file.format == formatWrongPEMType:
		return pemCheck.Fail(basis, name, "%s contains no %s", name, file.expected).
			WithRemedy(checks.Fixf("Check the file's contents, and replace it with a file that contains a %s.", file.expected).
				InspectHere("grep BEGIN %s", name))
	case file.format == formatDER:
		subcommand := map[cryptoObjectKind]string{kindCertificate: "x509", kindPrivateKey: "pkey"}[file.expected]
		converter := shell.Commandf("openssl %s -inform der", subcommand)
		return pemCheck.Fail(basis, name, "%s is in DER format", name).Want("PEM").
			WithRemedy(convertToPEMRemedy(file, converter))

	case file.format == formatUnknown && file.Holds != "":
		return pemCheck.Fail(basis, name, "the %s in %s is missing its BEGIN and END lines", file.Holds.displayName(), name).
			WithRemedy(recopyFileRemedy)
	case file.format == formatUnknown:
		return pemCheck.Fail(basis, name, "%s is not in PEM format", name).
			WithRemedy(checks.Fixf("Find out which format the file has, and convert it to PEM.").
				InspectHere("file %s", name))
	case file.ParseErr != "":
		return pemCheck.Unknown(basis, name, "a certificate in %s cannot be read because %s", name, errortext.Clause(file.ParseErr))
	}
	return pemCheck.Pass(basis, name, "%s is in PEM format", name)
}

func restoreFileRemedy(name string) checks.Remedy {
	return checks.Fixf("List the directory, then restore the file or correct its name.").
		InspectHere("ls -l %s", path.Dir(name))
}

var recopyFileRemedy = checks.Fixf("Copy the original file again, without using the clipboard.")

// pemDamageDescriptions holds, for each type of damage, a phrase about the damaged line and a sed script that repairs
// it. The script is empty if the damage cannot be repaired automatically.
var pemDamageDescriptions = map[pemDamage]struct{ phrase, sedScript string }{
	damageBlankLine:           {"is blank", `/^\s*$/d; /^DEK-Info/G`},
	damageBlocksShareLine:     {"ends one block and begins the next", `s/(END [A-Z0-9 ]+-----).*(-----BEGIN)/\1\n\2/`},
	damageBadBeginOrEnd:       {"is a malformed BEGIN or END line", `s/^[> \t]+//; s/^[^#BE]*((BEGIN|END) [A-Z0-9 ]*(CERTIFICATE|KEY))[^BE]*$/-----\1-----/`},
	damageTrustedLabelInChain: {"begins a TRUSTED CERTIFICATE, which services omit from the chain", `s/TRUSTED CERTIFICATE/CERTIFICATE/`},
	damageNoLineBreaks:        {"contains a whole block without line breaks", ""},
	damageMissingEnd:          {"begins a block that has no matching END line", ""},
	damageNotBase64:           {"has characters that are not base64", ""},
	damageIncomplete:          {"begins a block with missing or duplicated data", ""},
}

func judgePEMDamage(basis checks.Basis, file observedFile) checks.Finding {
	damage := pemDamageDescriptions[file.Damage]
	finding := pemCheck.Fail(basis, file.name,
		"OpenSSL cannot use %s because line %s %s", file.name, strconv.Itoa(file.Line), damage.phrase)

	var repair shell.Command
	if damage.sedScript != "" {
		repair = safecmd.Edit(file.name, "sed -i -E --follow-symlinks %s %s", shell.Quote(damage.sedScript), file.name)
	}

	if file.Flaw != (text.EncodingProblem{}) {
		finding = pemCheck.Fail(basis, file.name, "OpenSSL cannot use %s because it has %s", file.name, file.Flaw.String())
		// Prefer the command that replaces the invisible or look-alike character, unless that character is a
		// typographic dash. An editor makes such a dash out of several hyphens, and the command would put back only one
		// hyphen.
		if text.ReplaceOddCharacters(string(file.Flaw.Char)) != "-" {
			repair = fix.RepairEncoding{Path: file.name, Problem: file.Flaw}.Command()
		}
	}

	switch {
	case repair != shell.Command{}:
		return finding.WithRemedy(checks.Fixf("Copy the original file again, or repair this copy.").RunHere("%s", repair))
	case file.Flaw.IsNotUTF8():
		return finding.WithRemedy(checks.Fixf("Copy the original file again, or save this copy as UTF-8 in an editor."))
	}
	return finding.WithRemedy(recopyFileRemedy)
}

// wrongContentRemedy returns the remedy for a file that holds another type of object than expected.
func (f observedFile) wrongContentRemedy() checks.Remedy {
	switch {
	case f.expected == kindPrivateKey && f.Holds == kindOpenSSHKey:
		// This is no command to paste, because the file may be somebody's SSH key, named by mistake.
		return checks.Fixf("If this is the certificate's key, convert a copy of it to PEM " +
			"format without a passphrase. Use ssh-keygen with the options -p and -m. This works only for RSA and ECDSA keys.")
	case f.expected == kindPrivateKey:
		return checks.Fixf("Use the private key that was created with the certificate request. zmcertmgr stores it in /opt/zextras/ssl/carbonio/commercial/commercial.key.")
	case f.Holds == kindPKCS7 && f.format == formatDER:
		return convertToPEMRemedy(f, shell.Commandf("openssl pkcs7 -print_certs -inform der"))
	case f.Holds == kindPKCS7 && f.format == formatWrongPEMType:
		return convertToPEMRemedy(f, shell.Commandf("openssl pkcs7 -print_certs"))
	}
	return checks.Fixf("Use the certificate file that you received from the CA.")
}

// extractPKCS12Remedy returns the remedy that writes the certificate, the key and the chain of a PKCS #12 archive beside it.
func (n nodeCertificates) extractPKCS12Remedy(archive string, use certPurpose) checks.Remedy {
	extract := func(part string, options shell.Format) derivedFile {
		return derivedFile{source: archive, part: part, converter: shell.Commandf("openssl pkcs12 " + options)}
	}
	cert, key, chain := extract("cert", "-clcerts -nokeys"), extract("key", "-nocerts -nodes"), extract("chain", "-cacerts -nokeys")

	remedy := checks.Fixf("Write the certificate, the key and the chain into new files beside the archive. "+
		"OpenSSL prompts for the password three times. For an old archive, OpenSSL 3 also needs the option -legacy after pkcs12.").
		RunHere("%s", writeBesideCommand(cert, key, chain))

	switch {
	case use == purposeToBeDeployed:
		return remedy.Then(checks.Fixf("Then, in the setting certificate, name %s as certificate, %s as key and %s as chain. "+
			"Leave out a file that is blank, because the archive lacks that part.", cert.path(), key.path(), chain.path()))
	case zmcertmgrServiceNames[use] != "":
		return remedy.Then(n.deployRemedy())
	}
	return remedy.Then(checks.Fixf("Then deploy the new files in place of the archive."))
}
