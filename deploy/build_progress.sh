#!/usr/bin/env bash
# Passes on Ninja's output while it builds the program `kronika`, and estimates the remaining time from the pace so far.
#
#   cmake --build TREE --target kronika | build_progress.sh TREE
set -euo pipefail
tree=$1
# Work is counted in source files. Reading the headers of a unit costs about as much as this many.
headers=6

declare -A work
total=0
while read -r object source; do
  [[ ! -e $tree/$object ]] || continue
  files=0
  [[ $source != */units/* || ! -r $source ]] || files=$(wc -l <"$source")
  work[$object]=$((headers + files))
  total=$((total + headers + files))
done < <(ninja -C "$tree" -t commands kronika | sed -n 's/.* -o \([^ ]*\) -c /\1 /p')

finished=0 tenths=0
while IFS= read -r line; do
  echo "$line"
  [[ $line == *"Building CXX object "?* ]] || continue
  finished=$((finished + ${work[${line##* }]:-0}))
  ((finished < total && 10 * finished / total > tenths)) || continue
  tenths=$((10 * finished / total))
  echo "$((100 * finished / total))% built; about $((1 + SECONDS * (total - finished) / finished / 60)) min left at this pace"
done
