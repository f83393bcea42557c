# What both servers share. databases.ts adds names, users, ports and folders, and the members' client addresses as etcd3.hosts.
scope: shop

bootstrap:
  dcs:
    # The least that Patroni takes: a primary that is lost is replaced after this many seconds.
    ttl: 20
    loop_wait: 2
    retry_timeout: 9
  initdb:
    - encoding: UTF8
    - auth: scram-sha-256

postgresql:
  parameters:
    unix_socket_directories: .
