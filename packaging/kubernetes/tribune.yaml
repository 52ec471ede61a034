# Three servers, and a client agent on each node: kubectl apply -f packaging/kubernetes
# Pods find the agent of their own node at http://tribune:8500, and DNS at the service
# tribune on port 53. Build the image with packaging/container/Dockerfile.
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
    - {name: http, port: 8500}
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
          ports:
            - {name: server, containerPort: 8300}
            - {name: gossip, containerPort: 8301}
            - {name: gossip-udp, containerPort: 8301, protocol: UDP}
            - {name: http, containerPort: 8500}
            - {name: dns, containerPort: 8600}
            - {name: dns-udp, containerPort: 8600, protocol: UDP}
          readinessProbe: # this read needs a leader, so that a rolling update waits for one
            httpGet: {path: /v1/catalog/services, port: http}
            timeoutSeconds: 5
          livenessProbe:
            httpGet: {path: /v1/agent/version, port: http}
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
            - {name: config, mountPath: /consul/config}
      volumes:
        - name: config # the entrypoint writes CONSUL_LOCAL_CONFIG there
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
    - {name: http, port: 8500, targetPort: http}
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
          ports:
            - {name: gossip, containerPort: 8301}
            - {name: gossip-udp, containerPort: 8301, protocol: UDP}
            - {name: http, containerPort: 8500}
            - {name: dns, containerPort: 8600}
            - {name: dns-udp, containerPort: 8600, protocol: UDP}
          readinessProbe: # needs no leader, since DNS and stale reads work without one
            httpGet: {path: /v1/agent/version, port: http}
            timeoutSeconds: 5
          livenessProbe:
            httpGet: {path: /v1/agent/version, port: http}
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
            - {name: config, mountPath: /consul/config}
      volumes:
        - name: data
          emptyDir: {}
        - name: config # the entrypoint writes CONSUL_LOCAL_CONFIG there
          emptyDir: {}
