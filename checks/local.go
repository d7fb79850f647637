package checks

import "context"

// A LocalProbe examines the node that it runs on, so it needs no parameters.
type LocalProbe[Data any] = Probe[NoParams, Data]

// A LocalResult is the result of a [LocalProbe].
type LocalResult[Data any] = ProbeResult[NoParams, Data]

// NewLocalProbe returns a probe that calls observe once on every node.
func NewLocalProbe[Data any](kind string, observe func(context.Context, Host) (Data, error)) *LocalProbe[Data] {
	return &LocalProbe[Data]{
		Kind:    kind,
		Targets: ThisNode,
		Observe: func(ctx context.Context, host Host, _ Target[NoParams]) (Data, error) {
			return observe(ctx, host)
		},
	}
}

// ThisNode returns the local node as the only target. It has the signature of [Probe.Targets].
func ThisNode(scope Scope, _ Host) ([]Target[NoParams], error) {
	node := scope.Self().Node
	return []Target[NoParams]{{Name: node, Node: node}}, nil
}
