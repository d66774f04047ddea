# Values for the official chart, nats/nats 2.14:
#
#   helm install nats nats/nats -f tools/container/helm-values.yaml \
#     --set container.image.registry=YOUR_REGISTRY
#
# JetStream and MQTT need the image's variant VERSION-jetstream.
config:
  cluster:
    enabled: true
    replicas: 3
    # Once clients have to log in, routes must do so too:
    # routeURLs: {user: route, password: YOUR_PASSWORD}

container:
  image:
    repository: wirebird
    tag: 0.8.0
  resources:
    requests:
      cpu: "1"
      memory: 1Gi
    limits:
      memory: 1Gi
  # These are flags because nats-server pods read the same ConfigMap during a migration.
  patch:
    # One worker for each CPU of the request.
    - {op: add, path: /args/-, value: "--workers=1"}
    # A request reserves no particular core, and all pods of a machine would choose the same one.
    - {op: add, path: /args/-, value: "--cores=any"}
  merge:
    securityContext:
      runAsNonRoot: true
      allowPrivilegeEscalation: false
      # True, unless JetStream has no volume and so stores in the container.
      readOnlyRootFilesystem:
        $tplYaml: >-
          {{ $js := .Values.config.jetstream }}
          {{- or (not $js.enabled) (and $js.fileStore.enabled $js.fileStore.pvc.enabled) }}
      capabilities:
        drop: [ALL]
      seccompProfile:
        type: RuntimeDefault

# A new volume and nats-server's files belong to root. This lets the server write to them.
# `fsGroupChangePolicy: OnRootMismatch` would skip the files that a rollback has added.
podTemplate:
  merge:
    spec:
      securityContext:
        fsGroup: 10001

# The reloader sends SIGHUP to the server, which the server's own user may do.
reloader:
  merge:
    securityContext:
      runAsUser: 10001
      runAsGroup: 10001
