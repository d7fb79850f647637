package certificate

import (
	"cmp"
	"encoding/base64"
	"regexp"
	"strings"
	"unicode"

	"carbonio-check/platform/text"
)

// A damage is why OpenSSL does not read a block of PEM.
type damage string

const (
	blankLine  damage = "blank line"
	glued      damage = "glued"  // END and the next BEGIN are on one line
	joined     damage = "joined" // BEGIN and its END are
	badMarker  damage = "marker"
	unended    damage = "unended"
	notBase64  damage = "not base64"
	incomplete damage = "incomplete"
	unsent     damage = "unsent" // a TRUSTED CERTIFICATE after the first
)

// A fault is where and how a file is damaged. It holds nothing of its content.
type fault struct {
	Damage damage    `json:"damage,omitempty"`
	Line   int       `json:"line,omitempty"`
	Flaw   text.Flaw `json:"flaw,omitzero"`
}

// A block is what is between BEGIN and END.
type block struct {
	label     string
	line      int
	der       []byte
	encrypted bool
	fault     fault
}

var (
	begin = regexp.MustCompile(`^-----BEGIN ([ -,.-~]*)-----$`)
	// marker is what was meant to be the first or the last line of a block.
	marker     = regexp.MustCompile(`(BEGIN|END) [A-Z0-9 ]*(CERTIFICATE|KEY)`)
	cipher     = regexp.MustCompile(`^(Proc-Type|DEK-Info):`)
	base64Line = regexp.MustCompile(`^[A-Za-z0-9+/= \t\r]*$`)
)

// pemLines are the lines of a file, which are read as OpenSSL 3 reads them: PEM_read_bio_ex in
// https://github.com/openssl/openssl/blob/master/crypto/pem/pem_lib.c. encoding/pem takes blank
// lines, and passes over what is damaged.
type pemLines []string

// readPEM finds the blocks of a file, and the first one that OpenSSL takes for other text.
func readPEM(file string) (blocks []block, overlooked fault) {
	lines := pemLines(strings.Split(strings.TrimSuffix(file, "\n"), "\n"))
	for i, first := 0, 0; i < len(lines); i++ {
		if i == first {
			lines[i] = text.CutMark(lines[i])
		}
		switch label := begin.FindStringSubmatch(lines.at(i)); {
		case label != nil:
			b, end := lines.block(i, label[1])
			blocks, i, first = append(blocks, b), end, end+1
		case strings.HasPrefix(lines[i], "\x00"): // to OpenSSL the file ends here
			return blocks, cmp.Or(overlooked, lines.fault(i, notBase64))
		case overlooked.Line == 0 && !strings.HasPrefix(lines[i], "#") && marker.MatchString(text.Clean(lines[i])):
			overlooked = lines.fault(i, markerDamage(lines[i]))
		}
	}
	return blocks, overlooked
}

// at is a line without what OpenSSL takes for blanks at its end.
func (l pemLines) at(i int) string {
	return strings.TrimRightFunc(l[i], func(r rune) bool { return r <= ' ' || r > unicode.MaxASCII })
}

func (l pemLines) fault(i int, d damage) fault {
	flaw, _ := text.InLine(i+1, strings.TrimRight(l[i], "\r"))
	return fault{d, i + 1, flaw}
}

// block reads the block that begins at a line, and says at which it ends.
func (l pemLines) block(start int, label string) (b block, end int) {
	b = block{label: label, line: start + 1, encrypted: strings.HasPrefix(label, "ENCRYPTED")}
	for end = start + 1; end < len(l) && !begin.MatchString(l.at(end)); end++ {
		switch {
		case l.at(end) == "-----END "+label+"-----":
			b.fault = l.decode(&b, start+1, end)
			return b, end
		case strings.Contains(text.Clean(l[end]), "END "+label):
			b.fault = l.fault(end, markerDamage(l[end]))
			return b, end
		}
	}
	b.fault = fault{Damage: unended, Line: b.line}
	return b, end - 1
}

func markerDamage(line string) damage {
	switch all := marker.FindAllStringSubmatch(line, 2); {
	case len(all) < 2:
		return badMarker
	case all[0][1] == "END":
		return glued
	}
	return joined
}

// decode reads the lines of a block. A blank line ends its headers, of which there may be none,
// and those after it must be full.
func (l pemLines) decode(b *block, from, end int) fault {
	const full = 64
	for ; from < end && b.isKey() && cipher.MatchString(l[from]); from++ {
		b.encrypted = b.encrypted || strings.Contains(l[from], "ENCRYPTED")
	}
	var data strings.Builder
	for i := from; i < end; i++ {
		switch line := l.at(i); {
		case i > from && line == "":
			return fault{Damage: blankLine, Line: i + 1}
		case i > from && l.at(from) == "" && (len(line) > full || len(line) < full && i < end-1):
			return fault{Damage: blankLine, Line: from + 1}
		case !base64Line.MatchString(line):
			return l.fault(i, notBase64)
		default:
			data.WriteString(strings.Join(text.Fields(line), ""))
		}
	}
	der, err := base64.StdEncoding.DecodeString(data.String())
	if err != nil || kindOf(der) == "" && !b.encrypted && (b.isCertificate() || b.isKey()) {
		return fault{Damage: incomplete, Line: b.line}
	}
	b.der = der
	return fault{}
}

const trustedLabel = "TRUSTED CERTIFICATE"

func (b block) isCertificate() bool {
	return b.label == "CERTIFICATE" || b.label == "X509 CERTIFICATE" || b.label == trustedLabel
}

func (b block) isKey() bool { return strings.HasSuffix(b.label, "PRIVATE KEY") }
