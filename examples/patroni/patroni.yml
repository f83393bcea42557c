# Settings shared by both servers. databases.ts adds names, users, ports, directories and etcd3.hosts.
scope: shop

bootstrap:
  dcs:
    # Patroni's minimum. A failed primary is replaced after this many seconds.
    ttl: 20
    loop_wait: 2
    retry_timeout: 9
  initdb:
    - encoding: UTF8
    - auth: scram-sha-256

postgresql:
  parameters:
    unix_socket_directories: .
