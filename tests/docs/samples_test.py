"""The sample output in the manual is what the programs print."""

import re
import shlex

from tests.control.commands import host_test, invoking
from tests.docs import manual
from tests.harness import WIREBIRD, Server, expect, folder, main, retry, wait_for


def page(name):
    return (manual.ROOT / 'docs' / name).read_text()


def session(name, start):
    """Returns the arguments and the output of the sample whose command begins with these words."""
    block, = (each for each in manual.blocks(page(name), 'console')
              if each.startswith(f'$ {start}'))
    command, output = block.split('\n', 1)
    return shlex.split(command)[2:], output


def shown_line(name, start):
    """Returns the log line that the page shows, which may be wrapped."""
    block, = (each for each in manual.blocks(page(name), 'text') if each.startswith(start))
    return ' '.join(block.split())


def logged_line(server, start):
    server.wait_for_line(start)
    return re.search(f'{start}.*', server.log)[0]


def without_numbers(text):
    """Also drops the subject of a publisher, which is a random sample."""
    return [re.sub(r'\b\d+(,\d+)*|(?<=" on ).*', '0', line).split() for line in text.splitlines()]


def test_the_memory_line():
    flags = re.search(r'the line of\s+`wirebird (.*?)`', page('memory.md'))[1].split()
    server = Server(WIREBIRD, *flags)
    expect(logged_line(server, 'Memory:'), shown_line('memory.md', 'Memory:'))


def test_the_access_line():
    server = Server(config=manual.blocks(page('security.md'), 'conf')[0])
    expect(logged_line(server, 'Access:').replace(f':{server.port}:', ':4222:'),
           shown_line('security.md', 'Access:'))


def test_host_check_on_a_recorded_machine():
    words, shown = session('tuning.md', 'wirebird host check')
    with host_test.machine() as tree:
        printed = host_test.host(tree, *words[1:], code=1)
    assert re.fullmatch(re.escape(shown).replace(re.escape('...'), '.*'), printed), printed


def test_the_balancer_template():
    words, shown = session('formats.md', 'wirebird lb render')
    home = folder()
    (home / 'nodes.template').write_text(manual.blocks(page('formats.md'), 'mustache')[0])
    expect(invoking.run(*words, cwd=home), shown)


def test_check_apart_from_its_numbers():
    words, shown = session('findings.md', 'wirebird check')
    server = Server(WIREBIRD, '--name', 'n1', config="""gateway { name: east, port: -1,
        host: "127.0.0.1", gateways: [{name: west, url: "nats://127.0.0.1:1"}] }""")
    job = server.client(name='import-job')
    job.publish('ordres.new')
    wait_for('both findings', lambda: len(server.json_of('/findingz')['findings']) == 2)
    printed, _ = invoking.finish(invoking.start(*words, '-s', f'127.0.0.1:{server.http_port}'), 6)
    expect(without_numbers(printed), without_numbers(shown))


def test_top_apart_from_its_numbers():
    words, shown = session('cli.md', 'wirebird top')
    server = Server(WIREBIRD, '--name', 'n1')
    shop, billing = server.client(name='shop'), server.client(name='billing')
    billing.subscribe('orders.new')

    def prints_the_sample():
        top = invoking.start(*words, '-s', f'127.0.0.1:{server.http_port}')

        def publish():
            for subject in 4 * ['orders.new'] + ['order.new']:
                shop.publish(subject, 'one lamp')
            return top.poll() is not None
        wait_for('the end of top', publish)
        printed, _ = invoking.finish(top)
        is_alike = without_numbers(printed) == without_numbers(shown)
        if not is_alike:
            print(printed)
        return is_alike
    # The lists cover only the last second, so a pause of the machine empties or reorders them.
    retry('top', prints_the_sample, most=10)


if __name__ == '__main__':
    main(globals())
