#!/usr/bin/env bash
# Shows that `kronika-sim balance` can fail: the planted bugs, each with the seed that found it last.
#   planted_balance.sh BUILD_DIR LAST_SEED
exec "$(dirname "$0")/hunt.sh" "$1" balance "$2" <<'END'
absent-replica-removed=1
surplus-dropped-unchecked=long
END
