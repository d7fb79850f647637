package carbonio

import (
	"context"
	"strings"
	"sync"

	"carbonio-check/checks"
	"carbonio-check/internal/x/once"
)

// WithAnswerCache returns a host that runs each carbonio command only once, because each run starts a JVM.
// Use a new cache for each run of carbonio-check. Other programs are not cached.
func WithAnswerCache(host checks.Host) checks.Host {
	run := host.Zextras
	if run == nil {
		return host
	}

	var answers sync.Map
	host.Zextras = func(ctx context.Context, name string, args ...string) (string, error) {
		if name != commandName {
			return run(ctx, name, args...)
		}

		entry, _ := answers.LoadOrStore(strings.Join(args, "\x00"), once.NewValue[string]())
		answer, _ := entry.(*once.Value[string])
		return answer.Load(ctx, func() (string, error) { return run(ctx, name, args...) })
	}
	return host
}
