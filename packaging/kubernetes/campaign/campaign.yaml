# A campaign of eight hours on 64 cores (docs/harness/ci.md). It needs the image of
# packaging/container/simctl.Dockerfile, and a NATS cluster with JetStream:
#   kubectl create secret generic simctl-nats --from-literal url=tls://nats:4222 --from-file user.creds
#   kubectl replace --force -f packaging/kubernetes/campaign
apiVersion: batch/v1
kind: Job
metadata:
  name: simctl-coordinator
  labels: {app: simctl, component: coordinator}
spec:
  podFailurePolicy:
    rules:
      - action: Ignore # the next pod continues the campaign
        onPodConditions: [{type: DisruptionTarget, status: "True"}]
      - action: FailJob # exit status 1 means that the campaign has findings, or has failed
        onExitCodes: {operator: In, values: [1]}
  template:
    metadata:
      labels: {app: simctl, component: coordinator}
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 100
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: simctl
          image: simctl:latest
          imagePullPolicy: IfNotPresent # the default for "latest" ignores a local image
          args:
            - campaign
            - -url=$(NATS_URL)
            - -creds=/nats/user.creds
            - -renew
            - -for=8h
            - -parallel=0
            - -http=127.0.0.1:8080 # kubectl port-forward job/simctl-coordinator 8080
            - storm
          env:
            - name: NATS_URL
              valueFrom: {secretKeyRef: {name: simctl-nats, key: url}}
          resources:
            requests: {cpu: 250m, memory: 256Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: nats, mountPath: /nats, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: nats, secret: {secretName: simctl-nats}}
        - {name: tmp, emptyDir: {}}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: simctl-workers
  labels: {app: simctl, component: worker}
spec:
  parallelism: 16
  backoffLimit: 200 # workers are refused while the coordinator of an earlier build is active
  template:
    metadata:
      labels: {app: simctl, component: worker}
    spec:
      restartPolicy: OnFailure
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 100
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: simctl
          image: simctl:latest
          imagePullPolicy: IfNotPresent
          args:
            - campaign
            - -url=$(NATS_URL)
            - -creds=/nats/user.creds
            - -join
            - -for=9h # in case the coordinator never finishes
            - storm
          env:
            - name: NATS_URL
              valueFrom: {secretKeyRef: {name: simctl-nats, key: url}}
          resources:
            requests: {cpu: "4", memory: 4Gi}
            limits: {cpu: "4"} # sets the number of parallel runs
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: nats, mountPath: /nats, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: nats, secret: {secretName: simctl-nats}}
        - {name: tmp, emptyDir: {}}
