#pragma once

#include "dataplane/broker/api/message_taps.hh"
#include "dataplane/broker/arrivals/lane_reader.hh"
#include "dataplane/broker/bridge/account_bridge.hh"
#include "dataplane/broker/bridge/own_messages.hh"
#include "dataplane/broker/fanout/fanout.hh"
#include "dataplane/broker/insight/traffic_insight.hh"
#include "dataplane/broker/lanes/worker_links.hh"
#include "dataplane/broker/responses/routed_responses.hh"
#include "dataplane/broker/subjects/subscriptions.hh"
#include "dataplane/broker/tracing/tracer.hh"

namespace wirebird::broker {

/// The stages through which a client or a link publishes a message, in the order of their use.
struct message_stages {
  lane_reader& arrivals;  ///< older messages from other workers go first
  const message_taps& taps;
  traffic_insight& traffic;
  tracer& traces;
  subject_mapper& mapper;
  routed_responses& rerouted;
  subscriptions& interest;
  account_bridge& bridge;
  fanout& fanouts;
  batch_output& output;
  worker_links& peers;
};

}  // namespace wirebird::broker
