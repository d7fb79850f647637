package site

import (
	"carbonio-check/internal/secrets"
	"carbonio-check/platform"
)

// minEncodedSecretBytes is the length below which a secret's encodings would also match unrelated text.
const minEncodedSecretBytes = 4

// redactPasswords returns a command's output with every argument that looks like a password redacted.
// This is only a guess, so it does not use [checks.Host.RegisterSecret], which would also alter other modules' data.
func redactPasswords(output string, command []string) string {
	var spellings []string
	for _, password := range secrets.GuessPasswords(command, output) {
		if len(password) < minEncodedSecretBytes {
			spellings = append(spellings, password)
		} else {
			spellings = append(spellings, secrets.Encodings(password)...)
		}
	}

	// A command's output is truncated at a size limit, so it may end with the first part of a password.
	return platform.RedactValuesInExcerpt(output, spellings)
}
