# Generated from deploy/helm/quorate by "npm run verify -- manifests chart --update". You may edit your own copy.
cluster: "quorate"
# These three members bootstrap the cluster. Additional pods join automatically; do not list them here.
members:
  - name: quorate-0
    client: quorate-0.members.quorate.svc.cluster.local:7101
    peer: quorate-0.members.quorate.svc.cluster.local:7201
    probes: quorate-0.members.quorate.svc.cluster.local:7401
  - name: quorate-1
    client: quorate-1.members.quorate.svc.cluster.local:7101
    peer: quorate-1.members.quorate.svc.cluster.local:7201
    probes: quorate-1.members.quorate.svc.cluster.local:7401
  - name: quorate-2
    client: quorate-2.members.quorate.svc.cluster.local:7101
    peer: quorate-2.members.quorate.svc.cluster.local:7201
    probes: quorate-2.members.quorate.svc.cluster.local:7401
data: /var/lib/quorate
secrets:
  keys: /etc/quorate/keys/secrets.keys
tls:
  cert: /etc/quorate/certs/{member}.crt
  key: /etc/quorate/certs/{member}.key
  ca: /etc/quorate/certs/ca.crt
