"""Which module may include which. tools/rooms checks the tree against these tables."""

Names = tuple[str, ...]

# Outside headers by provider. The first pattern that fits decides.
OUTSIDE = (
    ('dpdk', r'rte_.*|ethdev.*|bus_.*driver\.h'),
    ('boost.json', r'boost/(json|system)(/.*)?(\.hpp)?'),
    ('boost.asio', r'boost/asio(/.*)?(\.hpp)?'),
    ('boost.beast', r'boost/beast(/.*)?(\.hpp)?'),
    ('boost.crc', r'boost/crc\.hpp'),
    ('boost.intrusive', r'boost/intrusive/.*'),
    ('boost.program_options', r'boost/program_options(/.*)?\.hpp'),
    ('boost', r'boost/.*'),
    ('tbb', r'(oneapi/)?tbb/.*'),
    ('hwloc', r'hwloc(/.*)?\.h'),
    ('jemalloc', r'jemalloc/.*'),
    ('crypto', r'openssl/.*|crypt\.h|intel-ipsec-mb\.h|sodium(/.*)?\.h'),
    ('cctz', r'cctz/.*'),
    ('rights', r'(cap-ng|seccomp)\.h'),
    ('systemd', r'systemd/.*'),
    ('zlib', r'zlib\.h'),
    ('isal', r'isa-l/.*'),
    ('snappy', r'snappy-c\.h'),
    ('mnl', r'libmnl/.*'),
    ('uring', r'liburing\.h'),
    ('curl', r'curl/.*'),
    ('gtest', r'(gtest|gmock)/.*'),
    ('benchmark', r'(benchmark|valgrind)/.*'),
    ('libwirebird', r'wirebird\.hh?'),
    ('ipc', r'zmq\.h|iceoryx_binding_c/.*'),
    ('nats', r'nats(/.*)?\.h'),
    ('simd', r'(immintrin|[a-z]mmintrin|x86intrin|x86gprintrin|cpuid|arm_neon|arm_acle)\.h'),
    ('sanitizer', r'sanitizer/(asan|tsan|common)_interface\.h'),
    ('std', r'[a-z_0-9]+'),
    ('posix', r'(sys|netinet|arpa|net|linux|bits|asm)/.*|[a-z_0-9]+\.h'),
)

DATAPLANE = ('base', 'port', 'auth', 'net', 'stream', 'tcp', 'sockets', 'crossing', 'steering',
             'tls', 'proxy', 'upgrade', 'websocket', 'broker', 'relay', 'worker', 'accounts', 's2',
             'mqtt', 'engine', 'lame_duck')
# Each program has one folder: keeper, server, daemon and commands. The modules in front of them
# hold the code that several programs need.
CONTROL = ('os', 'process', 'common', 'registry', 'jwt', 'config', 'keeper', 'server', 'daemon',
           'commands')
