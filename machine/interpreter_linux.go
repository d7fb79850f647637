package machine

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"strings"

	"carbonio-check/platform/text"
)

const (
	// maxInterpreterLineBytes is how much of a #! line Linux reads (execve(2)).
	maxInterpreterLineBytes = 256
	// maxInterpreterDepth limits a chain of interpreters that are themselves scripts. Linux allows fewer (execve(2)).
	maxInterpreterDepth = 8
)

// verifyProgramIsTrusted returns an error if an untrusted user could change the program or, if it is a script, one of
// its interpreters. The error matches fs.ErrNotExist only if the program itself is missing.
func verifyProgramIsTrusted(programPath string, search pluginSearch) error {
	err := verifyWithInterpreters(programPath, search, 0)
	if ownerErr, ok := errors.AsType[*untrustedOwnerError](err); ok {
		ownerErr.isProgram = true
	}
	return err
}

// verifyWithInterpreters verifies a program, and then each interpreter that its #! line names.
// depth is the number of scripts that led to the program.
func verifyWithInterpreters(programPath string, search pluginSearch, depth int) error {
	if depth > maxInterpreterDepth {
		return fmt.Errorf("%s has too many levels of interpreters: check its #! line", programPath)
	}
	if err := VerifyProtected(programPath, search.trustedUIDs...); err != nil {
		return err
	}

	interpreters, err := findInterpreters(programPath, search)
	if err != nil {
		return err
	}
	for _, interpreter := range interpreters {
		err := verifyWithInterpreters(interpreter, search, depth+1)
		if errors.Is(err, fs.ErrNotExist) {
			return missingInterpreterError(programPath)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// findInterpreters returns the paths of the programs that a script's #! line starts: the interpreter and, if that is
// env, the program that env runs. It returns nil for a program that is not a script.
func findInterpreters(programPath string, search pluginSearch) ([]string, error) {
	words, err := readInterpreterLine(programPath)
	if err != nil || len(words) == 0 {
		return nil, err
	}

	// Commands run in the root directory, so a relative interpreter path is resolved from "/".
	interpreter := "/" + words[0]
	if filepath.Base(interpreter) != "env" {
		return []string{interpreter}, nil
	}

	name, ok := programRunByEnv(words[1:])
	if !ok {
		return nil, fmt.Errorf("the #! line of %s is too complex to examine; name the interpreter by its full path", programPath)
	}
	if strings.Contains(name, "/") {
		return []string{interpreter, "/" + name}, nil
	}

	found, err := search.findInterpreter(name, programPath)
	if err != nil {
		return nil, err
	}
	return []string{interpreter, found}, nil
}

// readInterpreterLine returns the words after #! on the first line of a program, or nil if there is no such line.
// It also returns nil for a program that may be executed but not read, as binaries sometimes are.
func readInterpreterLine(programPath string) ([]string, error) {
	file, err := text.OpenRegularFile(programPath)
	if errors.Is(err, fs.ErrPermission) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer file.Close()

	head, err := io.ReadAll(io.LimitReader(file, maxInterpreterLineBytes))
	if err != nil {
		return nil, err
	}
	line, isScript := bytes.CutPrefix(head, []byte("#!"))
	if !isScript {
		return nil, nil
	}
	if end := bytes.IndexAny(line, "\n\x00"); end >= 0 {
		line = line[:end]
	}

	// Split only at spaces and tabs, because Linux treats a carriage return on a #! line as part of the last word.
	return strings.FieldsFunc(string(line), func(r rune) bool { return r == ' ' || r == '\t' }), nil
}

// programRunByEnv returns the program that env(1) runs for the arguments on a #! line.
// It returns false if an option, a quote, a variable or a new PATH could make env run a different one.
func programRunByEnv(args []string) (program string, ok bool) {
	for _, arg := range args {
		arg = strings.TrimPrefix(arg, "-S")

		switch {
		case strings.HasPrefix(arg, "-"), strings.HasPrefix(arg, "PATH="), strings.ContainsAny(arg, `"'\$`):
			return "", false
		case arg != "" && !strings.Contains(arg, "="):
			return arg, true
		}
	}
	return "", false
}

func missingInterpreterError(programPath string) error {
	return fmt.Errorf("the interpreter of %s is missing: check its #! line, also for a Windows line ending", programPath)
}
