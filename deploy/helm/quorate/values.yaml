# See docs/operations/kubernetes.md. The names of the members' objects are fixed, because they appear in addresses and
# certificates, so install at most one release with members per namespace.

image:
  # The registry location of the image built from deploy/Containerfile.
  repository: localhost/quorate
  tag: latest
  pullPolicy: IfNotPresent
# For example: [{ name: registry-login }]
imagePullSecrets: []

members:
  # Set this to false to install only the syncs or the agent, for the members at connection.endpoints.
  enabled: true

# The number of members, 3 to 7. Those after the third need secrets.join. Run "quorate cluster remove" before you lower it.
replicas: 3

# Require a separate node for each member. Set this to false only on a development cluster, such as kind or minikube.
onePerNode: true

# The values from here to "env" apply to the members' pods. The syncs and the agent each have their own.
nodeSelector: {}
tolerations: []
priorityClassName: ""
podLabels: {}
podAnnotations: {}
# Your fields are merged with these, and null removes one. On OpenShift, remove runAsUser, runAsGroup and fsGroup.
podSecurityContext: &podSecurityContext
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
# The container's security context.
securityContext: &securityContext
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
# As "volumes" in a pod's spec, and "volumeMounts" in a container's.
extraVolumes: []
extraVolumeMounts: []
# Additional environment variables for the members, such as [{ name: TZ, value: Europe/Berlin }]. valueFrom also works.
env: []

# CA certificates (PEM) that all pods trust in addition to Node's, for health checks, webhooks and issuers.
extraCAs:
  # The name of a ConfigMap in the release's namespace. A process reads it when it starts.
  configMap: ""
  key: ca.crt

# Each member's CPU request.
cpu: 250m
# Each member's memory request and limit. The V8 heap gets 60% of it.
memoryMiB: 2048

# Each member's volume. Kubernetes does not allow changing these after installation.
storage:
  size: 10Gi
  # Empty selects the default storage class.
  className: ""

# A volume for scheduled backups (docs/operations/kubernetes-backups.md). settings.snapshots has their schedule.
backups:
  # The name of a ReadWriteMany claim that all members share.
  existingClaim: ""
  # Or a second volume for each member, such as 50Gi. Kubernetes does not allow changing these after installation.
  size: ""
  className: ""

# Start new pods without a member, to restore a backup or repair a data directory.
diagnosticMode: false

# The name given to "quorate certs ca --cluster". It cannot change after installation.
cluster: quorate
# The DNS domain of the Kubernetes cluster. It cannot change after installation.
clusterDomain: cluster.local
# The address that members bind to. Use "::" for IPv6.
listen: 0.0.0.0

# The Service "quorate", which clients connect to.
service:
  # ClusterIP, NodePort or LoadBalancer.
  type: ClusterIP
  annotations: {}
  # The networks that may connect to a load balancer, such as [10.20.0.0/16]. Empty allows all.
  loadBalancerSourceRanges: []

# Serve xDS on port 7501, for gRPC clients and Envoy (docs/guides/xds.md).
xds: false
# Serve DNS on port 7301 of the Service quorate-dns, over UDP and TCP. Grant the role dns its services (docs/guides/dns.md).
dns: false
# Serve Nacos clients on ports 8848 and 9848 (docs/compatibility/nacos.md).
nacos: false

serviceAccount:
  # Mount the token of the namespace's default service account, with which members read the API server's public keys
  # (docs/guides/workload-identity.md). It needs no role.
  mountToken: false

# Names of Secrets that you create in the release's namespace.
secrets:
  # ca.crt, and quorate-N.crt and quorate-N.key for each pod. Required. A new cluster also needs root.hash.
  certs: quorate-certs
  # The key "token": a join token, which new pods need when authentication is enabled.
  join: quorate-join
  # The key "secrets.keys": the master keys for encrypted documents.
  masterKeys: quorate-keys

# Additional settings for cluster.yml (docs/reference/settings.md), such as { raft: { election: 3s } }.
settings: {}

# How the syncs and the agent connect to the members.
connection:
  # Required without members, such as ["https://10.0.0.1:7101"]. Empty selects this release's members.
  endpoints: []
  # A ConfigMap with the members' CA in the key "ca.crt". Empty selects the CA in secrets.certs, or without members,
  # Node's CAs.
  caConfigMap: ""
  # The audience of their service account tokens (docs/guides/workload-identity.md). Empty selects the value "cluster".
  audience: ""

# Syncs Services, ConfigMaps and Secrets with Quorate (docs/guides/kubernetes.md).
sync:
  enabled: false
  # Required. A unique name for this Kubernetes cluster in Quorate, in lowercase letters, digits and hyphens.
  name: ""
  # Required. Maps each Kubernetes namespace to its own Quorate namespace, such as { shop: prod }.
  namespaces: {}
  # Also fill labeled Secrets. The sync can then read and change every Secret in these namespaces.
  secrets: false
  # Import only instances in these networks, such as [10.20.0.0/16]. Empty allows all.
  importNetworks: []
  # A Secret with a Quorate token in the key "token", to use instead of the service account's token.
  tokenSecret: ""
  resources:
    requests: { cpu: 50m, memory: 200Mi }
    limits: { memory: 512Mi }
  env: []
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  podLabels: {}
  podAnnotations: {}
  podSecurityContext: *podSecurityContext
  securityContext: *securityContext
  extraVolumes: []
  extraVolumeMounts: []

# Fails services over to another region (docs/guides/regions.md).
regionSync:
  enabled: false
  # Required. The other region's name, in lowercase letters, digits and hyphens. It must differ from every other sync's.
  name: ""
  # Required. Services, prefixes or namespaces, such as [prod/cart, prod/pay*, shop/*].
  services: []
  # Services or prefixes to leave out, such as one that scales to zero.
  exclude: []
  # List the remote instances even while local ones are healthy, for active-active use.
  always: false
  # The other region's cluster.
  source:
    # Required, such as ["https://10.1.0.1:7101"].
    endpoints: []
    # Required. A Secret with a token of that cluster in the key "token".
    tokenSecret: ""
    # A ConfigMap with its CA in the key "ca.crt". Empty selects Node's CAs.
    caConfigMap: ""
  # A Secret with a token of the local cluster in the key "token", to use instead of the service account's token.
  tokenSecret: ""
  resources:
    requests: { cpu: 50m, memory: 200Mi }
    limits: { memory: 512Mi }
  env: []
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  podLabels: {}
  podAnnotations: {}
  podSecurityContext: *podSecurityContext
  securityContext: *securityContext
  extraVolumes: []
  extraVolumeMounts: []

# Runs "quorate agent" on every node (docs/guides/agent.md). It uses the host network, which the Pod Security levels
# "baseline" and "restricted" forbid.
agent:
  enabled: false
  # A ConfigMap with service and check definition files.
  definitionsConfigMap: ""
  # A Secret with a Quorate token in the key "token", to use instead of the service account's token.
  tokenSecret: ""
  resources:
    requests: { cpu: 20m, memory: 100Mi }
    limits: { memory: 512Mi }
  env: []
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  podLabels: {}
  podAnnotations: {}
  podSecurityContext: *podSecurityContext
  securityContext: *securityContext
  extraVolumes: []
  extraVolumeMounts: []
