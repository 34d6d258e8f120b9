#!/usr/bin/env bash
# A Kronika cluster on this machine: brokers 0..N-1 (node ids 1..N) on 127.0.0.1.
#
#   cluster.sh start                 bootstrap the cluster if it is new, start stopped brokers, and wait until all are ready
#   cluster.sh found                 only bootstrap it, so that the configuration files can be edited before the first start
#   cluster.sh stop                  stop the brokers with SIGTERM (transfers leadership), then SIGKILL if needed; keeps the data
#   cluster.sh grow                  add a broker to the running cluster, and wait until it is ready
#   cluster.sh status                print one line per broker; exit code 10 unless every broker is ready
#   cluster.sh kill I                kill -9 broker I
#   cluster.sh pause I | resume I    SIGSTOP | SIGCONT
#   cluster.sh restart I             stop broker I if it is running, start it, and wait until it is alive (not until it is ready)
#   cluster.sh logs [I]              print the last lines of the logs
#
# Options: -n BROKERS (3)  --dir DIR (kronika-cluster in the repository)  --base-port P (9092)
#   --set KEY=VALUE (a node configuration key, repeatable; only when the cluster is new)  --timeout SECONDS (60; at most
#   15 for a shutdown)  --data-dirs N (1; data directories of each broker; only when the cluster is new)
# Ports of broker I: Kafka P+I, broker to broker P+100+I, admin HTTP P+552+I.
# All files of broker I are in DIR/node<I>/: kronika.yaml, data/ (then disk1/, ...), kronika.log, pid. No data is ever deleted here.
# Safe to repeat, from any directory. KRONIKA_BIN overrides the path of the binary (build/release/kronika).
# Exit codes: 0 done, 1 failed, 2 usage, 10 not every broker is ready (status).
set -euo pipefail
root="$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)"
binary="${KRONIKA_BIN:-$root/build/release/kronika}"
dir="$root/kronika-cluster"
brokers="" base_port="" data_dirs="" timeout_seconds=60 settings=()

