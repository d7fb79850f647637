// Command carbonio-check shows a Carbonio administrator whether a node and the whole platform are fit,
// before the installation and at any time after it.
package main

import "carbonio-check/cli"

// release is the version number that the Makefile sets at link time. It is empty after a plain go build.
var release string

func main() { cli.Main(release) }
