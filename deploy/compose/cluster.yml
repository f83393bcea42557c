# Settings for compose.yaml. See docs/reference/settings.md for the others.
cluster: quorate
members:
  - { name: n1, client: "n1:7101", peer: "n1:7201" }
  - { name: n2, client: "n2:7101", peer: "n2:7201" }
  - { name: n3, client: "n3:7101", peer: "n3:7201" }
data: /var/lib/quorate
# No TLS: only containers on the Compose network and programs on this host can connect.
insecure: true
