package access

// This file splits nginx's configuration into directives, as ngx_conf_read_token in nginx's ngx_conf_file.c does.

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strings"

	"carbonio-check/checks"
)

const (
	nginxConfigPath = "/opt/zextras/conf/nginx.conf"

	// maxNginxFiles limits how often a file is included. Every virtual host may include some.
	maxNginxFiles = 50_000
	// maxNginxBytes limits the size of all files together. Every virtual host adds 30 KB.
	maxNginxBytes = 128 << 20
	// maxNginxDepth limits the nesting of blocks and of included files.
	maxNginxDepth = 20
	// maxDirectiveBytes limits the size of one directive.
	maxDirectiveBytes = 1 << 20
)

var errNginxConfigTooLarge = errors.New("nginx's configuration is too large")

// A directive is a statement or the head of a block: its name, and then its arguments.
type directive []string

func (d directive) name() string { return d[0] }

// firstArgument returns "" if the directive has no argument.
func (d directive) firstArgument() string {
	if len(d) < 2 {
		return ""
	}
	return d[1]
}

// An nginxWalker visits the directives of a configuration in order, without holding them in memory.
type nginxWalker struct {
	host checks.Host
	// visit receives a directive with the heads of the blocks around it, from the outermost to the innermost.
	visit func(blocks []directive, current directive)

	blocks    []directive
	filesRead int
	bytesRead int64
}

// walkFile visits the directives of a file, and of the files that it includes.
func (w *nginxWalker) walkFile(ctx context.Context, name string, depth int) error {
	name = strings.TrimPrefix(path.Clean(name), "/")
	info, err := fs.Stat(w.host.Files, name)
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() {
		return fmt.Errorf("/%s is not a regular file", name)
	}

	w.filesRead++
	w.bytesRead += info.Size()
	if w.filesRead > maxNginxFiles || w.bytesRead > maxNginxBytes || depth > maxNginxDepth {
		return errNginxConfigTooLarge
	}

	file, err := w.host.Files.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()

	reader := bufio.NewReader(io.LimitReader(file, info.Size()))
	for ctx.Err() == nil {
		current, terminator, err := readDirective(reader)
		if err == nil {
			err = w.handle(ctx, current, terminator, depth)
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
	}
	return ctx.Err()
}

func (w *nginxWalker) handle(ctx context.Context, current directive, terminator byte, depth int) error {
	switch {
	case terminator == '}':
		w.blocks = w.blocks[:max(len(w.blocks)-1, 0)]
	case len(current) == 0:
		// nginx rejects such a file. The rest of it is still the best guess at what is running.
	case current.name() == "include":
		return w.walkIncluded(ctx, current.firstArgument(), depth+1)
	case terminator == ';':
		w.visit(w.blocks, current)
	case len(w.blocks) == maxNginxDepth:
		return errNginxConfigTooLarge
	default:
		w.visit(w.blocks, current)
		w.blocks = append(w.blocks, current)
	}
	return nil
}

// walkIncluded visits the files that match a pattern. A missing file is no error, because nginx may still be running.
func (w *nginxWalker) walkIncluded(ctx context.Context, pattern string, depth int) error {
	if !path.IsAbs(pattern) {
		pattern = path.Join(path.Dir(nginxConfigPath), pattern)
	}

	names := []string{pattern}
	if strings.ContainsAny(pattern, "*?[") {
		var err error
		if names, err = w.host.Glob(pattern); err != nil {
			return err
		}
	}

	for _, name := range names {
		if err := w.walkFile(ctx, name, depth); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// readDirective returns the words up to the next ";", "{" or "}", and that character.
// Quotes are removed. Backslashes are kept, because the arguments that have them are regular expressions.
func readDirective(reader *bufio.Reader) (words directive, terminator byte, err error) {
	var word []byte
	var quote, previous byte
	var isEscaped, isComment bool
	endWord := func() {
		if len(word) > 0 {
			words = append(words, string(word))
		}
		word = word[:0]
	}

	for range maxDirectiveBytes {
		char, err := reader.ReadByte()
		if err != nil {
			return nil, 0, err
		}

		switch isWordStart := len(word) == 0; {
		case isComment:
			isComment = char != '\n'
		case isEscaped, char == '\\':
			isEscaped = !isEscaped
			word = append(word, char)
		case quote != 0 && char == quote:
			quote = 0
			endWord()
		case quote != 0:
			word = append(word, char)
		case isWordStart && char == '#':
			isComment = true
		case isWordStart && (char == '"' || char == '\''):
			quote = char
		case char == ' ', char == '\t', char == '\r', char == '\n':
			endWord()
		case char == ';', char == '{' && previous != '$', char == '}' && isWordStart:
			endWord()
			return words, char, nil
		default:
			word = append(word, char)
		}
		previous = char
	}
	return nil, 0, errNginxConfigTooLarge
}
