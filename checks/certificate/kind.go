package certificate

import (
	"bytes"
	"encoding/asn1"
	"slices"
)

// A kind is what a file holds, whatever it is called.
type kind string

const (
	certificateKind kind = "certificate"
	privateKind     kind = "private key"
	publicKind      kind = "public key"
	requestKind     kind = "certificate request"
	pkcs7Kind       kind = "PKCS #7 bundle"
	sshKind         kind = "key in the format of OpenSSH"
)

// kindOf tells DER by the types of its elements (RFC 5280, 2986, 2315, 5958), so it also knows
// what crypto/x509 cannot read. It is empty for anything else.
func kindOf(der []byte) kind {
	const sequence, bitString = asn1.TagSequence, asn1.TagBitString
	switch tags, first := elements(der); {
	case bytes.HasPrefix(der, []byte("openssh-key-v1")):
		return sshKind
	case len(tags) < 2:
		return ""
	case slices.Equal(tags, []int{sequence, sequence, bitString}):
		if signed, _ := elements(first); len(signed) <= 4 {
			return requestKind
		}
		return certificateKind
	case tags[0] == asn1.TagOID:
		return pkcs7Kind
	case slices.Equal(tags, []int{sequence, bitString}), slices.Equal(tags, []int{asn1.TagInteger, asn1.TagInteger}):
		return publicKind
	case tags[0] == asn1.TagInteger, slices.Equal(tags, []int{sequence, asn1.TagOctetString}):
		return privateKind
	}
	return ""
}

// elements are the tags in the sequence with which DER begins, and its first element.
func elements(der []byte) (tags []int, first []byte) {
	var all []asn1.RawValue
	if _, err := asn1.Unmarshal(der, &all); err != nil || len(all) == 0 {
		return nil, nil
	}
	for _, e := range all {
		tags = append(tags, e.Tag)
	}
	return tags, all[0].FullBytes
}

// kind goes by the content: Windows labels PKCS #7 as a certificate.
func (b block) kind() kind {
	switch {
	case b.encrypted:
		return privateKind
	case b.label == "PKCS7": // which need not be DER
		return pkcs7Kind
	case b.label == "X509 CRL", b.label == "DH PARAMETERS":
		return ""
	}
	return kindOf(b.der)
}
