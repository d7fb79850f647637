// This file keeps the names of release 0.3.0 working. Nothing in the project uses them.

package repository

// Deprecated: Use [AptListsCommand].
const AptLists = AptListsCommand

// Deprecated: Use [AptPinsCommand].
const AptPins = AptPinsCommand
