# Values for the official chart, nats/nats 2.14:
#
#   helm install nats nats/nats -f tools/container/helm-values.yaml \
#     --set container.image.registry=YOUR_REGISTRY
#
# JetStream and MQTT need the image's variant VERSION-jetstream. Prometheus can scrape /metrics on
# the monitoring port, without the chart's exporter.
config:
  cluster:
    enabled: true
    replicas: 3
  merge:
    # One worker for each CPU of the container's request.
    dataplane:
      workers: 1

container:
  image:
    repository: wirebird
    tag: 0.4.0
  resources:
    requests:
      cpu: "1"
      memory: 1Gi
    limits:
      memory: 1Gi
  merge:
    securityContext:
      runAsNonRoot: true
      allowPrivilegeEscalation: false
      readOnlyRootFilesystem: true
      capabilities:
        drop: [ALL]
      seccompProfile:
        type: RuntimeDefault

# A new volume belongs to root. This lets the server write its streams and account tokens there.
podTemplate:
  merge:
    spec:
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch

# The reloader sends SIGHUP to the server, which the server's own user may do.
reloader:
  merge:
    securityContext:
      runAsUser: 10001
      runAsGroup: 10001
