package mark

// The traits of a failure that may come from one of a bucket's settings. A command with flags for those names the flag.
const (
	WrongEndpoint  Trait = "wrong endpoint"
	NeedsPathStyle Trait = "needs the path style"
	NeedsCAFile    Trait = "needs a CA file"
	WrongRegion    Trait = "wrong region"
	WrongKeys      Trait = "wrong keys"
	WrongBucket    Trait = "wrong bucket"
)