# room: (rooms it may include, outside headers it may include besides std)
ROOMS: dict[str, tuple[Names, Names]] = {
    'protocol': ((), ()),
    'base': ((), ('simd',)),
    'port': (('base',), ('dpdk', 'simd', 'posix')),
    'net': (('base',), ('simd',)),
    'stream': (('base',), ()),
    'tcp': (('base', 'stream'), ('simd',)),
    'sockets': (('base', 'protocol', 'stream'), ('posix',)),
    'tls': (('auth', 'base', 'stream'), ()),
    'crossing': (('base',), ()),
    'steering': (('base', 'net', 'crossing'), ()),
    'broker': (('accounts', 'auth', 'base', 'protocol', 'stream', 'crossing', 's2'),
               ('simd', 'zlib')),
    'mqtt': (('accounts', 'auth', 'base', 'broker', 'protocol', 'stream'), ()),
    'engine': (('accounts', 'auth', 'base', 'broker', 'protocol', 'stream', 's2'), ('zlib',)),
    'lame_duck': (('base', 'broker', 'crossing', 'stream'), ()),
    'auth': (('base', 'protocol'), ()),
    'accounts': (('auth', 'base', 'protocol'), ()),
    'proxy': (('base', 'protocol', 'stream'), ()),
    'upgrade': (('base', 'protocol', 'stream'), ('boost.beast', 'crypto')),
    'websocket': (('base', 'stream', 'upgrade'), ('zlib', 'isal')),
    's2': (('base', 'stream'), ('simd', 'snappy')),
    'relay': (('base', 'stream'), ()),
    'worker': (DATAPLANE + ('protocol',), ('posix', 'simd')),
    'os': (('base',), ('posix',)),
    'process': (('os', 'protocol'), ('posix', 'boost.asio', 'rights')),
    'common': (('os', 'process', 'protocol'), ('posix', 'boost.asio', 'boost.beast', 'boost.json')),
    'registry': (('common', 'os', 'protocol'), ('posix', 'boost.json')),
    'jwt': (('auth', 'base', 'os', 'protocol'), ('boost.json', 'crypto', 'cctz')),
    'config': (('accounts', 'auth', 'base', 'common', 'jwt', 'os', 'protocol', 'tls'), ()),
    'keeper': (('base', 'client', 'config', 'os', 'protocol', 's2', 'sockets', 'worker'),
               ('posix', 'boost.json', 'rights')),
    'server': (DATAPLANE + ('config', 'jwt', 'keeper', 'os', 'protocol'),
               ('posix', 'tbb', 'hwloc', 'jemalloc', 'crypto', 'boost.json', 'rights')),
    'daemon': (('common', 'os', 'process', 'protocol', 'registry'),
               ('posix', 'boost.asio', 'boost.beast', 'boost.json', 'tbb')),
    'client': (('protocol',), ('posix', 'libwirebird')),
    'commands': (('client', 'common', 'config', 'jwt', 'os', 'protocol', 'registry'),
                 ('posix', 'boost.asio', 'boost.json', 'boost.program_options')),
    'perf': (DATAPLANE + ('client', 'protocol'),
             ('ipc', 'posix', 'simd', 'benchmark', 'nats', 'boost.program_options')),
}
# Single files that may include more than their room.
FILES = (
    # passwords and signatures
    (r'dataplane/auth/(password|proven_passwords)\.cc', ('crypto',)),
    (r'protocol/credentials/.*', ('boost.json', 'crypto', 'posix')),
    (r'protocol/base64\.cc', ('crypto',)),
    (r'protocol/text_file\.(cc|hh)', ('posix',)),
    (r'control/os/curl_library\.hh', ('curl',)),
    # lists that a value table walks from both ends
    (r'dataplane/broker/connection/slow_consumers/value_reader\.hh', ('boost.intrusive',)),
    # these headers are slow to compile, so the server includes each in one file
    (r'control/os/event_loop\.cc', ('boost.asio',)),
    (r'control/server/engine/token_server\.cc', ('boost.beast',)),
    # the client library verifies certificates as the programs do, and may use their stack
    (r'client/channel/tls_channel\.cc', ('crypto', 'tls')),
    (r'client/(calls|jetstream)/.*\.cc', ('base',)),
    (r'client/nic/.*', ('net', 'port', 'tcp')),
    (r'control/commands/bundle/archive\.cc', ('zlib',)),
    (r'control/server/service_manager\.cc', ('systemd',)),
    (r'dataplane/sockets/send_ring\.cc', ('uring',)),
    # TLS
    (r'dataplane/tls/crypto/certificates\.cc', ('protocol',)),
    (r'dataplane/tls/crypto/[\w/]+\.cc', ('crypto', 'posix')),
    (r'perf/load/access\.cc', ('crypto',)),
    # the load tool connects as the other commands do
    (r'perf/load/access\.cc', ('commands', 'common')),
    # It hides its secrets from the process list as the other programs do.
    (r'perf/load/main\.cc', ('os',)),
    # It reads durations as the server does.
    (r'perf/load/quantity\.cc', ('config',)),
    # A comparison reads its CPU quota as the server does.
    (r'perf/load/comparison/circumstances\.cc', ('server',)),
    # The responses of the JetStream API nest deeper than the reader in protocol/ looks.
    (r'perf/load/jetstream/api_response\.cc', ('boost.json',)),
    # the NIC in memory plays a driver
    (r'perf/nic/memory_nic\.cc', ('dpdk',)),
    # the model around the ice driver is a build of the fake NIC, with clients that speak TLS
    (r'perf/ice/.*', ('crypto', 'tests/nics')),
    # text of addresses; memory from the system; whether stderr has room
    (r'dataplane/base/((address|arena|check|heap)\.cc|owned_descriptor\.hh)', ('posix',)),
    (r'protocol/netlink\.(cc|hh)', ('mnl', 'posix')),
    (r'protocol/byte_vector\.hh', ('simd',)),
    (r'protocol/(proxy_header\.cc|shm/mapping\.hh)', ('posix',)),
    (r'dataplane/base/poison\.hh', ('sanitizer',)),
    (r'protocol/(json|connect_options|server_info)[a-z_]*\.(hh|cc)', ('boost.json',)),
    (r'client/api/boost_json\.cc', ('boost.json',)),
)
# The plain types that the broker's commands, events and statistics consist of.
BROKER_VOCABULARY = tuple(f'dataplane/broker/{name}.hh' for name in (
    'counters', 'limits', 'options', 'types/auth_client', 'types/client_roster',
    'types/close_reason', 'types/events', 'types/leaf_login_times', 'types/leaf_rules',
    'types/link_census', 'types/link_class', 'types/route_events', 'types/summaries',
    'types/subscription_totals', 'types/hash_walk',
    'api/message_taps', 'connection/output/flushed_ages', 'insight/client_ranking',
    'insight/loss_watch', 'insight/message_trace', 'insight/subject_sketch', 'login/quoted',
    'memory/memory_shares', 'subjects/account'))
