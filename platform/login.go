package platform

import (
	"errors"
	"fmt"
)

// A Login is a user name with a reference to its password.
type Login struct {
	User     string    `yaml:"user" json:"user"` // For an LDAP login, User is a distinguished name (DN).
	Password SecretRef `yaml:"password" json:"password"`
}

// Validate returns an error if the user or the password reference is missing.
func (l Login) Validate() error {
	if l.User == "" {
		return errors.New("user is missing")
	}
	if err := l.Password.Validate(); err != nil {
		return fmt.Errorf("password: %w", err)
	}
	return nil
}

// A SecretRef names the place where a secret is stored. It never holds the secret itself.
type SecretRef struct {
	Env  string `yaml:"env" json:"env,omitempty"`   // Env is the environment variable that holds the secret.
	File string `yaml:"file" json:"file,omitempty"` // File is the file whose first line is the secret.
}

// String returns the variable or the path, such as "$S3_SECRET" or "/root/s3.key".
func (r SecretRef) String() string {
	if r.Env != "" {
		return "$" + r.Env
	}
	return r.File
}

// Validate returns an error unless exactly one of Env and File is set.
func (r SecretRef) Validate() error {
	if (r.Env == "") == (r.File == "") {
		return errors.New("expected either env (a variable name) or file (a path)")
	}
	return nil
}
