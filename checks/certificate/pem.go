package certificate

import (
	"cmp"
	"encoding/base64"
	"strings"
	"unicode"

	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform/text"
)

// A pemDamage is a reason why OpenSSL does not read a PEM block.
type pemDamage string

const (
	damageBlankLine       pemDamage = "blank line"
	damageBlocksShareLine pemDamage = "glued"  // One block's END and the next block's BEGIN are on the same line.
	damageNoLineBreaks    pemDamage = "joined" // A block's BEGIN and END are on the same line.
	damageBadBeginOrEnd   pemDamage = "marker"
	damageMissingEnd      pemDamage = "unended"
	damageNotBase64       pemDamage = "not base64"
	damageIncomplete      pemDamage = "incomplete"
	// A TRUSTED CERTIFICATE block follows the first block, so services do not send it.
	damageTrustedLabelInChain pemDamage = "unsent"
)

// A pemDamageLocation tells where and how a PEM file is damaged. It contains none of the file's content, which may be
// secret.
type pemDamageLocation struct {
	Damage pemDamage            `json:"damage,omitempty"`
	Line   int                  `json:"line,omitempty"`
	Flaw   text.EncodingProblem `json:"flaw,omitzero"`
}

// A pemBlock is the part of a PEM file from a BEGIN line to its END line.
type pemBlock struct {
	label string
	// line is the number of the block's BEGIN line, counted from 1.
	line      int
	der       []byte
	encrypted bool
	fault     pemDamageLocation
}

var (
	beginLinePattern = lazyregexp.New(`^-----BEGIN ([ -,.-~]*)-----$`)
	// looseBeginOrEndPattern matches text that was meant to be a BEGIN or END line, even if its hyphens are wrong.
	looseBeginOrEndPattern  = lazyregexp.New(`(BEGIN|END) [A-Z0-9 ]*(CERTIFICATE|KEY)`)
	encryptionHeaderPattern = lazyregexp.New(`^(Proc-Type|DEK-Info):`)
	base64LinePattern       = lazyregexp.New(`^[A-Za-z0-9+/= \t\r]*$`)
)

// pemLines holds the lines of a file, and parses them by the rules of OpenSSL 3. See PEM_read_bio_ex in
// https://github.com/openssl/openssl/blob/master/crypto/pem/pem_lib.c.
// Go's encoding/pem cannot be used, because it accepts blank lines and silently skips damaged blocks.
type pemLines []string

// parsePEMBlocks returns the PEM blocks in the content. OpenSSL skips a badly damaged block as if it were ordinary
// text. The second result tells where and how the first such block is damaged.
func parsePEMBlocks(content string) (blocks []pemBlock, skipped pemDamageLocation) {
	lines := pemLines(strings.Split(strings.TrimSuffix(content, "\n"), "\n"))

	// OpenSSL skips a byte order mark at the start of the file and directly after each block.
	markAllowedAt := 0
	for i := 0; i < len(lines); i++ {
		if i == markAllowedAt {
			lines[i] = text.TrimByteOrderMark(lines[i])
		}

		begin := beginLinePattern.FindStringSubmatch(lines.trimmedLine(i))
		switch {
		case begin != nil:
			block, end := lines.parseBlock(i, begin[1])
			blocks = append(blocks, block)
			i = end
			markAllowedAt = end + 1
		case strings.HasPrefix(lines[i], "\x00"):
			// OpenSSL treats a line that starts with a NUL byte as the end of the file.
			return blocks, cmp.Or(skipped, lines.faultAt(i, damageNotBase64))
		case skipped.Line == 0 && !strings.HasPrefix(lines[i], "#") &&
			looseBeginOrEndPattern.MatchString(text.ReplaceOddCharacters(lines[i])):
			skipped = lines.faultAt(i, classifyBeginOrEndDamage(lines[i]))
		}
	}
	return blocks, skipped
}

