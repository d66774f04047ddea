// Servers use subjects and subscriptions of their own, which the dashboard shows only on request.

import {recall} from './location.js';

// Buckets ($KV, $O) hold the data of applications, so they are not among these.
const server_subjects = /^(\$(SYS|JS|JSC|NRG|MQTT|SRV|LDS|GR|GNR)|_R_|_GR_)\./;

export const internal = {get is_shown() { return recall('internal') === '1'; }};

// A client's subscription to its inbox is its own.
export const is_hidden_subscription = ({subject}) =>
  !internal.is_shown && server_subjects.test(subject);

// Inboxes are generated names, which say nothing about an application's traffic.
export const is_hidden_subject = row =>
  is_hidden_subscription(row) || !internal.is_shown && row.subject.startsWith('_INBOX.');

// MQTT keeps its sessions and messages in streams, with a consumer for each subscription.
export const is_hidden_stream = ({stream}) => !internal.is_shown && stream.startsWith('$MQTT_');
