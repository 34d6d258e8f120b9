#!/usr/bin/env bash
# Installs the base system of a release into a folder, from where this machine's apt gets its own. Root only.
#
#   base_system.sh SUITE FOLDER PACKAGE,... [OPTION_OF_DEBOOTSTRAP...]
set -euo pipefail
suite=$1 folder=$2 packages=$3
# shellcheck source=/dev/null
own="$(. /etc/os-release && echo "$VERSION_CODENAME")"
# Empty: debootstrap's own default.
from="$(apt-get indextargets --format '$(CODENAME) $(COMPONENT) $(REPO_URI)' 'Created-By: Packages' 2>/dev/null |
  awk -v suite="$own" '$1 == suite && $2 == "main" && !found {print $3; found = 1}')"
if ! told="$(debootstrap --variant=minbase --include="$packages" "${@:4}" "$suite" "$folder" ${from:+"$from"} 2>&1)"; then
  tail -n 15 <<<"$told" >&2
  exit 1
fi
