# For tools/test: a few cases of each feature whose whole script runs only in .ci/run.
# Each row has the script and then its cases. A case that does not exist fails the test.
short_tests = {
  'engine': ['engine/accounts', 'accounts_of_one_server'],
  'mqtt': ['mqtt/logins', 'a_reload_replaces_the_token',
    'permissions_hold_for_live_stored_and_retained_messages'],
  'token_logins': ['auth/token_logins', 'checks_of_a_login', 'updates_end_logins'],
  'callout': ['auth/callout', 'request_and_response'],
  'resolver': ['resolver/clusters',
    'revocation_pushed_to_either_kind_of_node_closes_the_user_on_both'],
  'gateways': ['links/gateways', 'messages_accounts_and_system_requests_cross_in_both_directions'],
  'leaf_nodes': ['links/leaf_links', 'messages_cross_in_both_directions_and_stay_in_their_account'],
  'compression_and_proxy': ['links/leaf_proxy', 'each_scheme_with_compression'],
  'flow_control': ['control/flow', 'on_kernel_sockets'],
  'ends': ['ends/clients', 'kernel_sockets_and_shared_memory', 'the_own_stack'],
  'shared_memory': ['local/listener', 'messages_cross_all_transports_and_connz_names_them'],
  'ocsp': ['tls/ocsp_peers', 'status_and_options_decide'],
  'websocket': ['websocket/clients', 'node', 'live_page_has_no_client_without_the_listener'],
  'json_log': ['control/json_log', 'each_line_is_an_object_whatever_a_client_says'],
  'traffic': ['control/insight/tier', 'one_node_shows_the_traffic_and_the_endpoints_of_all'],
  'host': ['control/commands/host', 'setup_does_what_the_dry_run_prints_and_undo_restores_it'],
  'credentials': ['control/commands/connect', 'nkeys_and_credentials_files'],
  'diagnosis': ['control/commands/diagnosis', 'a_bundle_has_every_part_and_no_secret',
    'top_names_the_busiest_clients_and_subjects_of_all_servers',
    'trace_follows_a_message_across_servers_without_delivering_it'],
}
if have_port
  short_tests += {
    'dhcp': ['net/dhcp', 'gateway_and_mtu_of_the_lease_are_used_and_its_address_is_advertised'],
  }
endif
foreach feature, row : short_tests
  script_and_cases = []
  foreach word : row
    script_and_cases += word == row[0] ? files('..' / word + '_test.py') : 'test_' + word
  endforeach
  test('short_' + feature, find_program('python3'), args: script_and_cases, env: pages_environment,
    depends: [wirebird_exe, control_exe, client_exe], suite: ['system', 'short'], timeout: 300)
endforeach
