#!/usr/bin/env bash
# Shows that `kronika-sim tiering` can fail: the planted bugs of safety rules S1 to S6, each with the seed that found it last.
#   planted_tiering.sh BUILD_DIR LAST_SEED
exec "$(dirname "$0")/hunt.sh" "$1" tiering "$2" <<'END'
dropped-before-upload=1
unconfirmed-put-committed=1
catalog-not-installed=1
key-written-twice=1
remote-chunk-unchecked=39
bad-object-fences=39
open-transactions-uploaded=2
deleted-without-grace=1
folder-emptied-without-grace=1
cluster-id-proves-ownership=54
side-ahead-deletes=21
new-owner-deletes-at-once=10
mark-written-before-commit=25
lagging-image-disputes=12
fetch-waits-for-the-bucket=12
chain-misses-deletions=1
END
