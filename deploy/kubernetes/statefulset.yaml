apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: quorate
spec:
  serviceName: members
  # Three at least. Run "quorate cluster remove" before you lower it: a pod that ends stays a member.
  replicas: 3
  # A pod is ready only with a majority, so the second must not wait for the first. Updates still go one by one.
  podManagementPolicy: Parallel
  minReadySeconds: 5
  selector:
    matchLabels:
      app.kubernetes.io/name: quorate
  template:
    metadata:
      labels:
        app.kubernetes.io/name: quorate
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 15
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: quorate
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: quorate
      containers:
        - name: member
          image: quorate
          imagePullPolicy: IfNotPresent
          args:
            - member
            - --name=$(POD)
            - --settings=/etc/quorate/settings/cluster.yml
            - --listen=0.0.0.0
            # For the pods that the settings do not list.
            - --client=$(HOST):7101
            - --peer=$(HOST):7201
            - --probes=$(HOST):7401
          env:
            - name: POD
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - name: HOST
              value: $(POD).members.$(NAMESPACE).svc.cluster.local
            # 60 % of the memory below.
            - name: NODE_OPTIONS
              value: --max-old-space-size=1228
            # To join where users are on.
            - name: QUORATE_TOKEN
              valueFrom: { secretKeyRef: { name: quorate-join, key: token, optional: true } }
            # For "kubectl exec … quorate status".
            - name: QUORATE_ENDPOINTS
              value: https://$(HOST):7101
            - name: QUORATE_CACERT
              value: /etc/quorate/certs/ca.crt
          ports:
            - { name: client, containerPort: 7101 }
            - { name: peer, containerPort: 7201 }
            - { name: probes, containerPort: 7401 }
          # /livez asks nothing of other members or of the disk. Loading data may take 15 minutes, and a busy member may be silent for one.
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
          # /readyz is a linearizable read. An election is over before three of them have failed.
          readinessProbe:
            httpGet: { path: /readyz, port: probes }
            periodSeconds: 3
            timeoutSeconds: 3
            failureThreshold: 3
          # No limit on the processor: a throttled leader misses heartbeats.
          resources:
            requests: { cpu: 250m, memory: 2Gi }
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/quorate }
            - { name: settings, mountPath: /etc/quorate/settings, readOnly: true }
            - { name: certs, mountPath: /etc/quorate/certs, readOnly: true }
      volumes:
        - name: settings
          configMap: { name: quorate-settings }
        - name: certs
          secret: { secretName: quorate-certs, defaultMode: 0440 }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
