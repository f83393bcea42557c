{{- define "quorate.regionSync.labels" -}}
{ app.kubernetes.io/name: quorate-region-sync, app.kubernetes.io/instance: {{ quote .Release.Name }} }
{{- end }}
{{- if (.Values.regionSync).enabled -}}
{{- $sync := .Values.regionSync -}}
{{- $source := $sync.source | default dict -}}
{{- $name := printf "%s-region-sync" (include "quorate.fullname" .) -}}
{{- $labels := include "quorate.regionSync.labels" . -}}
{{- if not $sync.name }}
{{- fail "regionSync.name is required: name the other region, as in --set regionSync.name=eu" }}
{{- end }}
{{- if and .Values.sync.enabled (eq $sync.name .Values.sync.name) }}
{{- fail "regionSync.name is the same as sync.name: give each sync its own" }}
{{- end }}
{{- if not $sync.services }}
{{- fail "regionSync.services is required: list the services that fail over, such as [prod/pay*]" }}
{{- end }}
{{- if not $source.endpoints }}
{{- fail "regionSync.source.endpoints is required: list the client addresses of the other region's members" }}
{{- end }}
{{- if not $source.tokenSecret }}
{{- fail "regionSync.source.tokenSecret is required: name a Secret with a token of the other region in the key \"token\"" }}
{{- end }}
{{- $context := dict "endpoints" $source.endpoints "tokenFile" "token" }}
{{- if $source.caConfigMap }}{{ $_ := set $context "cacert" "ca.crt" }}{{ end }}
{{- $contexts := dict "contexts" (dict "source" $context) | toJson -}}
# The sync's identity in the local cluster. It has no role in Kubernetes.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ quote .Release.Namespace }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  namespace: {{ quote .Release.Namespace }}
data:
  contexts.json: {{ quote $contexts }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  namespace: {{ quote .Release.Namespace }}
spec:
  {{- include "quorate.replicas.spec" $labels | nindent 2 }}
  template:
    metadata:
      {{- include "quorate.pod.metadata" (list $sync (fromYaml $labels) (dict "checksum/contexts" (sha256sum $contexts))) | nindent 6 }}
    spec:
      serviceAccountName: {{ $name }}
      automountServiceAccountToken: false
      {{- include "quorate.pod.fields" (list . $sync) | nindent 6 }}
      {{- include "quorate.replicas.affinity" $labels | nindent 6 }}
      containers:
        - name: sync
          {{- include "quorate.client.containerFields" (list . $sync) | nindent 10 }}
          # By default, V8 would grow its heap to hundreds of MiB in a burst of changes.
          command: [node, --max-semi-space-size=8, --heap-growing-percent=100, /usr/local/bin/quorate]
          args:
            - region
            - sync
            - --name={{ $sync.name }}
            - --source-context=source
            {{- range $sync.services }}
            - "--services={{ . }}"
            {{- end }}
            {{- range $sync.exclude }}
            - "--exclude={{ . }}"
            {{- end }}
            {{- if $sync.always }}
            - --always
            {{- end }}
            - {{ include "quorate.replicas.listen" . }}
          env:
            - name: QUORATE_CONTEXTS_FILE
              value: /var/run/secrets/quorate-source/contexts.json
            {{- include "quorate.client.env" (list . $sync (list "QUORATE_CONTEXTS_FILE" "QUORATE_CONTEXT")) | nindent 12 }}
          {{- include "quorate.replicas.probes" . | nindent 10 }}
          volumeMounts:
            - { name: region-source, mountPath: /var/run/secrets/quorate-source, readOnly: true }
            {{- include "quorate.client.mounts" (list . $sync) | nindent 12 }}
      volumes:
        - name: region-source
          projected:
            defaultMode: 0440
            sources:
              - configMap: { name: {{ $name }} }
              - secret: { name: {{ quote $source.tokenSecret }}, items: [{ key: token, path: token }] }
              {{- with $source.caConfigMap }}
              - configMap: { name: {{ quote . }}, items: [{ key: ca.crt, path: ca.crt }] }
              {{- end }}
        {{- include "quorate.client.volumes" (list . $sync) | nindent 8 }}
---
{{ include "quorate.replicas.budget" (list . $name $labels) }}
{{- end }}
