#!/usr/bin/env bash
# Shows that `kronika-sim queues` can fail: the planted bugs of safety rules Q1 to Q12, each with the seed that found it last.
#   planted_queues.sh BUILD_DIR LAST_SEED
exec "$(dirname "$0")/hunt.sh" "$1" queues "$2" <<'END'
share-before-upgrade=1
share-ack-before-commit=5
share-applied-by-clock=1
share-cursor-ends-records=1
share-fetch-without-quorum=10
share-record-two-holders=1
share-accept-keeps-lock=1
share-aborted-delivered=1
share-trimmed-too-far=4
share-state-not-kept=1
share-state-not-installed=1
share-start-not-committed=9
share-empty-answer-before-start=21
share-reset-repeated=4
share-dead-letter-not-awaited=11
share-bound-ignored=1
END
