// Package impact is the one model of an installed platform. It says what does not work now, and what would stop if
// nodes were taken away.
//
// table.go lists what each service needs. [New] reads from a run's findings which members of each role are up, down or
// unseen, and [Model.Without] is the one function over both. The four service lines call it with no node, "if X also
// fails" with one, and the restart plan with several.
//
// Suppose that nginx has stopped on edge1. Its port is closed, so the balancer turns to edge2, and users notice nothing.
// Without edge2, webmail is broken. If amavis stops instead, Postfix still takes the mail, so nobody turns to edge2, and
// the users of edge1 are affected.
package impact
