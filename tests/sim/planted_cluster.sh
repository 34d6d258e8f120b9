#!/usr/bin/env bash
# Shows that the cluster simulator can fail: each planted bug is found by some seed, and the seed is printed.
#   planted_cluster.sh BUILD_DIR LAST_SEED
# The seed that found a bug last is asked first, and all from 1 to LAST_SEED when it finds the bug no more: any change of
# what a seed does moves it. A seed that finds something without a planted bug, too, fails the run of all seeds.
set -uo pipefail
build=$1 last=$2 missing=0 bugs=0
# Exit code 1 is "found"; what a bug's process prints before its end is not of interest.
hunt() { "$build/kronika-sim" cluster --seeds "$2" --bug "$1" 2>/dev/null | tail -n 1; }
while read -r bug seed; do
  bugs=$((bugs + 1))
  line=$(hunt "$bug" "$seed..$seed")
  [[ $line == *"found by seed"* ]] || line="$(hunt "$bug" "1..$last") (no longer by $seed)"
  echo "$line"
  [[ $line == *"found by seed"* ]] || missing=$((missing + 1))
done <<'END'
frame-checksum-unchecked 1
every-absent-replica-expected 1
duplicate-appended-twice 1
manifest-before-segment-sync 1
keep-conflicting-entries 5
joiner-skips-founding 1
sequence-moved-by-a-refused-proposal 5
any-staged-folder-adopted 1
acks-one-before-sync 1
half-is-a-majority 1
ack-before-sync 1
journal-ack-before-sync 5
large-manifest-refused 1
served-before-applied 1
metadata-identity-reused 1
leader-counts-unsynced 7
journal-recycle-before-checkpoint 10
cut-keeps-durable-index 29
vote-before-sync 1
compacted-not-synced 6
replaced-segments-removed-early 3
tombstone-dropped-too-early 16
generation-reused 1
commit-answered-before-durable 3
member-kept-twice 1
install-keeps-old-state 1
map-and-index-in-two-batches 1
session-expired-without-record 2
aba-durable-mark 16
overlay-kept-at-step-down 6
read-without-quorum 16
stale-coordinator-answers 4
stop-without-handover 1
leave-without-rebalance 3
only-a-new-journal-fills 10
short-disk-leads-on 16
drained-broker-leads-on 17
gone-broker-let-in 3
log-start-ignored 4
any-clock-deletes 3
END
echo "$bugs planted bugs"
((missing == 0)) || { echo "$missing planted bugs were not found"; exit 1; }
