package certificate

import (
	"bytes"
	"encoding/asn1"
	"slices"
)

// A cryptoObjectKind is the type of object that a file really holds, regardless of its name or its PEM label.
type cryptoObjectKind string

const (
	kindCertificate    cryptoObjectKind = "certificate"
	kindPrivateKey     cryptoObjectKind = "private key"
	kindPublicKey      cryptoObjectKind = "public key"
	kindSigningRequest cryptoObjectKind = "certificate request"
	kindPKCS7          cryptoObjectKind = "PKCS #7 bundle"
	kindOpenSSHKey     cryptoObjectKind = "key in the format of OpenSSH"
)

// identifyDER returns the type of object that der encodes, or "" if the type is unknown.
// It examines only the ASN.1 tags (RFC 5280, 2986, 2315, 5958), so it recognises objects that crypto/x509 cannot parse.
func identifyDER(der []byte) cryptoObjectKind {
	const sequence, bitString = asn1.TagSequence, asn1.TagBitString
	tags, firstElement := asn1SequenceTags(der)

	switch {
	case bytes.HasPrefix(der, []byte("openssh-key-v1")):
		return kindOpenSSHKey
	case len(tags) < 2:
		return ""
	case slices.Equal(tags, []int{sequence, sequence, bitString}):
		// A certificate and a certificate signing request have the same outer structure, but a request has at most four
		// signed fields.
		if signedFields, _ := asn1SequenceTags(firstElement); len(signedFields) <= 4 {
			return kindSigningRequest
		}
		return kindCertificate
	case tags[0] == asn1.TagOID:
		return kindPKCS7
	case slices.Equal(tags, []int{sequence, bitString}), slices.Equal(tags, []int{asn1.TagInteger, asn1.TagInteger}):
		return kindPublicKey
	case tags[0] == asn1.TagInteger, slices.Equal(tags, []int{sequence, asn1.TagOctetString}):
		return kindPrivateKey
	}
	return ""
}

// hasSeveralDERObjects reports whether another object follows the one at the start of der.
func hasSeveralDERObjects(der []byte) bool {
	rest, err := asn1.Unmarshal(der, new(asn1.RawValue))
	return err == nil && identifyDER(rest) != ""
}

// asn1SequenceTags returns the tags of the elements in the ASN.1 sequence at the start of der, and the first element.
func asn1SequenceTags(der []byte) (tags []int, firstElement []byte) {
	var elements []asn1.RawValue
	if _, err := asn1.Unmarshal(der, &elements); err != nil || len(elements) == 0 {
		return nil, nil
	}

	for _, element := range elements {
		tags = append(tags, element.Tag)
	}
	return tags, elements[0].FullBytes
}

// objectKind returns the type of object in the block.
// It does not trust the label CERTIFICATE, because Windows also puts that label on PKCS #7 bundles.
func (b pemBlock) objectKind() cryptoObjectKind {
	switch {
	case b.encrypted:
		return kindPrivateKey
	case b.label == "PKCS7": // A PKCS #7 bundle need not be DER, so only its label identifies it.
		return kindPKCS7
	case b.label == "X509 CRL", b.label == "DH PARAMETERS":
		return ""
	}
	return identifyDER(b.der)
}

// displayName returns the kind's name for a message. It can differ from the value that observations store.
func (k cryptoObjectKind) displayName() string {
	if k == kindOpenSSHKey {
		return "key in OpenSSH format"
	}
	return string(k)
}
