# What is in the deb and the rpm. deploy/package.sh makes them.
name: shoal
arch: ${ARCH}
version: ${VERSION}
section: database
priority: optional
maintainer: The shoal authors <shoal@localhost>
description: |
  leaderless store that speaks the Redis protocol
  shoal is a leaderless, always-writable, replicated key-value store
  that stock Redis clients use unchanged.
license: Apache-2.0
contents:
  - {src: dist/build/shoal, dst: /usr/bin/shoal, file_info: {mode: 0755}}
  - {src: dist/build/man/*.1.gz, dst: /usr/share/man/man1/}
  - {src: dist/build/shoal.bash, dst: /usr/share/bash-completion/completions/shoal}
  - {src: dist/build/_shoal, dst: /usr/share/zsh/vendor-completions/_shoal, packager: deb}
  - {src: dist/build/_shoal, dst: /usr/share/zsh/site-functions/_shoal, packager: rpm}
  - {src: dist/build/shoal.fish, dst: /usr/share/fish/vendor_completions.d/shoal.fish}
  - {src: deploy/systemd/shoal.service, dst: /usr/lib/systemd/system/shoal.service}
  - {src: deploy/systemd/shoal-backup.service, dst: /usr/lib/systemd/system/shoal-backup.service}
  - {src: deploy/systemd/shoal-backup.timer, dst: /usr/lib/systemd/system/shoal-backup.timer}
  - {src: LICENSE, dst: /usr/share/doc/shoal/copyright}
  - {src: deploy/package/shoal.conf, dst: /etc/shoal/shoal.conf, type: config|noreplace, file_info: {mode: 0640}}
  - {src: deploy/package/backup.env, dst: /etc/shoal/backup.env, type: config|noreplace, file_info: {mode: 0640}}
scripts:
  postinstall: deploy/package/postinstall.sh
  preremove: deploy/package/preremove.sh
overrides:
  deb:
    depends: [passwd]
  rpm:
    depends: [shadow-utils]
