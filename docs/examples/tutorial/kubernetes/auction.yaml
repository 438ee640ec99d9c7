# Three instances of the auction. Push the image, put its name below, and run "kubectl apply -f" on this folder.
# "kubectl port-forward service/auction 8080:80" then shows the page. For real users, add an Ingress or a Gateway.
apiVersion: v1
kind: Secret
metadata:
  name: auction-database
stringData:
  username: auction
  # Change the password before the first start, and keep the real one out of version control.
  password: change-me
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: auction
spec:
  replicas: 3
  # An update starts one new pod, and only then stops an old one. The new pod has time to receive its shards, or to
  # find out that it cannot reach the others, which stops the update.
  minReadySeconds: 20
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  selector:
    matchLabels:
      app: auction
  template:
    metadata:
      labels:
        app: auction
    spec:
      # A stop may take preStop (10) and twice spring.lifecycle.timeout-per-shutdown-phase (60). An earlier kill is a crash.
      terminationGracePeriodSeconds: 90
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      # The pods prefer different nodes, so that the loss of one node does not end them all.
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app: auction
      containers:
        - name: auction
          image: registry.example.com/auction:1
          ports:
            - name: http
              containerPort: 8080
            - name: peers
              containerPort: 7600
          env:
            # Without socketTimeout, a read hangs for hours if the database's host is lost.
            - name: SPRING_DATASOURCE_URL
              value: jdbc:postgresql://postgres:5432/auction?socketTimeout=60
            - name: SPRING_DATASOURCE_USERNAME
              valueFrom:
                secretKeyRef:
                  name: auction-database
                  key: username
            - name: SPRING_DATASOURCE_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: auction-database
                  key: password
            - name: SM_JDBC_INITIALIZESCHEMA
              value: always
            # The auction has no login, so it must not show its shards to everyone.
            - name: MANAGEMENT_ENDPOINTS_WEB_EXPOSURE_INCLUDE
              value: health
            # The id is optional. With it, sm's logs and endpoints name the pod.
            - name: SM_PARTICIPANT_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
          resources:
            requests:
              cpu: 250m
              memory: 768Mi
            limits:
              memory: 768Mi
          # The probe waits longer than sm.coordination.start-timeout, so that a pod can log why it cannot start.
          startupProbe:
            httpGet:
              path: /actuator/health/liveness
              port: http
            periodSeconds: 5
            failureThreshold: 30
          # Liveness does not depend on the database, because a restart would not repair it.
          livenessProbe:
            httpGet:
              path: /actuator/health/liveness
              port: http
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 3
          # sm adds itself to readiness: a pod that is cut off from the others gets no requests.
          readinessProbe:
            httpGet:
              path: /actuator/health/readiness
              port: http
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          lifecycle:
            # SIGTERM waits until no proxy sends requests to this pod any more. The action needs Kubernetes 1.30.
            preStop:
              sleep:
                seconds: 10
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          # Tomcat does not start without a folder to write to.
          volumeMounts:
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: tmp
          emptyDir: {}
---
apiVersion: v1
kind: Service
metadata:
  name: auction
spec:
  selector:
    app: auction
  ports:
    - name: http
      port: 80
      targetPort: http
---
# sm calls the addresses of pods, and needs no Service for that. But a mesh such as Istio knows only the ports that a
# Service declares. Pods that are not ready count too, because they take calls while they start and stop.
apiVersion: v1
kind: Service
metadata:
  name: auction-peers
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app: auction
  ports:
    - name: peers
      appProtocol: tcp
      port: 7600
      targetPort: peers
---
# Anyone may ask for the page, but only the instances may call each other. If your namespace denies egress, allow
# 7600, the database and DNS there too.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: auction
spec:
  podSelector:
    matchLabels:
      app: auction
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: 8080
    - from:
        - podSelector:
            matchLabels:
              app: auction
      ports:
        - port: 7600
---
# When nodes are drained, one pod leaves at a time, so that others remain to take its shards.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: auction
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app: auction
