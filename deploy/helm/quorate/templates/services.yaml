{{- if .Values.members.enabled -}}
# Headless Service that gives each pod a stable DNS name.
apiVersion: v1
kind: Service
metadata:
  name: members
  namespace: {{ quote .Release.Namespace }}
spec:
  clusterIP: None
  # Members must resolve each other before any of them can become ready.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: quorate
  ports:
    - { name: client, port: 7101 }
    - { name: peer, port: 7201 }
    - { name: probes, port: 7401 }
    {{- with include "quorate.optionalPorts" (list . "port") }}{{ trim . | nindent 4 }}{{ end }}
---
# The Service for clients. It routes only to ready members.
apiVersion: v1
kind: Service
metadata:
  name: quorate
  namespace: {{ quote .Release.Namespace }}
  {{- with .Values.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  {{- with .Values.service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  selector:
    app.kubernetes.io/name: quorate
  ports:
    - { name: client, port: 7101 }
    {{- with include "quorate.optionalPorts" (list . "port") }}{{ trim . | nindent 4 }}{{ end }}
{{- if .Values.dns }}
---
# Helm 3 patches a Service's ports by number, so an upgrade cannot add both UDP and TCP to an existing Service
# (kubernetes/kubernetes#105610). This one is created with both.
apiVersion: v1
kind: Service
metadata:
  name: quorate-dns
  namespace: {{ quote .Release.Namespace }}
spec:
  selector:
    app.kubernetes.io/name: quorate
  ports:
    - { name: dns-udp, port: 7301, protocol: UDP }
    - { name: dns-tcp, port: 7301, protocol: TCP }
{{- end }}
{{- end }}
