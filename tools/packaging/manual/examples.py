"""The examples of the man pages. Each has a sentence, and then its lines of code."""

Example = tuple[str, ...]

SERVER: list[Example] = [
    ('Serve this machine only, with the dashboard at http://127.0.0.1:8222/:',
     'wirebird -a 127.0.0.1 -m 8222'),
    ('Check that Wirebird accepts the file of a nats-server, and then start with that file:',
     'wirebird -t -c nats-server.conf', 'wirebird -c nats-server.conf'),
    ('Enable JetStream, which needs a nats-server as the storage engine:',
     'wirebird -js -sd store'),
    ('Join the cluster of the server n1.example:',
     'wirebird --cluster_name production --cluster nats://0.0.0.0:6222 \\',
     '    --routes nats://n1.example:6222'),
    ('Bypass the kernel on a NIC that "wirebird host setup" has prepared:',
     'sudo wirebird --nic pci:0000:01:00.0 --ip 192.0.2.10/24')]

COMMANDS: dict[str, list[Example]] = {
    'pub': [
        ('Publish a message to the server on this machine:', "wirebird pub orders.new 'one lamp'"),
        ('Publish the contents of a file, with a header, to another server:',
         "wirebird pub -s nats.example -H 'Priority: high' orders.new < order.json")],
    'sub': [
        ('Print all messages below a subject. The quotes hide the wildcard from the shell:',
         "wirebird sub 'orders.>'"),
        ('Wait up to ten seconds for one message, and print it as JSON:',
         'wirebird sub --count 1 --timeout 10s --json orders.new')],
    'req': [
        ('Send a request, and print the answer:', 'wirebird req hello World'),
        ('Create a stream through the JetStream API:',
         "wirebird req '$JS.API.STREAM.CREATE.ORDERS' \\",
         '''    '{"name": "ORDERS", "subjects": ["orders.>"]}\'''')],
    'reply': [
        ('Answer each request with its own text:', 'wirebird reply echo'),
        ('Answer with the output of a command, which reads the request from standard input:',
         '''wirebird reply hello --exec 'echo "Hello $(cat)"\'''')],
    'services': [
        ('List all services:', 'wirebird services'),
        ('Show the response times of the instances on all nodes:',
         'wirebird services --monitor 127.0.0.1:8222')],
    'register': [
        ('Start an HTTP server, and announce it as "shop" while it passes its health check:',
         'wirebird register shop --port 8000 --check /health -- ./shop')],
    'reload': [
        ('Reload the only server on this machine:', 'sudo wirebird reload'),
        ('Reload another server as a user of the system account, with the password in '
         'NATS_PASSWORD:', 'wirebird reload -s nats.example --user admin')],
    'status': [
        ('Check the only server on this machine:', 'sudo wirebird status'),
        ('Ask the monitoring port of a running server, and allow a minute until it is ready:',
         'wirebird status -s http://nats.example:8222 --timeout 1m')],
    'check': [
        ('Ask the monitoring port of one server what is wrong in its tier:',
         'wirebird check -s nats.example:8222'),
        ('Print JSON, and accept that one client sends most messages:',
         'wirebird check --json --ignore flood')],
    'top': [
        ('Watch a cluster through the monitoring port of one server:',
         'wirebird top -s nats.example:8222'),
        ('Print once the three clients and subjects that carry the most bytes:',
         'wirebird top --count 1 --limit 3 --by bytes --no-internal')],
    'trace': [
        ('Show where a message would go, without delivering it:', 'wirebird trace orders.new')],
    'bundle': [
        ('Collect the diagnostics of the packaged service:', 'sudo wirebird bundle'),
        ('Do the same for a server with a configuration file of its own:',
         'wirebird bundle -c node.conf -o node.tar.gz')],
    'lb': [
        ('Write a file for HAProxy with all nodes of a running cluster:',
         'wirebird lb render haproxy --server nats.example:8222 -o haproxy.cfg'),
        ('Print a file for nginx with two given nodes:',
         'wirebird lb render nginx --node 192.0.2.1:4222 --node 192.0.2.2:4222')],
    'bench': [
        ('Compare two servers under one load. The load saturates them, so keep it from production:',
         'wirebird bench compare 192.0.2.10:4222 192.0.2.11:4222 --loads request'),
        ('Measure acknowledged publishes of 100 clients to a JetStream stream with three replicas:',
         'wirebird bench stream --server 192.0.2.10:4222 --clients 100 --replicas 3')],
    'host': [
        ('Check whether this machine can run four workers on a NIC:',
         'wirebird host check --workers 4 0000:01:00.0'),
        ('Print the changes that prepare the machine, and then make them:',
         'sudo wirebird host setup --dry-run 0000:01:00.0',
         'sudo wirebird host setup 0000:01:00.0'),
        ('Give the NIC back to the kernel:', 'sudo wirebird host undo')]}

CONFIGURATION: list[Example] = [
    ('A node of a cluster, with a login for clients and monitoring for this machine only. The '
     'passwords come from the environment:',
     'server_name: n1',
     'listen: "0.0.0.0:4222"',
     'http: "127.0.0.1:8222"',
     'authorization { users: [{user: app, password: $APP_PASSWORD}] }',
     'cluster {',
     '  name: production',
     '  listen: "0.0.0.0:6222"',
     '  authorization { user: route, password: $ROUTE_PASSWORD }',
     '  routes: [$ROUTE_URL]  # nats://route:PASSWORD@n2.example:6222',
     '}')]
