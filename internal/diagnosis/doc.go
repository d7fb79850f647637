// Package diagnosis decides what the problems of a run are, and in which order to fix them. It does so once, and every
// report and notification reads the result.
//
// Suppose that the proxy's key does not match its certificate. The judges find that the key is wrong, that nginx has
// failed, that three ports are closed and that the login page does not load. [Diagnose] makes one incident of that: the
// key heads it, the unit is a member, the ports and the page are folded under the unit, and webmail is broken.
//
// The work is a list of passes; passes.go has the list, with the reason for the place of each. All of them ask the package
// [causes] whether one problem may explain another. Most work on one [graph.Graph], in which a cause is an edge beside the
// judge's finding. Only the pass "publish" turns a consequence into a skip and writes its cause. With --debug, each pass logs
// what it has changed.
//
// The packages below hold what single passes know about Carbonio: [connection], [redundancy], [availability],
// [preinstall] and [fixguard]. Where a pass must know a check, it uses a value that the package checks or checkid
// declares. It reads all other facts from typed fields, such as [checks.Finding.Marks].
//
// [Regroup] finds the incidents of findings that are already published, such as those in a report of an earlier release.
package diagnosis
