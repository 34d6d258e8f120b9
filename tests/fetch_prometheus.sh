#!/usr/bin/env bash
# Unpacks the distribution's Prometheus and promtool into ~/.cache/kronika-prometheus, for the tests of deploy/monitoring.
# The package is not installed, because its installation starts a service. A second call only looks. Called by tests/fetch.sh.
set -euo pipefail
cache="$HOME/.cache/kronika-prometheus"

complete() { [[ -x $1/usr/bin/prometheus && -x $1/usr/bin/promtool ]]; }
unpack() { apt-get -qq -o APT::Sandbox::User="$(id -un)" download "$1" && dpkg -x "$1"_*.deb files; }

complete "$cache" && exit 0
mkdir -p "$HOME/.cache"
work=$(mktemp -d "$cache.XXXXXX")
trap 'rm -rf "$work"' EXIT
cd "$work"
unpack prometheus
complete files || unpack promtool  # a package of its own after Debian 12
complete files
rm -rf "$cache"
mv files "$cache"
