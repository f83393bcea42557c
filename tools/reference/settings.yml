# The source of docs/reference/settings.md: every setting of cluster.yml, described by the comment above it.
# Settings that are not commented out have their default values.

# Name of the cluster. A member rejects peers and data directories that belong to another cluster. Required.
cluster: quorate

# The initial members, 1 to 7. Three members tolerate one failure, and five tolerate two. This list only bootstraps the
# cluster; use `quorate cluster` to change the membership later. Required. Each member has these fields:
# - `name`: must not change once the member has data. Required.
# - `client`: host:port that clients connect to. Required.
# - `peer`: host:port that the other members connect to. Required.
# - `dns`: host:port for DNS queries over UDP and TCP, such as 127.0.0.1:7301. The name compute.prod.service.quorate
#   resolves to the service compute in namespace prod. Default: none
# - `probes`: host:port of a separate port for /livez, /readyz and /metrics that never requires a certificate, such as
#   127.0.0.1:7401. Default: none
# - `zookeeper`: host:port of a dedicated port for ZooKeeper clients, such as 127.0.0.1:2181. They can also use the
#   client port, where the etcd API bypasses ACLs. Default: none
# - `nacos`: host:port for Nacos clients, such as 127.0.0.1:8848. The member also listens on that port plus 1000, for
#   gRPC. Default: none
# - `xds`: host:port for xDS clients (gRPC programs and Envoy), such as 127.0.0.1:7501. Default: none
members:
  - name: n1
    client: 127.0.0.1:7101
    peer: 127.0.0.1:7201
  - name: n2
    client: 127.0.0.1:7102
    peer: 127.0.0.1:7202
  - name: n3
    client: 127.0.0.1:7103
    peer: 127.0.0.1:7203

# Parent of the data directories; each member uses a subdirectory named after it. The path is relative to this file, or
# to your home directory if it starts with ~/. Environment variables such as $HOME are not expanded. Default: data
data: data

# Allow non-loopback addresses without TLS. Set this only on a trusted network. Implies `auth: off`. Default: false
insecure: false

# With auto, a new cluster that listens beyond loopback starts with authentication enabled, unless tls.clients is
# required. Its members then need root.hash from `quorate certs`, in the directory of tls.ca. With off, it starts open.
# Neither value changes TLS, or an existing cluster. Default: auto
auth: auto

# TLS for clients and peers (docs/operations/security.md). `tls: {}` enables it with the files that `quorate certs`
# creates. Paths are relative to this file, and {member} stands for the member's name. Default: no TLS
# tls:
#   # The member's certificate (PEM), with any intermediate certificates. Default: certs/{member}.crt
#   cert: certs/{member}.crt
#   # The member's private key (PEM). Default: certs/{member}.key
#   key: certs/{member}.key
#   # The trusted CA certificates (PEM). Default: certs/ca.crt
#   ca: certs/ca.crt
#   # Whether clients must present a certificate (mutual TLS): none, optional or required. Default: none
#   clients: none
#   # Addresses and networks from which clients may connect without TLS.
#   # Default: loopback (none with `clients: required`, all with `insecure: true`)
#   plain: [127.0.0.0/8, "::1"]
#   # Overrides for the xDS port, because gRPC's Java client has no client certificates and its Node client has no TLS.
#   xds:
#     # Like `clients` above. Default: tls.clients
#     clients: none
#     # Like `plain` above. Default: tls.plain
#     plain: [127.0.0.0/8, "::1"]
#   # TLS between members. `accept` accepts TLS and plaintext and dials without TLS, `prefer` accepts both and dials
#   # with TLS, and `require` uses only TLS. Default: require
#   members: require
#   # For certificates from your own PKI: the DNS name that identifies a member in its certificate.
#   # Default: none (the URI spiffe://CLUSTER/member/NAME identifies the member)
#   names: "{member}.quorate.example.com"

