# shellcheck shell=sh
# The condition for updating the storage engine of a cluster. From 2.15 on, the leader of a mirror
# writes a Raft entry on which releases before 2.14 panic. Wirebird prevents that with a feature
# flag, which 2.16 lacks. The package's preinst has a copy.

# is_engine_before VERSION_LINE MINOR: whether this output of `nats-server --version` names a
# release before 2.MINOR.
is_engine_before() {
  engine_minor=$(echo "$1" | sed -n 's/^nats-server: v2\.\([0-9][0-9]*\)\..*/\1/p')
  [ -n "$engine_minor" ] && [ "$engine_minor" -lt "$2" ]
}

# print_update_condition NEW_VERSION_LINE
print_update_condition() {
  ! is_engine_before "$1" 16 || return 0
  echo "Warning: in a cluster, nats-server ${1##* v} can crash the engines that are older than" \
    "2.14. If there are any, bring all nodes to 2.14 or 2.15 before you start this engine." \
    "See \"Update the engine of a cluster\" in docs/install.md." >&2
}

# announce_update OLD_VERSION_LINE NEW_VERSION_LINE
announce_update() {
  ! is_engine_before "$1" 14 || print_update_condition "$2"
}
