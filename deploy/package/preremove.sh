#!/bin/sh
# $1 is remove or upgrade in a deb, 0 or 1 in an rpm. The folder of the data stays: it is the node.
set -e
if [ -d /run/systemd/system ] && { [ "$1" = remove ] || [ "$1" = 0 ]; }; then
	systemctl disable --now shoal-backup.timer shoal.service
fi
