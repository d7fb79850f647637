// This file keeps the names of release 0.3.0 working. Nothing in the project uses them.

package network

// Deprecated: Set [ListenFile] instead of this key of the settings.
const Listen = "listen"

// Deprecated: Use [TranslationCheck].
var Translation = TranslationCheck
