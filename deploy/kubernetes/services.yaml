# Gives each pod its host name.
apiVersion: v1
kind: Service
metadata:
  name: members
spec:
  clusterIP: None
  # No member is ready before it has found the others.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: quorate
  ports:
    - { name: client, port: 7101 }
    - { name: peer, port: 7201 }
    - { name: probes, port: 7401 }
---
# For programs: the members that are ready.
apiVersion: v1
kind: Service
metadata:
  name: quorate
spec:
  selector:
    app.kubernetes.io/name: quorate
  ports:
    - { name: client, port: 7101 }
