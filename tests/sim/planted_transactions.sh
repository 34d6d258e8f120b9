#!/usr/bin/env bash
# Shows that `kronika-sim transactions` can fail: the planted bugs, each with the seed that found it last.
#   planted_transactions.sh BUILD_DIR LAST_SEED
exec "$(dirname "$0")/hunt.sh" "$1" transactions "$2" <<'END'
transactions-before-upgrade=1
aborted-index-not-kept=2
pending-offsets-not-loaded=14
open-transaction-forgotten=13
markers-before-decision=15
marker-refused-on-low-disk=12
confirmation-survives-marker=long
marker-ends-its-own-epoch=3
end-keeps-epoch=2
markers-not-resent=8
stale-image-skips-marker=18
aborted-records-compact=2
compaction-passes-stable-offset=1
marker-dropped-before-data=2
aborted-entry-outlives-marker=2
aborted-list-of-leader-only=2
offsets-before-marker=2
marker-order-wins=1
pending-offset-is-stable=2
assigned-before-released=2
repeated-heartbeat-fenced=2
older-epoch-commit-refused=2
fold-counts-aborted=1
END
