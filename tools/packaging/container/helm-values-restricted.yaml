# Further values for a namespace with the Pod Security level "restricted". Pass them with -f after
# helm-values.yaml.
podTemplate:
  merge:
    spec:
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        seccompProfile:
          type: RuntimeDefault

reloader:
  merge:
    securityContext:
      allowPrivilegeEscalation: false
      capabilities:
        drop: [ALL]

promExporter:
  merge:
    securityContext:
      allowPrivilegeEscalation: false
      capabilities:
        drop: [ALL]

# The namespace would refuse the pod of nats-box, and that of `helm test`, which takes no settings.
natsBox:
  enabled: false
