# The Debian and RPM packages. packaging/build sets the variables.
name: tribune
arch: ${ARCH}
platform: linux
version: ${VERSION}
release: ${RELEASE}
section: net
priority: optional
maintainer: The Tribune project <tribune@localhost>
description: |
  Service discovery and configuration, compatible with Consul
  The tribune agent provides a service catalog with health checks, DNS, a
  key/value store, sessions and locks, with Consul's HTTP API and command line.
  The simulator, simctl, runs the same agent with injected faults, and
  checks what clients see.

contents:
  - src: ${ROOT}/usr
    dst: /usr
    type: tree
    expand: true
  - src: packaging/linux/etc/tribune.d/tribune.hcl
    dst: /etc/tribune.d/tribune.hcl
    type: config|noreplace
  # Configuration may hold secrets.
  - dst: /etc/tribune.d
    type: dir
    file_info: {mode: 0750, owner: root, group: tribune}
  - dst: /var/lib/tribune
    type: dir
    file_info: {mode: 0750, owner: tribune, group: tribune}

scripts:
  preinstall: packaging/scripts/preinstall
  postinstall: packaging/scripts/postinstall
  preremove: packaging/scripts/preremove
  postremove: packaging/scripts/postremove

deb:
  predepends: [passwd]
rpm:
  buildhost: localhost
  group: System Environment/Daemons
overrides:
  rpm:
    depends: [/usr/sbin/useradd]
