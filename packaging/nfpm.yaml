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
  - {src: dist/root/usr, dst: /usr, type: tree} # With "tree", the rpm owns the directories that are not the system's.
  # postinstall creates the configuration from this file.
  - {src: packaging/config.yaml, dst: /usr/share/carbonio-check/config.yaml, file_info: {mode: 0644}}
  - {dst: /etc/carbonio-check, type: dir, packager: deb}
  # rpm owns a ghost, but never writes it. Without the file's entry, an upgrade from 0.5.0 or earlier would remove the
  # configuration. The directory (040000) is a ghost because rpm would otherwise reset a mode that protects passwords.
  - {dst: /etc/carbonio-check, type: ghost, packager: rpm, file_info: {mode: 040755}}
  - {dst: /etc/carbonio-check/config.yaml, type: ghost, packager: rpm}
  - {src: dist/root/zsh, dst: /usr/share/zsh/vendor-completions, packager: deb}
  - {src: dist/root/zsh, dst: /usr/share/zsh/site-functions, packager: rpm}
  - {src: packaging/lintian-overrides, dst: /usr/share/lintian/overrides/carbonio-check, packager: deb, file_info: {mode: 0644}}
  - {src: LICENSE, dst: /usr/share/licenses/carbonio-check/LICENSE, packager: rpm, type: license, file_info: {mode: 0644}}
  - {dst: /usr/share/licenses/carbonio-check, type: dir, packager: rpm}
  # These directories may have no other owner, unless the shell is installed.
  - {dst: /usr/share/fish, type: dir, packager: rpm}
  - {dst: /usr/share/fish/vendor_completions.d, type: dir, packager: rpm}
  - {dst: /usr/share/zsh, type: dir, packager: rpm}
  - {dst: /usr/share/zsh/site-functions, type: dir, packager: rpm}
scripts:
  postinstall: packaging/postinstall
  preremove: packaging/preremove
  postremove: packaging/postremove
rpm:
  summary: Health checks for Carbonio
  group: Applications/System
  buildhost: localhost # the default would reveal the build machine's name