# Modules of which other modules may include only these headers. Tests and benchmarks are exempt.
INTERFACES = {
    'keeper': ('control/keeper/keeper.hh', 'control/keeper/keeper_messages.hh',
               'control/keeper/engine_program.hh', 'control/keeper/engine_setup.hh',
               'control/keeper/account_requests.hh', 'control/keeper/store_choice.hh',
               'control/keeper/will_secret.hh'),
    'broker': ('dataplane/broker/broker.hh',) + BROKER_VOCABULARY,
    'mqtt': ('dataplane/mqtt/mqtt.hh',),
}
# The modules above the broker, each with the headers that it may include besides the vocabulary.
BROKER_PORTS = {
    'mqtt': tuple(f'dataplane/broker/api/{name}.hh' for name in (
        'session_port', 'local_client', 'worker_services', 'heap_charge', 'reply_store')),
    'engine': ('dataplane/broker/api/engine_port.hh', 'dataplane/broker/api/message_hold.hh',
               'dataplane/broker/api/reply_store.hh'),
    'lame_duck': ('dataplane/broker/api/lame_duck_port.hh', 'dataplane/broker/api/reply_index.hh'),
}
# Self-contained headers that every module except protocol may include.
VOCABULARY = ('dataplane/base/result.hh', 'dataplane/base/owned_descriptor.hh',
              'dataplane/port/frame_budget.hh', 'protocol/netlink.hh')
# A test may include the room under test, what that room may include, and the simulation. The fault
# runner judges with the load tool's figures and starts brokers as the system tests do. Behind the
# proxy's acceptor stands a broker, as in the broker's own tests.
TEST_ROOMS: dict[str, tuple[Names, Names]] = {
    'auth': (('auth', 'base', 'protocol'), ('crypto',)),
    'tls': (('auth', 'base', 'stream', 'tls', 'tests/sim'), ('crypto',)),
    's2': (('base', 'protocol', 'stream', 's2', 'tests/sim'), ()),
    'system': (('tests/sim',), ('posix', 'nats')),
    'control': (('commands', 'daemon') + ROOMS['daemon'][0], ROOMS['daemon'][1] + ('rights',)),
    'cluster': ((), ('posix', 'nats')),
    'server': (('server', 'tests/sim') + ROOMS['server'][0], ROOMS['server'][1]),
    'simulator': (DATAPLANE + ('perf', 'protocol', 'server'), ('posix', 'benchmark')),
    'worker': (('worker', 'tests/broker', 'tests/sim') + ROOMS['worker'][0],
               ('posix',) + ROOMS['worker'][1]),
    'engine': (('engine',), ('nats',)),
    'packaging': ((), ('libwirebird',)),
    'support': (('protocol',), ('posix', 'nats')),
    'faults': (('perf', 'base', 'tcp', 'tests/sim'), ('posix', 'boost.crc')),
    'bypass': (('base', 'port', 'net', 'stream', 'tcp', 'perf', 'tests/sim'), ('posix',)),
    'differential': (('base', 'protocol'), ('posix',)),
    'broker': (('broker', 'engine', 'lame_duck', 'tests/sim') + ROOMS['broker'][0],
               ROOMS['broker'][1]),
    'proxy': (('base', 'protocol', 'stream', 'proxy', 'broker', 'tests/broker'), ()),
    'sim': (DATAPLANE + ('protocol',), ('posix',)),
    'fuzz': (DATAPLANE + CONTROL + ('protocol', 'tests/protocol', 'tests/sim', 'tests/simulator',
                                    'tests/tls', 'tests/client'),
             ('posix', 'boost.asio')),
}
DPDK_ROOM = 'port'
FAKE_NIC = 'tests/nics/'  # stands in for DPDK's drivers and their peers
# Layers within a room, lowest first: a file may include its own layer and those in front of it.
LAYERS = {
    'dataplane/broker/': (
        r'(options|limits|counters)\.\w+|types/.*',
        r'copies/(queue_kind|marks)\.hh',
        r'api/.*', r'subjects/.*', r'tenants/.*', r'insight/.*', r'memory/.*', r'replies/.*',
        # One layer with its subfolders, because a subscriber and its policies call each other.
        r'connection/.*',
        r'lanes/.*', r'message/.*', r'copies/.*', r'delivery/.*', r'choice/.*', r'fanout/.*',
        r'bridge/.*', r'tracing/.*', r'responses/.*', r'arrivals/.*', r'message_stages\.\w+',
        r'login/.*', r'client/.*', r'link_pacing/.*', r'link/.*', r'route/.*', r'leaf/.*',
        r'hosts/.*', r'broker(_\w+)?\.\w+'),
    # One layer for each folder, so the folders of control cannot form a cycle.
    'control/server/': (
        r'process/.*', r'placement/.*', r'log/.*', r'network/.*', r'workers/.*', r'capture/.*',
        r'ocsp/.*', r'login/.*', r'resolver/.*', r'cluster/.*', r'engine/.*', r'control_link/.*',
        r'[^/]+'),
    'control/daemon/': (
        r'plane/.*', r'cluster/.*', r'discovery/.*', r'services/.*', r'gateway/.*',
        r'services_process/.*', r'page/.*', r'monitor/.*', r'orders/.*', r'system/.*', r'tier/.*',
        r'findings/.*', r'[^/]+'),
}
