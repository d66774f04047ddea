# Three servers that find each other by DNS, behind HAProxy. Clients connect to port 4222.
#
#   docker compose -f tools/container/compose.yaml up
#   docker stack deploy -c tools/container/compose.yaml wirebird
#
# Every node of a swarm needs the image; set WIREBIRD_IMAGE to its name in your registry.
version: "3.8"

services:
  nats:
    image: ${WIREBIRD_IMAGE:-wirebird:0.8.0}
    command: ["--config", "/etc/nats/node.conf"]
    configs:
      - source: node
        target: /etc/nats/node.conf
    cap_drop: [ALL]
    # Lame duck mode. The period exceeds the lame_duck_duration of node.conf.
    stop_signal: SIGUSR2
    stop_grace_period: 45s
    deploy:
      replicas: 3
      # In a swarm, too, the name `nats` then has the address of every server.
      endpoint_mode: dnsrr
      update_config:
        parallelism: 1
        order: start-first

  balancer:
    image: haproxy:2.6
    configs:
      - source: balancer
        target: /usr/local/etc/haproxy/haproxy.cfg
    # Otherwise a publisher can stay with a server whose machine is gone for 15 minutes.
    sysctls:
      net.ipv4.tcp_retries2: 5
    ports:
      - "4222:4222"

configs:
  node:
    file: ./node.conf
  balancer:
    file: ./haproxy.cfg
