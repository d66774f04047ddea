# shellcheck shell=bash disable=SC2154  # variables are shared with the sourcing script
# The parts of tools/soak for JetStream: quorum, ordering and power.

quorum() {
  release control/wirebird control/wirebird-control && step 'download peers' tools/setup peers ||
    exit 1
  count 'quorums beside nats-server' python3 -m tests.engine.quorum_comparison "${names[@]}"
}

ordering() {
  release control/wirebird control/wirebird-control && step 'download peers' tools/setup peers ||
    exit 1
  export WIREBIRD_SEEDS=$from-$((from + seeds - 1))
  [[ ${#names[@]} -gt 0 ]] ||
    count "a delayed link, seeds $WIREBIRD_SEEDS" python3 -m tests.engine.ordering.delayed_test
  count "bulk loads, seeds $WIREBIRD_SEEDS" python3 -m tests.engine.ordering.loaded "${names[@]}"
}

power() {
  release control/wirebird control/wirebird-control && step 'download peers' tools/setup peers ||
    exit 1
  export WIREBIRD_SEEDS=$from-$((from + seeds - 1))
  count "power cuts, seeds $WIREBIRD_SEEDS" python3 -m tests.engine.durability.power "${names[@]}"
}
