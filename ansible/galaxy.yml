namespace: carbonio
name: check
# The version of the whole project: the Makefile and the program read it from here.
version: 0.10.0
readme: README.md
authors:
  - the carbonio-check authors
description: Checks all nodes of a Carbonio platform with carbonio-check.
license:
  - Apache-2.0
tags: [carbonio, mail, monitoring]
build_ignore: ['*.go']
