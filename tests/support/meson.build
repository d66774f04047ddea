# What starts a broker on a transport and talks to it, for all tests of the real binary.
broker_support = files('broker_process.cc', 'http.cc', 'machine.cc', 'process.cc', 'raw_client.cc',
  'transport.cc', 'ring_bridge.cc')
client_support = files('nats_client.cc', 'reconnecting.cc')  # needs libnats
dialect_table = files('dialect.cc')
