# Settings of a Quorate cluster. Every member reads the same file. Durations are a number and a unit: ms, s, m, h or d.

# Name of the cluster. A member refuses to talk to members, and to open data, of a cluster with another name.
cluster: quorate

# The members. `name` may not change once the member has data; `client` is where programs connect, `peer` where the other members do.
# With `dns: 127.0.0.1:7301` too a member answers DNS queries there, over UDP and TCP: compute.prod.service.quorate is the service compute of namespace prod.
# With `probes: 127.0.0.1:7401` it has a port of its own for /livez, /readyz and /metrics, which never asks for a certificate.
# With `zookeeper: 127.0.0.1:2181` it has one for ZooKeeper's clients, which may use the client port, too.
# Three members survive the loss of one, five the loss of two. The list founds the cluster; later changes go through `quorate cluster`.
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

# Where data is kept, relative to this file, or to your home directory with ~/; each member has a directory of its own name in it. Variables
# such as $HOME are not replaced. Default: data
data: data

# Members refuse addresses that other machines can reach unless they have certificates, or you say here that the network is trusted. Default: false
insecure: false

# With certificates (docs/operations/security.md): `tls: {}` looks for those that `quorate certs` makes. Its fields are cert, key, ca, clients (none, optional or
# required), plain, members (accept, prefer or require) and names. Default: no TLS

# Memory that the data may take in each member (KiB, MiB or GiB): keys with their old versions, leases and instances; values are on disk. The smallest
# quota of all members counts. When it is reached nothing new is taken, until something is deleted. `auto` is what V8's heap has room for. Default: auto
quota: auto

# What callers can make a member hold (docs/operations/tuning.md). Version 0.2.0 rejects this section, so leave it commented out while you may roll back.
# limits:
#   # Partly received requests, in all protocols together. Default: auto (a quarter of V8's heap, at most 256MiB)
#   requestBuffers: auto
#   # Responses that callers have not read yet. Default: auto (a quarter of V8's heap)
#   responseBuffers: auto
#   # The largest response of etcd's JSON gateway. Default: auto (1/32 of V8's heap, at most 256MiB)
#   gatewayResponse: auto
#   # Fields and list items in one request. Default: 50000
#   requestElements: 50000
#   # Watches and open requests, in all protocols together. Default: auto (a quarter of V8's heap)
#   watchMemory: auto
#   # Connections in use from one IP address. Default: auto (three quarters of those that the member has file descriptors for)
#   connectionsPerAddress: auto
#   # The largest Consul service or node record. Default: 128KiB
#   consulRecord: 128KiB

raft:
  # How often a leader tells the others that it is alive. Must be less than a third of `election`. Default: 200ms
  heartbeat: 200ms
  # A member that has not heard from a leader for one to two times this long calls an election. Raise it for slow networks or disks. Default: 1s
  election: 1s

retention:
  # Old revisions are forgotten once they are older than this; a watch cannot resume from before. `off` keeps all until somebody compacts.
  # Compaction does not affect the history of config documents. Default: 1h
  compaction: 1h
  # The history of a config document is purged once the document has been deleted for this long, such as 30d. Default: off
  # deletedDocuments: off
  # Size of the log that a member keeps for others that lack it (KiB, MiB or GiB), in 10,000 entries at most. A member that was away catches up from it; one
  # that missed more gets an image of the whole state instead. Default: 64MiB
  log: 64MiB

# With `snapshots: { directory: /var/backups/quorate, every: 1h, keep: 24 }` each member saves snapshots in a directory of its name there, verifies them and
# keeps the newest (docs/operations/runbook.md). Default: none

http:
  # Names under which members are reached over HTTP/1.1, beside their addresses and localhost: one that listens on a loopback address answers to no others.
  # Web pages of these hosts may call the members, all others get 403. Example: [quorate.example.com]. Default: none
  hosts: []

dns:
  # Namespace of the services in names that have none, such as compute.service.quorate. Default: default
  namespace: default
  # How long resolvers may keep an answer, 0s to 5s. Default: 1s
  ttl: 1s

# Where health checks may connect (docs/internals/registry.md). `deny` wins over `allow`. Version 0.2.0 rejects this section. Default: anywhere
# checks:
#   allow: [10.0.0.0/8]
#   deny: [10.0.0.1]
#   ports: [443, 8000-8999]

# Each of etcd, consul, zookeeper, eureka, prometheus and console can be switched off with `enabled: false` in a section of its name, such as
# `zookeeper: { enabled: false }` (docs/operations/tuning.md). Version 0.2.0 rejects that field. Default: all are enabled

etcd:
  # How long a watch of etcd's API with progress_notify is silent before it is told the revision. Kubernetes wants 5s. Default: 10m
  progress: 10m
  # Web pages that may call etcd's JSON gateway, by CORS and WebSocket, such as [https://admin.example.com]. Default: none
  origins: []
  # `extensive` adds how long calls take (grpc_server_handling_seconds), for two readings of the clock a call. Default: basic
  metrics: basic

consul:
  # Consul's HTTP API is under /v1/ of each client address. Its clients call 127.0.0.1:8500 unless they are told otherwise, and 127.0.0.1:8600 for DNS: with
  # `address: 127.0.0.1:8500` and `dns: 127.0.0.1:8600` one member of this machine answers there, and another takes over when it ends. Default: none
  # What members say the datacenter is, and the namespace in which services are that Consul's clients register. Defaults: dc1, default
  datacenter: dc1
  namespace: default
  # Connections that one address may have open on that port. Default: 200
  connections: 200

eureka:
  # Eureka's REST API is under /eureka/ of each client address. The namespace whose services are its applications. Default: default
  namespace: default
  # Eureka servers to replicate with while applications move over, such as [http://eureka.example.com:8761/eureka/]. Default: none
  peers: []

secrets:
  # The file of master keys, which "quorate secrets keygen" makes; only secrets need it (docs/guides/secrets.md). Default: secrets.keys
  keys: secrets.keys

audit:
  # Who has changed what, and who was refused (docs/operations/audit.md): auto (while users are on), always or off. Default: auto
  mode: auto
  # Record reads, too. Default: false
  reads: false
  # A file ends at this size, and each member keeps about so many full ones. Defaults: 64MiB, 10
  # They are in audit/ of its data directory, or with `directory: /var/log/quorate` in a directory of its name there.
  size: 64MiB
  files: 10

log:
  # debug, info, warn or error. Default: info
  level: info
  # json (one object a line), pretty (for people) or auto (pretty on a terminal, otherwise json). Default: auto
  format: auto