# Memory quota for each member's data: keys and their old versions, leases and instances. Values are on disk and do not
# count. The smallest quota that the quorum needs applies to the cluster, and members with less step aside. At the
# quota, writes that add data are rejected until something is deleted. `auto` derives the quota from the V8 heap limit.
# Default: auto
quota: auto

# Thresholds for the free space on each member's disk (docs/operations/tuning.md).
# disk:
#   # Below this, the `diskfull` alarm is raised and the member steps aside. If the quorum needs it, the cluster rejects
#   # writes that add data instead. `off` accepts writes until the member stops.
#   # Default: auto (an eighth of the disk, from 96MiB to 256MiB, and at most half of it)
#   reserve: auto
#   # Below this, the `disk` alarm is raised and, if the quorum needs the member, old revisions are compacted early.
#   # `off` waits for the reserve.
#   # Default: auto (1GiB, or less on a disk under 3GiB)
#   warning: auto

# Limits on the resources that clients can use on a member (docs/operations/tuning.md). A member with less than 2GiB
# of memory may have smaller defaults (docs/reference/memory-and-disk.md).
# limits:
#   # Memory for partly received requests, across all protocols.
#   # Default: auto (a quarter of the V8 heap, at most 256MiB)
#   requestBuffers: auto
#   # Memory for responses that clients have not read yet. Default: auto (a quarter of the V8 heap)
#   responseBuffers: auto
#   # Maximum size of a response from the etcd JSON gateway. Default: auto (1/32 of the V8 heap, at most 256MiB)
#   gatewayResponse: auto
#   # Maximum number of fields and list items in one request. Default: 50000
#   requestElements: 50000
#   # Memory for watches and in-flight requests, across all protocols. Default: auto (a quarter of the V8 heap)
#   watchMemory: auto
#   # Maximum number of active connections from one IP address.
#   # Default: auto (three quarters of the connections that the member has file descriptors for)
#   connectionsPerAddress: auto
#   # Maximum size of a Consul service or node record. Default: 128KiB
#   consulRecord: 128KiB
#   # Maximum size of a ZooKeeper request, and so of a znode, like jute.maxbuffer. From 1MiB to 3MiB.
#   # Default: 1MiB less one byte, as in ZooKeeper
#   zookeeperRequest: 1MiB
#   # Maximum size of a ZooKeeper reply, such as a list of children. From 8MiB to 64MiB. Default: 8MiB
#   zookeeperReply: 8MiB

raft:
  # The leader's heartbeat interval. Must be less than a third of `election`. Default: 200ms
  heartbeat: 200ms
  # Election timeout. A member starts an election after one to two times this long without hearing from a leader.
  # Raise it for slow networks or disks. Default: 1s
  election: 1s

retention:
  # Automatic compaction: revisions older than this are discarded, and watches can no longer resume from them. `off`
  # keeps every revision until you compact manually. The history of config documents is not affected. Default: 1h
  compaction: 1h
  # Purge the history of a config document once the document has been deleted for this long, such as 30d. Default: off
  # deletedDocuments: off
  # How much Raft log a member retains for lagging members, up to 10,000 entries. A member that falls further behind
  # catches up from a Raft snapshot instead. Default: 64MiB
  log: 64MiB

# Scheduled backups (docs/operations/backup-and-repair.md). Each member saves and verifies snapshot files. Default: none
# snapshots:
#   # Parent of the backup directories; each member uses a subdirectory named after it. Required.
#   directory: /var/backups/quorate
#   # Interval between backups. Default: 1h
#   every: 1h
#   # Number of backups that each member keeps. Default: 24
#   keep: 24

http:
  # Host names by which members are reached over HTTP/1.1, besides their addresses and localhost, such as
  # [quorate.example.com]. A member that listens on a loopback address rejects any other name. Web pages from these
  # hosts may call the members; other origins get 403. Default: none
  hosts: []
  # The URL at which people open the console, such as https://quorate.example.com. Chat messages link to it, and its host
  # counts as one of `hosts`. Default: the leader's client address
  # url: https://quorate.example.com