say() { echo "cluster: $*"; }
die() { echo "cluster: $*" >&2; exit 1; }
help() { sed -n '2,21s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"; }
usage() { echo "cluster: $*" >&2; help >&2; exit 2; }
count_brokers() { if (($1 == 1)); then echo "1 broker"; else echo "$1 brokers"; fi; }
# Whether $1 is a number from $2 to $3; 08 is 8.
is_number() { [[ $1 =~ ^[0-9]{1,5}$ ]] && ((10#$1 >= $2 && 10#$1 <= $3)); }

# --- arguments ------------------------------------------------------------------------------------------------

words=()
while (($#)); do
  case $1 in
    -n | --dir | --base-port | --data-dirs | --set | --timeout) (($# > 1)) || usage "$1 needs a value" ;;&
    -n) is_number "$2" 1 99 || usage "-n: '$2' is not a number from 1 to 99"; brokers=$((10#$2)); shift ;;
    --dir) [[ -n $2 ]] || usage "--dir is empty"; dir=$2; shift ;;
    --base-port) is_number "$2" 1 64000 || usage "--base-port: '$2' is not a port from 1 to 64000"; base_port=$((10#$2)); shift ;;
    --data-dirs) is_number "$2" 1 16 || usage "--data-dirs: '$2' is not a number from 1 to 16"; data_dirs=$((10#$2)); shift ;;
    --set) [[ $2 == [a-z]*=* ]] || usage "--set: '$2' is not KEY=VALUE"; settings+=("${2%%=*}: ${2#*=}"); shift ;;
    --timeout) is_number "$2" 0 99999 || usage "--timeout: '$2' is not a number"; timeout_seconds=$((10#$2)); shift ;;
    -h | --help) help; exit 0 ;;
    -*) usage "unknown option '$1'" ;;
    *) words+=("$1") ;;
  esac
  shift
done
((${#words[@]} > 0)) || usage "no command"
command=${words[0]}
[[ $dir == /* ]] || dir="$PWD/$dir"
state="$dir/cluster"

# What the cluster was founded with counts; an option may only repeat it.
if [[ -e $state ]]; then
  read -r recorded_brokers recorded_port <"$state"
  [[ -z $brokers || $brokers == "$recorded_brokers" ]] || die "$dir holds a cluster of $(count_brokers "$recorded_brokers"), not $brokers"
  [[ -z $base_port || $base_port == "$recorded_port" ]] || die "$dir holds a cluster at port $recorded_port, not $base_port"
  brokers=$recorded_brokers base_port=$recorded_port
  ((${#settings[@]} == 0)) || die "$dir holds a cluster already; edit its node*/kronika.yaml files instead of using --set"
  # Broker 0's further directories are also the pattern for a broker that is added.
  recorded_dirs=1
  while grep -qs "^data_dirs:.*/node0/disk$recorded_dirs\b" "$dir/node0/kronika.yaml"; do ((++recorded_dirs)); done
  [[ -z $data_dirs || $data_dirs == "$recorded_dirs" ]] || die "$dir holds a cluster with --data-dirs $recorded_dirs, not $data_dirs"
  data_dirs=$recorded_dirs
fi
brokers=${brokers:-3} base_port=${base_port:-9092} data_dirs=${data_dirs:-1}
found_alive=()
stop_seconds=$((timeout_seconds < 15 ? timeout_seconds : 15))

kafka_port() { echo $((base_port + $1)); }
peer_port() { echo $((base_port + 100 + $1)); }
first_admin_port=$((base_port + 552))
admin_port() { echo $((first_admin_port + $1)); }
node() { echo "$dir/node$1"; }
each() { local i; for ((i = 0; i < brokers; i++)); do "$@" "$i"; done; }

# --- processes ------------------------------------------------------------------------------------------------

# What is asked again and again while this script waits starts as few processes as it can.

# Sets process_state and start_time, which tells process $1 from a later one with the same id; both are empty when it is gone.
look_at() {
  local line="" fields=()
  { read -r line <"/proc/$1/stat"; } 2>/dev/null || true
  read -ra fields <<<"${line##*) }"
  process_state=${fields[0]:-} start_time=${fields[19]:-}
}
is_paused() { look_at "$1"; [[ $process_state == T ]]; }

# Prints the id of broker $1's process; fails when it does not run.
pid_of() {
  local pid started folder=$dir/node$1
  [[ -s $folder/pid ]] && read -r pid started <"$folder/pid" || return 1
  # Earlier versions of this script noted both in one file.
  [[ -n $started || ! -s $folder/started ]] || read -r started <"$folder/started"
  look_at "$pid"
  # A process that ended before its start time was read left none.
  [[ -n $started && $start_time == "$started" ]] && ! has_ended "$pid" || return 1
  echo "$pid"
}
# Nobody has asked for its exit code yet, and none of its threads is left, which would hold its files.
has_ended() {
  local threads=("/proc/$1/task"/*)
  look_at "$1"
  [[ $process_state == Z ]] && ((${#threads[@]} < 2))
}

# Waits until broker $1 has ended, at most $2 seconds.
wait_end() {
  local tenths=$(($2 * 10))
  while pid_of "$1" >/dev/null; do
    ((tenths-- > 0)) || return 1
    sleep 0.1
  done
  wait_exit_code "$1"  # whoever removes the folder next must not meet the last line that is written there
}

# Broker $1 has ended: waits until its supervisor has noted the exit code, or is gone, as after a reboot.
wait_exit_code() {
  local folder=$dir/node$1
  [[ ! -e $folder/pid || -e $folder/exit_code ]] || flock --shared --wait 15 8 2>/dev/null 8<"$folder/started" || true
}

# Runs a broker, notes its process id, and later its exit code. Until then it holds a lock on the file `started`.
supervise() {
  local folder=$1
  shift
  exec 8>"$folder/started"
  flock 8
  "$@" >>"$folder/kronika.log" 2>&1 </dev/null 8>&- &
  look_at $!
  echo "$start_time" >&8
  echo $! >"$folder/pid.new" && mv "$folder/pid.new" "$folder/pid"
  local code=0
  wait $! || code=$?
  echo "$code" >"$folder/exit_code.new" && mv "$folder/exit_code.new" "$folder/exit_code"
}

# A broker that was decommissioned says so by a field in its log: start passes over it, and nobody waits for it.
# The sentence is what the logs of released programs have in its place.
has_left=()
look_whether_left() {
  ! grep -qsF -e broker.state=decommissioned -e "broker $(($1 + 1)) was decommissioned" "$dir/node$1"/kronika.log{,.1} ||
    has_left[$1]=yes
}
left() { [[ -n ${has_left[$1]:-} ]]; }

launch() {
  local i=$1 folder
  folder=$(node "$i")
  [[ -s $folder/kronika.yaml ]] || die "$folder/kronika.yaml is missing: copy that of another node, change its id, ports and paths, and
  bring the broker back as docs/operate/operate.md says under 'A lost disk'"
  ! pid_of "$i" >/dev/null || { found_alive[i]=yes; return; }
  wait_exit_code "$i"
  rm -f "$folder/pid" "$folder/started" "$folder/exit_code"
  [[ ! -s $folder/kronika.log ]] || mv "$folder/kronika.log" "$folder/kronika.log.1"
  : >"$folder/kronika.log"
  export -f supervise look_at
  # A process group of its own: Ctrl-C at a terminal does not reach it. The lock stays with this script.
  setsid bash -c 'supervise "$@"' supervise "$folder" "$binary" start --config "$folder/kronika.yaml" 9>&- >/dev/null 2>&1 </dev/null &
  disown
  local tries=250
  until [[ -s $folder/pid ]]; do ((tries-- > 0)) || die "broker $i could not be started"; sleep 0.02; done
}

end() {
  local i=$1 pid
  pid=$(pid_of "$i") || return 0
  kill -TERM "$pid" 2>/dev/null || return 0
  kill -CONT "$pid" 2>/dev/null || true  # a paused one cannot hear TERM
}

end_and_wait() {
  end "$1"
  wait_end "$1" "$stop_seconds" && return
  say "broker $1 did not stop within $stop_seconds s; sending SIGKILL"
  kill -KILL "$(pid_of "$1")" 2>/dev/null || true
  wait_end "$1" 5 || die "broker $1 is still running after SIGKILL"
}

# --- what a broker says ---------------------------------------------------------------------------------------

# Sets node_file to the text of broker $1's, behind a line break.
read_node_file() {
  node_file=""
  { IFS= read -r -d '' node_file <"$dir/node$1/kronika.yaml"; } 2>/dev/null || true
  node_file=$'\n'$node_file
}

# Prints the answer to an HTTP GET of path $2 at the admin port of broker $1; needs curl for admin_tls, else no other program.
get() {
  local line port=$((first_admin_port + $1)) tls=$'\nadmin_tls: *true'
  read_node_file "$1"
  if [[ ${node_file,,} =~ $tls ]]; then
    # The certificate is not checked: the broker is on this machine, and no secret is sent.
    curl --silent --include --insecure --http1.0 --noproxy '*' --max-time 5 "https://127.0.0.1:$port$2" | tr -d '\r'
    return
  fi
  {
    exec 3<>"/dev/tcp/127.0.0.1/$port" || return 1
    printf 'GET %s HTTP/1.0\r\nHost: localhost\r\n\r\n' "$2" >&3
    while IFS= read -r -t 2 line <&3 || [[ -n $line ]]; do echo "${line%$'\r'}"; line=""; done
    exec 3>&-
  } 2>/dev/null
}
answers() { [[ $(get "$1" "$2" || true) == HTTP/1.?" ${3:-200}"* ]]; }
# The node ids that broker $1 lists, as 1,2,3. All that it says may be megabytes, which bash reads byte by byte.
listed() {
  local answer ids='"brokers":\[([0-9,]*)\]'
  answer=$(get "$1" "/v1/status?only=brokers" || true)
  [[ ! ${answer//[[:space:]]/} =~ $ids ]] || echo "${BASH_REMATCH[1]}"
}
# Whether broker $1 lists all that belong to the cluster; others may have been added by hand.
lists_all() {
  local i ids
  ids=,$(listed "$1"),
  # An admin port that asks for a login tells only /readyz.
  if [[ $ids == ,, ]] && answers "$1" "/v1/status?only=brokers" 401; then return 0; fi
  for ((i = 0; i < brokers; i++)); do
    [[ $ids == *",$((i + 1)),"* ]] || look_whether_left "$i"
    left "$i" || [[ $ids == *",$((i + 1)),"* ]] || return 1
  done
}
# The port of broker $1's first listener, as its node file has it now.
client_port() {
  local first=$'\nlisteners:[^,\n]*:([0-9]+)'
  read_node_file "$1"
  if [[ $node_file =~ $first ]]; then echo "${BASH_REMATCH[1]}"; else kafka_port "$1"; fi
}
is_open() { (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }
accepts() { is_open "$(client_port "$1")"; }
# Of a broker that has ended: whether another process listens where it would.
has_port_taken() { accepts "$1" || is_open "$(peer_port "$1")" || is_open "$(admin_port "$1")"; }
ready() { answers "$1" /readyz && accepts "$1" && lists_all "$1"; }

# Why broker $1 ended: its own sentence about that, which log lines may follow, else its last line.
reason_of() { { grep '^kronika: ' "$(node "$1")/kronika.log" || cat "$(node "$1")/kronika.log"; } | tail -n 1; }

last_words() {
  local code=""
  wait_exit_code "$1"
  [[ -s $(node "$1")/exit_code ]] && code=" with exit code $(<"$(node "$1")/exit_code")"
  echo "cluster: broker $1 ended$code: $(reason_of "$1")" >&2
  ! has_port_taken "$1" ||
    echo "cluster: a port is in use; stop the process that uses it, or choose other ports with --base-port and a new --dir" >&2
  echo "cluster: the end of $(node "$1")/kronika.log:" >&2
  tail -n 15 "$(node "$1")/kronika.log" >&2
}

# Broker $1 has to run. One that this command found alive may have been ending already, as after a kill.
must_run() {
  pid_of "$1" >/dev/null && return
  [[ $command != start ]] || look_whether_left "$1"
  ! left "$1" || return 0
  [[ -n ${found_alive[$1]:-} ]] || { last_words "$1"; exit 1; }
  found_alive[$1]=""
  say "broker $1 was running but has exited; restarting it"
  launch "$1"
}
# One that ended is the reason why another one waits.
ready_beside_all() { each must_run; ready "$1"; }

wait_until() {
  local i=$1 condition=$2 what=$3 deadline=$((SECONDS + timeout_seconds))
  shift 3
  # First whether it runs: another process that has its ports may answer in its place.
  while must_run "$i"; ! left "$i" && ! "$condition" "$i" "$@"; do
    ((SECONDS <= deadline)) || { each status_of >&2; die "broker $i is not $what after $timeout_seconds s; see $(node "$i")/kronika.log"; }
    sleep 0.1
  done
}

# --- founding -------------------------------------------------------------------------------------------------

peers() { each peer | paste -sd,; }
peer() { echo "$(($1 + 1))@127.0.0.1:$(peer_port "$1")"; }

write_config() {
  local i=$1 number further=""
  cat >"$(node "$i")/kronika.yaml" <<YAML
# Written by cluster.sh when the cluster was bootstrapped.
node_id: $((i + 1))
data_dir: $(node "$i")/data
listeners: PLAINTEXT://127.0.0.1:$(kafka_port "$i")
peer_listener: 127.0.0.1:$(peer_port "$i")
admin_listener: 127.0.0.1:$(admin_port "$i")
cluster_peers: $(peers)
YAML
  for ((number = 1; number < data_dirs; number++)); do further+="${further:+, }$(node "$i")/disk$number"; done
  [[ -z $further ]] || echo "data_dirs: $further" >>"$(node "$i")/kronika.yaml"
  ((${#settings[@]} == 0)) || printf '%s\n' "${settings[@]}" >>"$(node "$i")/kronika.yaml"
}

# The brokers share this host, so none may size its shards by all of it.
pin_shards() {
  local file
  file=$(node "$1")/kronika.yaml
  if ! grep -q '^shards:' "$file"; then
    echo "shards: 0" >>"$file"
  fi
}

prepare() { mkdir -p "$(node "$1")"; write_config "$1"; pin_shards "$1"; }
format_one() { "$binary" format --config "$(node "$1")/kronika.yaml" --from "$dir/founding" >/dev/null || die "format of broker $1 failed"; }

# One call makes the founding text, each broker's directory is formatted from it. The state file comes last, so
# that a founding that was cut short is done again: format refuses a directory with another founding.
found() {
  [[ ! -O $dir/founding ]] || chmod 600 "$dir/founding"  # it has the SCRAM keys of admin
  [[ ! -e $state ]] || return 0
  # One that was cut short may have been for other ports or another size, and directories be formatted from it.
  [[ ! -s $dir/founding || $(<"$dir/founded_for") == "$(peers)" ]] ||
    die "$dir holds an incomplete bootstrap for $(<"$dir/founded_for"): remove the directory, or use the same ports and size"
  peers >"$dir/founded_for"
  each prepare
  [[ -s $dir/founding ]] ||
    (umask 077 && "$binary" format --brokers "$(peers)" >"$dir/founding.new" && mv "$dir/founding.new" "$dir/founding") ||
    die "cannot bootstrap the cluster"
  each format_one
  echo "$brokers $base_port" >"$state.new" && mv "$state.new" "$state"
  say "bootstrapped a $brokers-broker cluster in $dir"
}

# --- commands -------------------------------------------------------------------------------------------------

exists() { [[ -e $state ]] || die "there is no cluster in $dir"; }
locked() { mkdir -p "$dir"; exec 9>"$dir/lock"; flock -w 120 9 || die "another cluster.sh is using $dir"; }
one() { local pid; pid=$(pid_of "$index") || die "broker $index is not running"; echo "$pid"; }

has_program() { [[ -x $binary ]] || die "cannot find $binary: build it first (cmake --workflow --preset release)"; }

start() {
  has_program
  locked
  found
  local i
  each look_whether_left
  for ((i = 0; i < brokers; i++)); do left "$i" || launch "$i"; done
  for ((i = 0; i < brokers; i++)); do wait_until "$i" ready_beside_all "ready"; done
  say "$(count_brokers "$(each bootstrap_of | wc -l)") ready; bootstrap: $(each bootstrap_of | paste -sd,)"
}
bootstrap_of() { left "$1" || address_of "$1"; }
address_of() { echo "127.0.0.1:$(client_port "$1")"; }

# The state file comes last: what was cut short is done again, and every step of it may be.
grow() {
  has_program
  locked
  each look_whether_left
  local i=$brokers asked=0 folder admin
  until ! left "$asked" && answers "$asked" /livez; do ((++asked < brokers)) || die "no broker is running: start the cluster first"; done
  admin="127.0.0.1:$(admin_port "$asked")" folder=$(node "$i")
  brokers=$((brokers + 1))
  mkdir -p "$folder"
  write_config "$i"
  # Broker 0's other keys, each with the lines that continue it.
  awk -F: '/^[a-z]/ { copied = $1 !~ /^(node_id|data_dirs?|journal_dir|listeners|peer_listener|admin_listener|schema_registry_listener|cluster_peers)$/ } copied && !/^#/' \
    "$(node 0)/kronika.yaml" >>"$folder/kronika.yaml"
  pin_shards "$i"
  "$binary" format --config "$folder/kronika.yaml" --from "http://$admin" --add "$((i + 1))" >/dev/null || die "format of broker $i failed"
  launch "$i"
  wait_until "$i" answers "alive" /livez
  "$binary" broker add "$((i + 1))" --admin "$admin" || die "broker $i could not join the cluster; see $folder/kronika.log"
  echo "$brokers $base_port" >"$state.new" && mv "$state.new" "$state"
  wait_until "$i" ready "ready"
}

stop() {
  [[ -e $state ]] || { say "there is no cluster in $dir"; return 0; }
  locked
  [[ ! -d $(node "$brokers") ]] || brokers=$((brokers + 1))  # of a grow that failed
  each end
  each end_and_wait
  say "stopped"
}

# How broker $1 ended, with exit code $2. Only one that failed by itself has last words about that.
ending_of() {
  case $2 in
    0) echo "stopped" ;;
    129 | 1[3-9]?) echo "ended with exit code $2: signal $(($2 - 128))" ;;
    *) echo "ended with exit code $2: $(reason_of "$1")" ;;
  esac
}

# Why broker $1, which runs, is not ready: in its own words, if it has any.
not_ready() {
  local reason=""
  answers "$1" /readyz || reason=$( (get "$1" /readyz || true) | tail -n 1)
  # A broker with security gives strangers no reason.
  [[ $reason != "not ready;"* ]] || reason=$(sed -n 's/.* not ready: //p' "$dir/node$1/kronika.log" | tail -n 1)
  echo "not ready: ${reason:-no response, or not every broker is listed}; lists brokers '$(listed "$1")'"
}

status_of() {
  local i=$1 pid what
  if left "$i"; then
    what="has left the cluster: it was decommissioned"
    pid=$(pid_of "$i") && what+=", and can be stopped" || pid=-
  elif ! pid=$(pid_of "$i"); then
    what="down"
    wait_exit_code "$i"
    [[ -s $(node "$i")/exit_code ]] && what=$(ending_of "$i" "$(<"$(node "$i")/exit_code")")
    pid=-
  elif is_paused "$pid"; then what="paused"
  elif ready "$i"; then what="ready"
  elif answers "$i" /readyz && accepts "$i"; then what="ready; it can reach only brokers $(listed "$i")"
  else what=$(not_ready "$i")
  fi
  [[ $what == ready || $what == "has left"* ]] || healthy=false
  echo "broker $i  id $((i + 1))  pid $pid  kafka $(address_of "$i")  admin 127.0.0.1:$(admin_port "$i")  $what"
}

log_of() { echo "== $(node "$1")/kronika.log"; tail -n 40 "$(node "$1")/kronika.log" 2>/dev/null || true; }

index=${words[1]:-}
case $command in
  start | found | stop | grow | status) ((${#words[@]} == 1)) || usage "$command takes no broker" ;;
  kill | pause | resume | restart) ((${#words[@]} == 2)) || usage "$command needs the number of one broker" ;;&
  kill | pause | resume | restart | logs)
    ((${#words[@]} <= 2)) || usage "one broker at a time"
    exists
    [[ -z $index ]] || is_number "$index" 0 $((brokers - 1)) || usage "there is no broker '$index', only 0 to $((brokers - 1))"
    index=${index:+$((10#$index))} ;;
  *) usage "unknown command '$command'" ;;
esac
case $command in
  start) start ;;
  found) has_program; locked; found ;;
  stop) stop ;;
  grow) exists; grow ;;
  status) exists; healthy=true; each look_whether_left; each status_of; $healthy || exit 10 ;;
  kill) pid=$(one); kill -KILL "$pid"; wait_end "$index" 10 || die "broker $index did not exit" ;;
  pause) pid=$(one); kill -STOP "$pid" ;;
  resume) pid=$(one); kill -CONT "$pid" ;;
  restart) has_program; locked; end_and_wait "$index"; launch "$index"; wait_until "$index" answers "alive" /livez ;;
  logs) if [[ -n $index ]]; then log_of "$index"; else each log_of; fi ;;
esac
