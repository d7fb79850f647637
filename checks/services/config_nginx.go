package services

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/lazyregexp"
)

const (
	// maxNginxFiles limits how many included files are read. A proxy has about thirty.
	maxNginxFiles = 200
	// maxNginxFileBytes limits the size of one nginx configuration file.
	// The limit is high because every mail domain adds 30 KB to the generated files.
	maxNginxFileBytes = 128 << 20
	// carbonioConfigDir holds the files that Carbonio generates. nginx includes outside this directory are not
	// followed.
	carbonioConfigDir = "/opt/zextras/conf/"
)

// readNginxSettings returns the directives in nginx.conf and in the files that it includes, each named
// "FILE DIRECTIVE". It follows the includes as nginx does, so files left over from earlier releases are ignored.
func readNginxSettings(ctx context.Context, host checks.Host) (settingValueCounts, error) {
	settings := settingValueCounts{}
	files := []string{nginxConfigPath}

	for i := 0; i < len(files); i++ {
		lineCounts, err := countDistinctLines(host, files[i])
		if err == nil {
			err = ctx.Err()
		}
		if isInclude := i > 0; isInclude && errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, err
		}

		for line, count := range lineCounts {
			name, values := parseNginxDirective(line)
			if name == "" {
				continue
			}
			settings.add(path.Base(files[i])+" "+name, count, values...)

			if name != "include" || !strings.HasPrefix(values[0], carbonioConfigDir) {
				continue
			}
			included, err := expandNginxInclude(host, values[0])
			if err != nil {
				return nil, err
			}
			for _, file := range included {
				if !slices.Contains(files, file) {
					files = append(files, file)
				}
				if len(files) > maxNginxFiles {
					return nil, fmt.Errorf("the nginx configuration has more than %d files", maxNginxFiles)
				}
			}
		}
	}
	return settings, nil
}

// expandNginxInclude returns the files that an include directive names. The file name may be a glob pattern.
func expandNginxInclude(host checks.Host, pattern string) ([]string, error) {
	if !strings.ContainsAny(pattern, "*?[") {
		return []string{pattern}, nil
	}

	dir := path.Dir(pattern)
	entries, err := fs.ReadDir(host.Files, strings.TrimPrefix(dir, "/"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}

	var files []string
	for _, entry := range entries {
		if matches, _ := path.Match(path.Base(pattern), entry.Name()); matches {
			files = append(files, path.Join(dir, entry.Name()))
		}
	}
	return files, nil
}

// countDistinctLines returns how often each trimmed line occurs in a file. This needs little memory even with many
// domains, because most lines repeat for each domain.
func countDistinctLines(host checks.Host, name string) (map[string]int, error) {
	name = strings.TrimPrefix(path.Clean(name), "/")
	info, err := fs.Stat(host.Files, name)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() || info.Size() > maxNginxFileBytes {
		return nil, fmt.Errorf("/%s is not a regular file, or is larger than %d bytes", name, maxNginxFileBytes)
	}

	file, err := host.Files.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()

	counts := map[string]int{}
	scanner := bufio.NewScanner(io.LimitReader(file, maxNginxFileBytes))
	scanner.Buffer(nil, checks.MaxFileSize)
	for scanner.Scan() {
		counts[strings.TrimSpace(scanner.Text())]++
	}
	return counts, scanner.Err()
}

var nginxDirectivePattern = lazyregexp.New(`^([a-zA-Z_]\w*)\s*([^;{]*)[;{]?`)

// parseNginxDirective returns the directive on a line, with at least one value, or an empty name if there is none.
// Carbonio's templates never put more than one directive on a line.
func parseNginxDirective(line string) (name string, values []string) {
	match := nginxDirectivePattern.FindStringSubmatch(line)
	if match == nil {
		return "", nil
	}

	values = strings.Fields(match[2])
	if len(values) == 0 {
		values = []string{""}
	}
	return match[1], values
}