// trimmedLine returns line i without the trailing characters that OpenSSL treats as white space.
func (l pemLines) trimmedLine(i int) string {
	return strings.TrimRightFunc(l[i], func(r rune) bool { return r <= ' ' || r > unicode.MaxASCII })
}

// faultAt returns a fault for line i, including any invisible or look-alike character in that line.
func (l pemLines) faultAt(i int, damage pemDamage) pemDamageLocation {
	flaw, _ := text.FindEncodingProblemInLine(i+1, strings.TrimRight(l[i], "\r"))
	return pemDamageLocation{Damage: damage, Line: i + 1, Flaw: flaw}
}

// parseBlock returns the block whose BEGIN line has the index start, and the index of the block's last line.
func (l pemLines) parseBlock(start int, label string) (block pemBlock, end int) {
	block = pemBlock{label: label, line: start + 1, encrypted: strings.HasPrefix(label, "ENCRYPTED")}

	for end = start + 1; end < len(l) && !beginLinePattern.MatchString(l.trimmedLine(end)); end++ {
		switch {
		case l.trimmedLine(end) == "-----END "+label+"-----":
			block.fault = l.decodeBody(&block, start+1, end)
			return block, end
		case strings.Contains(text.ReplaceOddCharacters(l[end]), "END "+label):
			block.fault = l.faultAt(end, classifyBeginOrEndDamage(l[end]))
			return block, end
		}
	}

	block.fault = pemDamageLocation{Damage: damageMissingEnd, Line: block.line}
	return block, end - 1
}

// classifyBeginOrEndDamage returns the type of damage in a malformed BEGIN or END line.
func classifyBeginOrEndDamage(line string) pemDamage {
	markers := looseBeginOrEndPattern.FindAllStringSubmatch(line, 2)
	switch {
	case len(markers) < 2:
		return damageBadBeginOrEnd
	case markers[0][1] == "END":
		return damageBlocksShareLine
	}
	return damageNoLineBreaks
}

// decodeBody decodes the lines l[from:end] into the block, and returns the fault if they are damaged.
// OpenSSL takes a leading blank line as the end of the headers, even if there are none.
// After that blank line, every line except the last must have exactly 64 characters.
func (l pemLines) decodeBody(block *pemBlock, from, end int) pemDamageLocation {
	const fullLineLength = 64

	for ; from < end && block.isPrivateKey() && encryptionHeaderPattern.MatchString(l[from]); from++ {
		block.encrypted = block.encrypted || strings.Contains(l[from], "ENCRYPTED")
	}

	var encoded strings.Builder
	for i := from; i < end; i++ {
		line := l.trimmedLine(i)
		hasWrongLength := len(line) > fullLineLength || len(line) < fullLineLength && i < end-1

		switch {
		case i > from && line == "":
			return pemDamageLocation{Damage: damageBlankLine, Line: i + 1}
		case i > from && l.trimmedLine(from) == "" && hasWrongLength:
			return pemDamageLocation{Damage: damageBlankLine, Line: from + 1}
		case !base64LinePattern.MatchString(line):
			return l.faultAt(i, damageNotBase64)
		}
		encoded.WriteString(strings.Join(text.Fields(line), ""))
	}

	der, err := base64.StdEncoding.DecodeString(encoded.String())
	mustBeDER := !block.encrypted && (block.isCertificate() || block.isPrivateKey())
	if err != nil || mustBeDER && identifyDER(der) == "" {
		return pemDamageLocation{Damage: damageIncomplete, Line: block.line}
	}

	block.der = der
	return pemDamageLocation{}
}

const trustedCertificateLabel = "TRUSTED CERTIFICATE"

func (b pemBlock) isCertificate() bool {
	return b.label == "CERTIFICATE" || b.label == "X509 CERTIFICATE" || b.label == trustedCertificateLabel
}

func (b pemBlock) isPrivateKey() bool { return strings.HasSuffix(b.label, "PRIVATE KEY") }
