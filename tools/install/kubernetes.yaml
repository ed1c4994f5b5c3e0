# Three agents with stable names: see tools/docs/kubernetes.md.
apiVersion: v1
kind: Service
metadata:
  name: cachalot-members
spec:
  clusterIP: None
  # Founders must find each other before they are ready, and Prometheus must find them in an outage.
  publishNotReadyAddresses: true
  selector: {app: cachalot}
  ports:
    - {name: streams, port: 7946, protocol: TCP}
    - {name: datagrams, port: 7946, protocol: UDP}
    - {name: http, port: 7980}
---
apiVersion: v1
kind: Service
metadata:
  name: cachalot
spec:
  # No load balancer: all connections of one command must reach the same agent.
  clusterIP: None
  selector: {app: cachalot}
  ports:
    - {name: clients, port: 7947}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: cachalot
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: cachalot}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: cachalot
spec:
  serviceName: cachalot-members
  replicas: 3
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: {app: cachalot}
  template:
    metadata:
      labels: {app: cachalot}
    spec:
      # Their variables would begin with CACHALOT_, as the agent's options do.
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 20
      securityContext:
        runAsNonRoot: true
        runAsUser: 7946
        runAsGroup: 7946
        fsGroup: 7946
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: cachalot}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          # DoNotSchedule would refuse nodes that have no zone.
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: cachalot}
      containers:
        - name: agent
          image: registry.example.com/cachalot
          command: [cachalot, agent]
          args:
            - --name=$(POD)
            - --bind=[$(POD_IP)]:7946
            - --join=cachalot-members:7946
            - --founders=cachalot-0,cachalot-1,cachalot-2
            - --data-dir=/var/lib/cachalot/data
            - --record=/var/lib/cachalot/record
            - --socket=$(CACHALOT_AGENT)
            - --cert=/etc/cachalot/$(POD).pem
            - --key=/etc/cachalot/$(POD).key
            - --ca=/etc/cachalot/ca.pem
            - --crl=/etc/cachalot/crl.pem
            - --clients=[$(POD_IP)]:7947
            - --http=[$(POD_IP)]:7980
            - --no-page
            - --log-format=json
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            # Empty unless Kubernetes copies the node's label to the pod.
            - name: CACHALOT_ZONE
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
            # --await-init: blank volumes wait for `cachalot init`. As a variable, it lets an older image start.
            - {name: CACHALOT_AWAIT_INIT, value: "true"}
            - {name: CACHALOT_AGENT, value: /var/lib/cachalot/data/agent.sock}
          # Has CACHALOT_CLUSTER. Optional, because volumes that were created without a name refuse one.
          envFrom:
            - configMapRef: {name: cachalot, optional: true}
          startupProbe:
            httpGet: {path: /healthz, port: 7980}
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: {path: /healthz, port: 7980}
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /readyz, port: 7980}
            periodSeconds: 2
            timeoutSeconds: 5
          resources:
            # No CPU limit, because a throttled leader looks like a failed one.
            requests: {cpu: 100m, memory: 128Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/cachalot}
            - {name: certificates, mountPath: /etc/cachalot, readOnly: true}
      volumes:
        - name: certificates
          secret: {secretName: cachalot, defaultMode: 0440}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 4Gi}
