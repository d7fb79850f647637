package runner

// StoredAnywhereSubjects exposes storedAnywhereSubjects to the external tests.
var StoredAnywhereSubjects = storedAnywhereSubjects