dns:
  # Namespace for DNS names that do not include one, such as compute.service.quorate. Default: default
  namespace: default
  # TTL of DNS records, in whole seconds from 0s to 5s. Default: 1s
  ttl: 1s
  # A member that has been cut off from the quorum for longer than this returns SERVFAIL, so that resolvers try another
  # one. Without a quorum, that is every member. At least 1s, or off. Default: off
  maxStale: off

# Restricts the targets of health checks (docs/guides/service-discovery.md).
# Default: only link-local and cloud metadata addresses are denied
# checks:
#   # Addresses and networks that health checks may connect to. Link-local and cloud metadata addresses need an entry of
#   # their own. Default: all others
#   allow: [10.0.0.0/8]
#   # Addresses and networks that health checks must not connect to. Takes precedence over `allow`. Default: none
#   deny: [10.0.0.1]
#   # Ports and port ranges that health checks may connect to. Default: all
#   ports: [443, 8000-8999]

# Restricts the receivers of webhooks (docs/guides/webhooks.md).
# Default: only link-local and cloud metadata addresses are denied
# webhooks:
#   # Addresses and networks that webhooks may connect to. Link-local and cloud metadata addresses need an entry of
#   # their own. Default: all others
#   allow: [10.0.0.0/8]
#   # Addresses and networks that webhooks must not connect to. Takes precedence over `allow`. Default: none
#   deny: [10.0.0.1]
#   # Ports and port ranges that webhooks may connect to. Default: all
#   ports: [443]

# Restricts requests to OpenID Connect issuers (docs/guides/workload-identity.md).
# Default: no restrictions
# issuers:
#   # Addresses and networks that members may connect to. Default: all
#   allow: [10.0.0.0/8]
#   # Addresses and networks that members must not connect to. Takes precedence over `allow`. Default: none
#   deny: [10.0.0.1]
#   # Ports and port ranges that members may connect to. Default: all
#   ports: [443]
#   # The absolute path of the directory with the member's Kubernetes `token` and `ca.crt`, for `--in-cluster`.
#   # Default: /var/run/secrets/kubernetes.io/serviceaccount
#   serviceAccount: /var/run/secrets/kubernetes.io/serviceaccount

# Lets canary releases use PromQL conditions (docs/guides/canary-releases.md).
# Default: none
# releases:
#   # The server that the leader queries.
#   prometheus:
#     # Its base URL, without /api/v1. Required.
#     url: http://127.0.0.1:9090
#     # A file with a bearer token or, with `user`, a password. It is read for each query. Default: none
#     credentialsFile: prometheus.secret
#     # The user for basic authentication. Default: none
#     user: quorate
#     # The X-Scope-OrgID header, for Mimir and Cortex. Default: none
#     tenant: platform

etcd:
  # Serve the etcd API. Default: true
  # enabled: true
  # Interval of progress notifications on an idle watch with progress_notify. Use 5s for Kubernetes. Default: 10m
  progress: 10m
  # Origins that may call the etcd JSON gateway with CORS or WebSocket, such as [https://admin.example.com].
  # Default: none
  origins: []
  # basic or extensive. `extensive` adds request latency histograms (grpc_server_handling_seconds), at the cost of two
  # clock reads per request. Default: basic
  metrics: basic

consul:
  # Serve the Consul HTTP API under /v1/ on each client address. Default: true
  # enabled: true
  # An additional loopback address for the Consul HTTP API; Consul clients use 127.0.0.1:8500 by default. One member on
  # the host listens there, and another takes over when it stops. Default: none
  # address: 127.0.0.1:8500
  # A loopback address for Consul DNS, which the members on a host share in the same way. Default: none
  # dns: 127.0.0.1:8600
  # The datacenter name that members report. Default: dc1
  datacenter: dc1
  # Namespace of the services that Consul clients register. Default: default
  namespace: default
  # Ignore a namespace, admin partition or peer that is not supported, instead of rejecting the request. Clients that name
  # different ones then share their data. Default: false
  # ignoreScopes: false
  # Maximum number of connections from one IP address to `consul.address`. Default: 200
  connections: 200
  # Show the documents of namespaces as read-only keys (docs/compatibility/consul.md). Each mount has a `prefix` and a
  # `namespace`. Default: none
  # - `prefix`: the KV prefix, such as config/. The mount is rejected while raw keys exist under it. Required.
  # - `namespace`: the namespace whose documents appear there. Required.
  # mounts: []

