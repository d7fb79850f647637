namespace: carbonio
name: check
version: 0.3.0
readme: README.md
authors:
  - the carbonio-check authors
description: Checks a whole Carbonio platform with carbonio-check.
license:
  - Apache-2.0
tags: [carbonio, mail, monitoring]
build_ignore: ['*.go']
