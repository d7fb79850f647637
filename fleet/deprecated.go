// This file keeps the names of release 0.3.0 working. Nothing in the project uses them.

package fleet

// Deprecated: Use [PlaybookObserve].
const Look = PlaybookObserve

// Deprecated: Use [PlaybookBenchmark].
const Bench = PlaybookBenchmark

// Deprecated: Use [ListenerFileSuffix].
const Heard = ListenerFileSuffix

// Deprecated: Use [SoloBenchmarkFileSuffix].
const Alone = SoloBenchmarkFileSuffix
