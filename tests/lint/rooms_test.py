"""Shows that tools/rooms catches each kind of wrong include and lets the right ones pass."""

import importlib.machinery
import importlib.util
import itertools
import pathlib
import tempfile
import unittest
import unittest.mock

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent


def load_tool(name):
    loader = importlib.machinery.SourceFileLoader(name, str(ROOT / 'tools' / name))
    module = importlib.util.module_from_spec(importlib.util.spec_from_loader(name, loader))
    loader.exec_module(module)
    return module


rooms = load_tool('rooms')


class RoomsTest(unittest.TestCase):
    def judge(self, files):
        """Complaints about a tree with the files given as {path: text}."""
        with tempfile.TemporaryDirectory() as folder:
            root = pathlib.Path(folder)
            for path, text in files.items():
                (root / path).parent.mkdir(parents=True, exist_ok=True)
                (root / path).write_text(text)
            return rooms.judge_tree(root)[0]

    def assert_one(self, files, expected):
        complaints = self.judge(files)
        self.assertEqual(len(complaints), 1, complaints)
        self.assertIn(expected, complaints[0])

    def test_a_clean_tree_passes(self):
        self.assertEqual(self.judge({
            'dataplane/base/frame.hh': '#include <cstdint>\n#include <immintrin.h>\n',
            'dataplane/stream/stream.hh': '#include "dataplane/base/frame.hh"\n',
            'dataplane/tcp/stack.cc': '#include "dataplane/stream/stream.hh"\n',
            'dataplane/port/eal.cc': '#include <rte_eal.h>\n',
            'control/config/flags.cc': '#include "dataplane/base/frame.hh"\n',
            'protocol/json.cc': '#include <boost/json/basic_parser_impl.hpp>\n',
            'tests/sim/wire.hh': '#include "dataplane/base/frame.hh"\n',
            'tests/tcp/stack_test.cc':
                '#include <gtest/gtest.h>\n#include "tests/sim/wire.hh"\n'
                '#include "dataplane/base/frame.hh"\n',
        }), [])

    def test_tcp_must_not_know_ethernet(self):
        self.assert_one({'dataplane/net/formats/arp.hh': '',
                         'dataplane/tcp/stack.cc': '\n#include "dataplane/net/formats/arp.hh"\n'},
                        'dataplane/tcp/stack.cc:2: room tcp must not include room net')

    def test_folders_of_control_form_no_cycle(self):
        for low, high in (('daemon/services/catalogue.hh', 'daemon/gateway/server.hh'),
                          ('server/log/log.hh', 'server/workers/worker_pool.hh'),
                          ('server/control_link/control_link.hh', 'server/server.hh')):
            self.assert_one({f'control/{low}': f'#include "control/{high}"\n',
                             f'control/{high}': f'#include "control/{low}"\n'},
                            f'control/{low}:1: "control/{high}" lies in a higher layer')

    def test_the_dataplane_must_not_know_control(self):
        for module in rooms.DATAPLANE:
            for other in rooms.CONTROL:
                self.assert_one({f'dataplane/{module}/a.cc': f'#include "control/{other}/b.hh"\n',
                                 f'control/{other}/b.hh': ''}, f'must not include room {other}')

    def test_programs_must_not_know_each_other(self):
        for program, other in itertools.permutations(('server', 'daemon', 'commands'), 2):
            self.assert_one({f'control/{program}/a.cc': f'#include "control/{other}/b.hh"\n',
                             f'control/{other}/b.hh': ''}, f'must not include room {other}')

    def test_the_server_knows_only_the_interface_of_the_keeper(self):
        self.assert_one({'control/server/main.cc': '#include "control/keeper/keeper.hh"\n'
                                                   '#include "control/keeper/store_access.hh"\n',
                         'control/keeper/keeper.hh': '', 'control/keeper/store_access.hh': ''},
                        'main.cc:2: "control/keeper/store_access.hh" is not part of the interface')

    def test_the_core_of_the_broker_is_hidden_from_the_worker_and_control(self):
        core = 'dataplane/broker/fanout/fanout.hh'
        for user in ('control/server/main.cc', 'dataplane/worker/worker.hh'):
            self.assert_one({user: f'#include "{core}"\n', core: ''},
                            f'{user}:1: "{core}" is not part of the interface of broker')
        self.assertEqual(self.judge({'tests/broker/a_test.cc': f'#include "{core}"\n', core: ''}),
                         [])

    def test_no_public_header_of_the_broker_leads_to_its_core(self):
        core = 'dataplane/broker/subjects/subject_table.hh'
        for public in rooms.INTERFACES['broker'] + sum(rooms.BROKER_PORTS.values(), ()):
            self.assert_one({public: f'#include "{core}"\n', core: ''},
                            f'{public}:1: "{core}" is not part of the interface of broker')

    def test_mqtt_sees_the_broker_only_through_its_ports(self):
        source, port = 'dataplane/mqtt/mqtt_client.cc', 'dataplane/broker/api/session_port.hh'
        self.assertEqual(self.judge({source: f'#include "{port}"\n', port: ''}), [])
        for name in 'broker.hh', 'client/client_session.hh', 'fanout/fanout.hh':
            header = 'dataplane/broker/' + name
            self.assert_one({source: f'#include "{header}"\n', header: ''},
                            f'"{header}" is not part of the interface of broker')

    def test_only_the_settings_of_mqtt_are_visible_and_not_to_the_broker(self):
        settings, inner = 'dataplane/mqtt/mqtt.hh', 'dataplane/mqtt/mqtt_store.hh'
        self.assert_one({'dataplane/broker/broker.cc': f'#include "{settings}"\n', settings: ''},
                        'room broker must not include room mqtt')
        self.assert_one({'dataplane/worker/worker.cc':
                         f'#include "{settings}"\n#include "{inner}"\n', settings: '', inner: ''},
                        f'worker.cc:2: "{inner}" is not part of the interface of mqtt')

    def test_a_module_above_the_broker_sees_only_its_own_port(self):
        ports = rooms.BROKER_PORTS
        for module, own in ports.items():
            user = f'dataplane/{module}/a.cc'
            for allowed in own + ('dataplane/broker/types/summaries.hh',):
                self.assertEqual(self.judge({user: f'#include "{allowed}"\n', allowed: ''}), [])
            for refused in set(sum(ports.values(), ())) - set(own) | {
                    'dataplane/broker/broker.hh', 'dataplane/broker/fanout/fanout.hh'}:
                self.assert_one({user: f'#include "{refused}"\n', refused: ''},
                                'is not part of the interface of broker')

    def test_the_broker_must_not_know_the_modules_above_it(self):
        for module in rooms.BROKER_PORTS:
            header = f'dataplane/{module}/a.hh'
            self.assert_one({'dataplane/broker/broker.cc': f'#include "{header}"\n', header: ''},
                            f'room broker must not include room {module}')

    def test_broker_must_not_know_tcp(self):
        self.assert_one({'dataplane/tcp/segments/seq.hh': '',
                         'dataplane/broker/client/session.cc':
                             '#include "dataplane/tcp/segments/seq.hh"\n'},
                        'room broker must not include room tcp')

    def test_a_layer_must_not_know_a_higher_one(self):
        files = {'dataplane/broker/client/client_session.hh': '',
                 'dataplane/broker/message_stages.hh': '',
                 'dataplane/broker/connection/publisher.hh': ''}
        self.assertEqual(self.judge(files | {
            'dataplane/broker/fanout/fanout.cc':
                '#include "dataplane/broker/connection/publisher.hh"\n'}), [])
        for path, target in (('delivery/client_delivery.cc', 'client/client_session.hh'),
                             ('connection/subscriber.cc', 'message_stages.hh'),
                             ('fanout/fanout.cc', 'message_stages.hh')):
            self.assert_one(
                files | {f'dataplane/broker/{path}': f'#include "dataplane/broker/{target}"\n'},
                'in a higher layer')

    def test_control_must_not_know_the_dataplane(self):
        self.assert_one({'dataplane/base/types.hh': '',
                         'control/daemon/main.cc': '#include "dataplane/base/types.hh"\n'},
                        'room daemon must not include room base')

    def test_dpdk_stays_in_port_even_in_tests_and_main(self):
        for path in ('dataplane/worker/poll_loop.cc', 'control/server/main.cc',
                     'tests/port/nic_test.cc', 'perf/bench_port_burst.cc'):
            self.assert_one({path: '  #  include <rte_mbuf.h>\n'}, 'only dataplane/port')

    def test_boost_json_only_in_the_json_files_of_protocol(self):
        self.assert_one({'protocol/parser.cc': '#include <boost/json.hpp>\n'},
                        'room protocol must not include boost.json')

    def test_other_boost_is_refused_everywhere(self):
        self.assert_one({'control/server/log/log.cc': '#include <boost/lexical_cast.hpp>\n'},
                        'room server must not include boost')

    def test_posix_is_refused_in_the_packet_path(self):
        self.assert_one({'dataplane/net/link.cc': '#include <unistd.h>\n'},
                        'room net must not include posix')

    def test_a_test_of_one_room_must_not_reach_into_another(self):
        self.assert_one({'dataplane/broker/client/session.hh': '',
                         'tests/tcp/x_test.cc': '#include "dataplane/broker/client/session.hh"\n'},
                        'room tests/tcp must not include room broker')

    def test_system_tests_know_no_room(self):
        self.assert_one({'protocol/ops.hh': '',
                         'tests/system/x_test.cc': '#include "protocol/ops.hh"\n'},
                        'room tests/system must not include room protocol')

    def test_relative_and_computed_includes_are_refused(self):
        self.assert_one({'protocol/ops.hh': '', 'protocol/parser.cc': '#include "ops.hh"\n'},
                        'include from the repository root')
        self.assert_one({'protocol/parser.cc': '#include WHATEVER\n'}, 'must name its file')

    def test_unknown_folder_is_refused(self):
        self.assert_one({'dataplane/misc/x.cc': ''}, 'no room')

    @unittest.mock.patch.dict(rooms.ROOMS, worker=(('server',), ()))
    def test_circles_are_refused(self):
        self.assert_one({
            'dataplane/worker/worker.hh': '#include "control/server/agent.hh"\n',
            'control/server/agent.hh': '#include "dataplane/worker/worker.hh"\n',
        }, 'in a circle')


if __name__ == '__main__':
    unittest.main()