eureka:
  # Serve the Eureka REST API under /eureka/ on each client address. Default: true
  # enabled: true
  # Namespace whose services appear as Eureka applications. Default: default
  namespace: default
  # Eureka servers to replicate with during a migration, such as [http://eureka.example.com:8761/eureka/]. Default: none
  peers: []

# apollo:
#   # Serve Apollo's client protocol under /apollo/ on each client address.
#   # Default: false
#   enabled: false
#   # The environment that is also served at the root, for clients that keep only the host and port of a URL. Default: default
#   namespace: default
#   # The namespaces that other apps can read and override, each with the app that owns it, such as [infra/TEST1.db].
#   # `infra/*` stands for all namespaces of that app except `application`. Default: none
#   publicNamespaces: []

# zookeeper:
#   # Serve the ZooKeeper protocol. Default: true
#   enabled: true
#   # Base paths that Curator's service discovery, Spring Cloud Zookeeper and Dubbo share with the service registry, such
#   # as [/services] or [{ path: /services, namespace: prod }]. A path is in effect while any member lists it. Each entry
#   # is a path, or has these fields. Default: none
#   # - `path`: the base path, including any chroot. Required.
#   # - `namespace`: the namespace of its services. Default: default
#   # - `format`: the clients that read instances from other protocols: spring, dubbo, curator (no payload), or auto,
#   #   which is dubbo for Dubbo's providers and spring for all others. Default: auto
#   discovery: []

# nacos:
#   # Namespace that Nacos clients get by default, which they call public. Members serve Nacos' protocol only if they
#   # have a `nacos` address. Default: default
#   namespace: default
#   # Namespaces by Nacos namespace id, such as { 5f3c9a1e-77b2-4c0d-9d3e-0a1b2c3d4e5f: prod }. Any other id is the name
#   # of its namespace. Default: none
#   namespaces: {}

# xds:
#   # A DNS name that resolves to all members, and their common xDS port, such as quorate.example.com:7501. `quorate xds
#   # bootstrap` puts it into bootstrap files, so that clients fail over.
#   # Default: none
#   advertise: quorate.example.com:7501

# prometheus:
#   # Serve Prometheus HTTP service discovery; /metrics is not affected.
#   # Default: true
#   enabled: true

# console:
#   # Serve the web console. Default: true
#   enabled: true

secrets:
  # The master key file, which `quorate secrets keygen` creates. It is needed only for secrets (docs/guides/secrets.md).
  # Default: secrets.keys
  keys: secrets.keys

audit:
  # When to write the audit log of changes and denied requests (docs/operations/audit.md): auto (while authentication is
  # enabled), always or off. Default: auto
  mode: auto
  # Also record reads. Default: false
  reads: false
  # Parent of the audit log directories; each member uses a subdirectory named after it.
  # Default: audit/ in the member's data directory
  # directory: /var/log/quorate
  # Size at which an audit log file is rotated.
  # Default: 64MiB, or less on a small volume unless `audit.files` is set (docs/reference/audit-log.md)
  # size: 64MiB
  # Approximate number of full audit log files that each member keeps. Default: 10
  # files: 10

log:
  # Log level: debug, info, warn or error. Default: info
  level: info
  # Log format: json (one object per line), pretty (human-readable) or auto (pretty on a terminal, otherwise json).
  # Default: auto
  format: auto
