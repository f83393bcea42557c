{{- if .Values.members.enabled -}}
{{- $backups := .Values.backups -}}
{{- if and $backups.existingClaim $backups.size }}
{{- fail "set backups.existingClaim or backups.size, not both" }}
{{- end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: quorate
  namespace: {{ quote .Release.Namespace }}
spec:
  serviceName: members
  # At least three. Run "quorate cluster remove" before scaling down, because a deleted pod is still a member.
  replicas: {{ .Values.replicas }}
  # Readiness requires a quorum, so OrderedReady would wait for the first pod forever.
  podManagementPolicy: Parallel
  # With Parallel, a RollingUpdate deletes a healthy pod even while another is down, which loses quorum. Apply changes
  # with deploy/kubernetes/rollout.sh, which evicts pods within the disruption budget.
  updateStrategy:
    type: OnDelete
    # Clears the default of a StatefulSet that was created with RollingUpdate.
    rollingUpdate: null
  minReadySeconds: 5
  selector:
    matchLabels:
      app.kubernetes.io/name: quorate
  template:
    metadata:
      {{- $annotations := dict "checksum/settings" (include "quorate.settings" . | sha256sum) }}
      {{- if .Values.diagnosticMode }}{{ $_ := set $annotations "quorate/diagnostic-mode" "true" }}{{ end }}
      {{- include "quorate.pod.metadata" (list .Values (dict "app.kubernetes.io/name" "quorate") $annotations) | nindent 6 }}
    spec:
      automountServiceAccountToken: {{ .Values.serviceAccount.mountToken }}
      terminationGracePeriodSeconds: 15
      {{- include "quorate.pod.fields" (list . .Values) | nindent 6 }}
      {{- if .Values.onePerNode }}
      # One member per node, so that a node failure costs one vote. A pod stays Pending if no node is free.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: quorate
      {{- end }}
      topologySpreadConstraints:
        {{- if not .Values.onePerNode }}
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: quorate
        {{- end }}
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: quorate
      containers:
        - name: member
          {{- include "quorate.container.fields" (list . .Values) | nindent 10 }}
          {{- if .Values.diagnosticMode }}
          # The readiness probe fails, so the Service has no endpoints.
          command: [node, --eval, "process.on('SIGTERM', () => process.exit()); setInterval(() => {}, 1e9)"]
          {{- else }}
          args:
            - member
            - --name=$(POD)
            - --settings=/etc/quorate/settings/cluster.yml
            - "--listen={{ .Values.listen }}"
            # Addresses for pods that cluster.yml does not list.
            - --client=$(HOST):7101
            - --peer=$(HOST):7201
            - --probes=$(HOST):7401
            {{- if .Values.xds }}
            - --xds=$(HOST):7501
            {{- end }}
            {{- if .Values.dns }}
            - --dns=$(HOST):7301
            {{- end }}
            {{- if .Values.nacos }}
            - --nacos=$(HOST):8848
            {{- end }}
          {{- end }}
          env:
            - name: POD
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - name: HOST
              value: $(POD).members.$(NAMESPACE).svc.{{ .Values.clusterDomain }}
            # The heap is 60% of the memory limit below.
            - name: NODE_OPTIONS
              value: --max-old-space-size={{ div (mul .Values.memoryMiB 6) 10 }}
            {{- if lt (int .Values.memoryMiB) 1792 }}
            # A small member would otherwise execute itself again to set these.
            {{- $malloc := dict "MALLOC_MMAP_THRESHOLD_" "131072" "MALLOC_TRIM_THRESHOLD_" "2097152" "MALLOC_ARENA_MAX" "2" }}
            {{- range .Values.env }}{{ $_ := unset $malloc .name }}{{ end }}
            {{- range $name, $value := $malloc }}
            - name: {{ $name }}
              value: {{ quote $value }}
            {{- end }}
            {{- end }}
            # New pods need this token to join when authentication is enabled.
            - name: QUORATE_TOKEN
              valueFrom: { secretKeyRef: { name: {{ quote .Values.secrets.join }}, key: token, optional: true } }
            # For "kubectl exec … quorate status".
            - name: QUORATE_ENDPOINTS
              value: https://$(HOST):7101
            - name: QUORATE_CACERT
              value: /etc/quorate/certs/ca.crt
            {{- $own := list "POD" "NAMESPACE" "HOST" "NODE_OPTIONS" "QUORATE_TOKEN" }}
            {{- with include "quorate.extraEnv" (list . .Values.env $own) }}{{ trim . | nindent 12 }}{{ end }}
          ports:
            - { name: client, containerPort: 7101 }
            - { name: peer, containerPort: 7201 }
            - { name: probes, containerPort: 7401 }
            {{- with include "quorate.optionalPorts" (list . "containerPort") }}{{ trim . | nindent 12 }}{{ end }}
          {{- if not .Values.diagnosticMode }}
          # /livez does not depend on other members or the disk. The thresholds allow 15 minutes to load the data, and
          # one minute for a busy member to respond.
          startupProbe:
            httpGet: { path: /livez, port: probes }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 450
          livenessProbe:
            httpGet: { path: /livez, port: probes }
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          {{- end }}
          # /readyz performs a linearizable read. An election finishes before three probes can fail.
          readinessProbe:
            httpGet: { path: /readyz, port: probes }
            periodSeconds: 3
            timeoutSeconds: 3
            failureThreshold: 3
          # No CPU limit, because a throttled leader misses heartbeats.
          resources:
            requests: { cpu: {{ .Values.cpu }}, memory: {{ int .Values.memoryMiB }}Mi }
            limits: { memory: {{ int .Values.memoryMiB }}Mi }
          volumeMounts:
            - { name: data, mountPath: /var/lib/quorate }
            - { name: settings, mountPath: /etc/quorate/settings, readOnly: true }
            - { name: certs, mountPath: /etc/quorate/certs, readOnly: true }
            - { name: keys, mountPath: /etc/quorate/keys, readOnly: true }
            {{- if or $backups.existingClaim $backups.size }}
            - { name: backups, mountPath: /var/backups/quorate }
            {{- end }}
            {{- with include "quorate.extraMounts" (list . .Values) }}{{ trim . | nindent 12 }}{{ end }}
      volumes:
        - name: settings
          configMap: { name: quorate-settings }
        - name: certs
          secret: { secretName: {{ quote .Values.secrets.certs }}, defaultMode: 0440 }
        # The master keys for encrypted documents. Members read them on demand, so the Secret can be created later.
        - name: keys
          secret: { secretName: {{ quote .Values.secrets.masterKeys }}, defaultMode: 0440, optional: true }
        {{- with $backups.existingClaim }}
        - name: backups
          persistentVolumeClaim: { claimName: {{ quote . }} }
        {{- end }}
        {{- with include "quorate.extraVolumes" (list . .Values) }}{{ trim . | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    {{- include "quorate.claim" (list "data" .Values.storage) | nindent 4 }}
    {{- if $backups.size }}
    {{- include "quorate.claim" (list "backups" $backups) | nindent 4 }}
    {{- end }}
{{- end }}
