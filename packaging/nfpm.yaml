# Defines the deb and rpm packages. "make packages" fills dist/root and sets the variables.
name: carbonio-check
version: ${VERSION}
release: 1
arch: ${ARCH}
maintainer: ${MAINTAINER}
section: admin
priority: optional
license: Apache-2.0
description: |
  Health checks for Carbonio
  carbonio-check checks a Carbonio mail server, or all servers of a platform,
  before installation and in operation. For each problem, it reports why it
  matters and how to fix it.
changelog: dist/root/changelog.yaml
contents:
  - {src: dist/root/usr, dst: /usr}
  - {src: dist/root/etc, dst: /etc, type: config|noreplace}
  - {src: dist/root/zsh, dst: /usr/share/zsh/vendor-completions, packager: deb}
  - {src: dist/root/zsh, dst: /usr/share/zsh/site-functions, packager: rpm}
  - {src: packaging/lintian-overrides, dst: /usr/share/lintian/overrides/carbonio-check, packager: deb, file_info: {mode: 0644}}
  - {src: LICENSE, dst: /usr/share/licenses/carbonio-check/LICENSE, packager: rpm, type: license, file_info: {mode: 0644}}
scripts:
  postinstall: packaging/postinstall
  preremove: packaging/preremove
  postremove: packaging/postremove
rpm:
  summary: Health checks for Carbonio
  group: Applications/System
  buildhost: localhost # the default would reveal the build machine's name
