apiVersion: v1
kind: Service
metadata:
  name: orders-raft
spec:
  clusterIP: None
  # pods must find each other before they are ready
  publishNotReadyAddresses: true
  selector:
    app: orders
  ports:
    - name: raft
      port: 7400
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: orders
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app: orders
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: orders
spec:
  serviceName: orders-raft
  replicas: 3
  # the first start needs at least two pods
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app: orders
  template:
    metadata:
      labels:
        app: orders
    spec:
      # more than preStop (10) and twice spring.lifecycle.timeout-per-shutdown-phase (60)
      terminationGracePeriodSeconds: 90
      containers:
        - name: orders
          image: registry.example.com/orders:1.0
          ports:
            - name: http
              containerPort: 8080
            # only the other pods connect to it, so the Service leaves it out
            - name: peers
              containerPort: 7600
            - name: raft
              containerPort: 7400
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: SM_COORDINATION_TYPE
              value: raft
            - name: SM_COORDINATION_RAFT_ADDRESS
              value: "$(POD_NAME).orders-raft:7400"
            - name: SM_COORDINATION_RAFT_PEERS
              value: "orders-0.orders-raft:7400,orders-1.orders-raft:7400,orders-2.orders-raft:7400"
            - name: SM_COORDINATION_RAFT_DATADIR
              value: /data/raft
            - name: SM_COORDINATION_RAFT_SSL_BUNDLE
              value: raft
            # uses a renewed certificate without a restart
            - name: SPRING_SSL_BUNDLE_PEM_RAFT_RELOADONUPDATE
              value: "true"
            - name: SPRING_SSL_BUNDLE_PEM_RAFT_KEYSTORE_CERTIFICATE
              value: "file:/tls/tls.crt"
            - name: SPRING_SSL_BUNDLE_PEM_RAFT_KEYSTORE_PRIVATE_KEY
              value: "file:/tls/tls.key"
            - name: SPRING_SSL_BUNDLE_PEM_RAFT_TRUSTSTORE_CERTIFICATE
              value: "file:/tls/ca.crt"
          # longer than sm.coordination.start-timeout
          startupProbe:
            httpGet:
              path: /actuator/health/liveness
              port: http
            periodSeconds: 5
            failureThreshold: 30
          livenessProbe:
            httpGet:
              path: /actuator/health/liveness
              port: http
          readinessProbe:
            httpGet:
              path: /actuator/health/readiness
              port: http
            periodSeconds: 2
            failureThreshold: 1
          lifecycle:
            preStop:
              sleep:
                seconds: 10
          volumeMounts:
            - name: data
              mountPath: /data
            - name: tls
              mountPath: /tls
      volumes:
        - name: tls
          secret:
            secretName: orders-raft-tls
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: ["ReadWriteOnce"]
        resources:
          requests:
            storage: 1Gi
