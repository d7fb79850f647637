package runner

// OffPlatformModuleNames exposes offPlatformModuleNames to the external tests.
var OffPlatformModuleNames = offPlatformModuleNames
