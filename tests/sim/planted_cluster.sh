#!/usr/bin/env bash
# Shows that `kronika-sim cluster` can fail: the planted bugs, each with the seed that found it last.
#   planted_cluster.sh BUILD_DIR LAST_SEED
exec "$(dirname "$0")/hunt.sh" "$1" cluster "$2" <<'END'
frame-checksum-unchecked=1
every-absent-replica-expected=1
duplicate-appended-twice=1
manifest-before-segment-sync=2
keep-conflicting-entries=3
joiner-skips-founding=3
sequence-moved-by-a-refused-proposal=2
any-staged-folder-adopted=2
acks-one-before-sync=5
half-is-a-majority=1
ack-before-sync=1
journal-ack-before-sync=2
large-manifest-refused=2
served-before-applied=1
metadata-identity-reused=3
leader-counts-unsynced=4
journal-recycle-before-checkpoint=17
cut-keeps-durable-index=10
vote-before-sync=1
compacted-not-synced=6
replaced-segments-removed-early=4
tombstone-dropped-too-early=16
generation-reused=1
commit-answered-before-durable=1
member-kept-twice=1
install-keeps-old-state=3
map-and-index-in-two-batches=7
session-expired-without-record=3
aba-durable-mark=104
overlay-kept-at-step-down=4
read-without-quorum=6
stale-coordinator-answers=5
stop-without-handover=1
leave-without-rebalance=2
only-a-new-journal-fills=13
short-disk-leads-on=9
drained-broker-leads-on=17
gone-broker-let-in=3
log-start-ignored=4
any-clock-deletes=3
leaders-cleaned-to-taken=15
partial-below-horizon=15
moved-segments-not-synced=5
END
