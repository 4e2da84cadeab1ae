#!/bin/sh
# The service has a user of its own. It is not started: whether the node is one of a cluster is to be said first, in /etc/shoal/shoal.conf.
set -e
if ! getent passwd shoal >/dev/null; then
	useradd --system --user-group --home-dir /var/lib/shoal --no-create-home --shell /usr/sbin/nologin shoal
fi
chown -R shoal:shoal /etc/shoal
if [ -d /run/systemd/system ]; then
	systemctl daemon-reload
	# A restart ends when the node serves clients, and a node may wait for its cluster indefinitely. systemd continues
	# the restart after timeout has ended systemctl.
	status=0
	timeout --foreground 30 systemctl try-restart shoal.service || status=$?
	if [ "$status" != 124 ]; then
		exit "$status"
	fi
	echo "shoal is still starting. Before you upgrade another node, wait for it: systemctl status shoal"
fi
