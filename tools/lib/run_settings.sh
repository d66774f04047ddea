# shellcheck shell=bash disable=SC2154  # variables are shared with the sourcing script
# For tools/run: reads the flags and the configuration that the broker will get, and chooses the
# directory in which it runs.

# flag_value DEFAULT NAME...: the value of the last of these flags on our command line.
flag_value() {
  local value=$1 index word name
  shift
  for ((index = 0; index < ${#flags[@]}; ++index)); do
    word=${flags[index]}
    for name in "$@"; do
      case $word in
        "-$name" | "--$name") value=${flags[index + 1]-} ;;
        "-$name="* | "--$name="*) value=${word#*=} ;;
      esac
    done
  done
  printf '%s' "$value"
}

# Whether the flags start a server that never starts wirebird-control. Flags that only print
# something count as a request for a complete build.
can_start_without_control() {
  local word needing='c|config|ms?|https?_.*|monitor_.*|routes|cluster.*|discovery_.*|control.*'
  local printing='t|effective|topology|sl|signal|h|help.*|v|version'
  for word in "${flags[@]}"; do
    [[ ! $word =~ ^--?($needing|catalogue|profile|$printing)(=|$) ]] || return 1
  done
}

# run_in DIRECTORY COMMAND...: replaces this shell, which must be a subshell.
run_in() { cd "$1" && shift && exec "$@"; }

# settings_in DIRECTORY [FLAG...]: the options that the broker would have there, as a configuration
# file. It prints nothing if they are invalid, which the broker reports when it starts.
settings_in() {
  local file program=$PWD/$binary
  file=$(flag_value '' c config)
  [[ $file == /* ]] || file=${file:+$1/$file}
  # A pipe can be read only once, and a signal must be sent only once.
  [[ (-z $file || -f $file) && -z $(flag_value '' sl signal) ]] || return 0
  (run_in "$1" "$program" "${flags[@]}" "${@:2}" --effective 2>/dev/null </dev/null) || true
}

# setting [BLOCK] NAME: the value of an option in $settings, without quotes.
setting() {
  local script="s/^$1: //p"
  (($# == 1)) || script="/^$1:\? {\$/,/^}/s/^  $2: //p"
  sed -n "$script" <<<"$settings" | sed 's/^"\(.*\)"$/\1/; s/\\\(.\)/\1/g'
}

# holds_data DIRECTORY PATTERN: whether the pattern matches in it. A closed directory counts, too.
holds_data() {
  # shellcheck disable=SC2206  # the pattern is to be expanded
  local found=("$1"/$2)
  [[ -e ${found[0]} || (-d $1 && ! -r $1) ]]
}

# keep_earlier_data PATH PATTERN: earlier releases ran the broker in the clone, so data at a
# relative path may be there. The broker must not start with an empty directory in its place.
keep_earlier_data() {
  local earlier=$PWD/$1 own=$directory/$1
  [[ $1 != /* && ! $earlier -ef $own ]] && holds_data "$earlier" "$2" || return 0
  if holds_data "$own" "$2"; then
    say "using $own, and not the data of an earlier run in $earlier"
  elif [[ $(settings_in "$PWD") == "$settings" ]]; then
    say "an earlier run has left data in $earlier, so the broker runs in $PWD." \
      "To run it in $directory, move the data there, or name an absolute path"
    directory=$PWD
  else
    fail "an earlier run has left data in $earlier. Move it to $own, or name an absolute path"
  fi
}

# Sets `settings`. The directory becomes the clone if the flags name files that are only there.
choose_directory() {
  local file store tokens
  file=$(flag_value '' c config)
  if [[ $file != /* && ! -e $directory/$file && -f $file ]]; then
    say "$directory has no $file, but $PWD has, so the broker runs there"
    directory=$PWD
  fi
  settings=$(settings_in "$directory")
  store=$(setting jetstream store_dir) tokens=$(setting resolver dir)
  [[ -z $store ]] || keep_earlier_data "$store/jetstream" '*/streams/*'
  [[ -z $tokens ]] || keep_earlier_data "$tokens" '*.jwt'
}

# The host that the configuration file names, if any. $settings cannot tell a written 0.0.0.0 from
# the default, so the file is read once more, behind another default.
host_of_file() {
  local file probe settings=$settings
  file=$(flag_value '' c config)
  [[ -n $file && -n $settings ]] || return 0
  if [[ $(setting host) == 0.0.0.0 ]]; then
    probe=$(realpath "$(mktemp)")
    file=$(run_in "$directory" realpath -s --relative-to="${probe%/*}" -- "$file")
    file=${file//\\/\\\\}
    printf 'host: "unset"\ninclude "%s"\n' "${file//\"/\\\"}" >"$probe"
    settings=$(settings_in "$directory" -c "$probe")
    rm "$probe"
  fi
  [[ $(setting host) == unset ]] || setting host
}
