# The cluster of ../tribune.yaml with ACLs, TLS and encrypted gossip. It needs two secrets:
# "tribune init -kubernetes DIR" writes their files and prints the commands. Pods find the agent of
# their own node at https://tribune:8501, with a certificate and a token (docs/agent/security.md).
apiVersion: v1
kind: Service
metadata:
  name: tribune-server
  labels: {app: tribune, component: server}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # servers must find each other before they are ready
  selector: {app: tribune, component: server}
  ports:
    - {name: server, port: 8300}
    - {name: gossip, port: 8301}
    - {name: gossip-udp, port: 8301, protocol: UDP}
    - {name: https, port: 8501}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: tribune-server
  labels: {app: tribune, component: server}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: tribune, component: server}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: tribune-server
  labels: {app: tribune, component: server}
spec:
  serviceName: tribune-server
  replicas: 3
  podManagementPolicy: Parallel # the first election needs all three
  selector:
    matchLabels: {app: tribune, component: server}
  template:
    metadata:
      labels: {app: tribune, component: server}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 100
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution: # not required, so that a single-node cluster works
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app: tribune, component: server}
      containers:
        - name: tribune
          image: tribune:latest
          imagePullPolicy: IfNotPresent # the default for "latest" ignores a local image
          args:
            - agent
            - -config-dir=/consul/config
            - -server
            - -bootstrap-expect=3
            - -bind=$(POD_IP)
            - -client=0.0.0.0
            - -retry-interval=2s # the names of new pods take a moment to resolve
            - -retry-join=tribune-server-0.tribune-server
            - -retry-join=tribune-server-1.tribune-server
            - -retry-join=tribune-server-2.tribune-server
          env:
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            - {name: CONSUL_CONFIG_DIR, value: /consul/local}
            - {name: CONSUL_HTTP_ADDR, value: "https://127.0.0.1:8501"}
            - {name: CONSUL_CACERT, value: /consul/config/ca.pem}
            - {name: CONSUL_CLIENT_CERT, value: /consul/config/cert.pem}
            - {name: CONSUL_CLIENT_KEY, value: /consul/config/key.pem}
          ports:
            - {name: server, containerPort: 8300}
            - {name: gossip, containerPort: 8301}
            - {name: gossip-udp, containerPort: 8301, protocol: UDP}
            - {name: https, containerPort: 8501}
            - {name: dns, containerPort: 8600}
            - {name: dns-udp, containerPort: 8600, protocol: UDP}
          readinessProbe: # this read needs a leader, so that a rolling update waits for one
            exec: {command: [tribune, catalog, services]}
            timeoutSeconds: 5
          livenessProbe:
            tcpSocket: {port: dns} # not HTTPS, because the kubelet has no client certificate
            initialDelaySeconds: 30
            timeoutSeconds: 10
            failureThreshold: 6
          resources:
            requests: {cpu: 100m, memory: 128Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /consul/data}
            - {name: config, mountPath: /consul/config, readOnly: true}
            - {name: local, mountPath: /consul/local}
      volumes:
        - name: config
          secret: {secretName: tribune-server, defaultMode: 0440}
        - name: local # the entrypoint writes CONSUL_LOCAL_CONFIG there, since a secret is read-only
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
---
apiVersion: v1
kind: Service
metadata:
  name: tribune
  labels: {app: tribune, component: agent}
spec:
  internalTrafficPolicy: Local # route each pod to the agent on its own node
  selector: {app: tribune, component: agent}
  ports:
    - {name: https, port: 8501, targetPort: https}
    - {name: dns, port: 53, targetPort: dns}
    - {name: dns-udp, port: 53, targetPort: dns-udp, protocol: UDP}
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: tribune-agent
  labels: {app: tribune, component: agent}
spec:
  selector:
    matchLabels: {app: tribune, component: agent}
  template:
    metadata:
      labels: {app: tribune, component: agent}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 100
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: tribune
          image: tribune:latest
          imagePullPolicy: IfNotPresent # the default for "latest" ignores a local image
          args:
            - agent
            - -config-dir=/consul/config
            - -node=$(NODE_NAME)
            - -bind=$(POD_IP)
            - -client=0.0.0.0
            - -retry-interval=2s # the names of new pods take a moment to resolve
            - -retry-join=tribune-server
          env:
            - name: NODE_NAME
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            - {name: CONSUL_CONFIG_DIR, value: /consul/local}
            - {name: CONSUL_HTTP_ADDR, value: "https://127.0.0.1:8501"}
            - {name: CONSUL_CACERT, value: /consul/config/ca.pem}
            - {name: CONSUL_CLIENT_CERT, value: /consul/config/cert.pem}
            - {name: CONSUL_CLIENT_KEY, value: /consul/config/key.pem}
          ports:
            - {name: gossip, containerPort: 8301}
            - {name: gossip-udp, containerPort: 8301, protocol: UDP}
            - {name: https, containerPort: 8501}
            - {name: dns, containerPort: 8600}
            - {name: dns-udp, containerPort: 8600, protocol: UDP}
          readinessProbe: # needs no leader, since DNS and stale reads work without one
            exec: {command: [tribune, info, -ping]}
            timeoutSeconds: 5
          livenessProbe:
            tcpSocket: {port: dns} # not HTTPS, because the kubelet has no client certificate
            initialDelaySeconds: 30
            timeoutSeconds: 10
            failureThreshold: 6
          resources:
            requests: {cpu: 50m, memory: 64Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /consul/data}
            - {name: config, mountPath: /consul/config, readOnly: true}
            - {name: local, mountPath: /consul/local}
      volumes:
        - name: data
          emptyDir: {}
        - name: config
          secret: {secretName: tribune-agent, defaultMode: 0440}
        - name: local # the entrypoint writes CONSUL_LOCAL_CONFIG there, since a secret is read-only
          emptyDir: {}
