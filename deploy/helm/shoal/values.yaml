# Where the common Redis and Valkey charts have a name for a value, this chart uses it. docs/install.md has examples.

# The number of nodes. Added nodes join by themselves. Before lowering it, remove the highest-numbered nodes:
#   kubectl exec shoal-0 -- shoal ring leave shoal-3 --wait
replicaCount: 3

# Act as a single Redis whose databases are all strongly consistent. Clients need only the address of the Service, and
# no cluster mode. Choose this at the first install: it cannot be changed later. See docs/strong.md.
standalone: false

# A port for clients that are configured for Redis Sentinel, usually together with standalone. It names a pod by its DNS
# name, so the clients must run in this Kubernetes cluster. See docs/sentinel.md.
sentinel:
  enabled: false
  # The name of the master that clients ask for.
  masterSet: mymaster
  # On the Service. The pods always listen on 26379.
  port: 26379

image:
  registry: ""
  repository: shoal
  tag: "" # default: the chart's appVersion
  digest: ""
  pullPolicy: IfNotPresent
  pullSecrets: [] # names of Secrets: [regcred] or [{name: regcred}]

# `helm install` generates the secrets that are left empty, and `helm upgrade` keeps them. `helm template`, and so
# Argo CD, cannot see what is installed and generates none: set existingSecret, or both password and clusterSecret.
auth:
  # Without a password, every pod in the Kubernetes cluster can read and write.
  enabled: true
  # The Sentinel port requires the clients' password too. Without that, it refuses SENTINEL FAILOVER.
  sentinel: true
  # A password for the Sentinel port instead of the clients'. With existingSecret, add a key to that Secret, and set
  # SHOAL_SENTINEL_PASSWORD_FILE to /run/secrets/KEY in extraEnvVars.
  sentinelPassword: ""
  # The clients' password. Quote it: YAML reads 0123 as the number 83. Before you change it, let the cluster accept both
  # passwords with ACL SETUSER default >NEW, and move the clients. See docs/install.md.
  password: ""
  # The secret with which nodes authenticate each other.
  clusterSecret: ""
  # A second cluster secret that nodes accept during a rotation.
  clusterSecretAccept: ""
  # The name of a Secret to use instead of the four values above. Its keys are shoal-password, shoal-cluster-secret
  # and, during a rotation, shoal-cluster-secret-accept.
  existingSecret: ""

tls:
  # Clients use TLS on the same port, and so do nodes with each other.
  enabled: false
  # A kubernetes.io/tls Secret that includes the CA certificate, as cert-manager issues it. It must be valid for:
  #   *.shoal-headless.NAMESPACE.svc    the nodes, as cluster clients see them
  #   shoal.NAMESPACE.svc               the Service
  # If empty, `helm install` generates certificates and `helm upgrade` keeps them. `helm template` generates none.
  existingSecret: ""
  certFilename: tls.crt
  certKeyFilename: tls.key
  certCAFilename: ca.crt
  # Clients must present a certificate from that CA. false: the password is enough.
  authClients: true
  # TLS between nodes: yes, no or optional. To add TLS to a running release, roll out optional first.
  cluster: "yes"

# Lines in the format of redis.conf. A change restarts the pods one at a time. For example:
#   commonConfiguration: |
#     maxmemory 2gb
#     maxmemory-policy allkeys-lru
commonConfiguration: ""

# More environment variables. Every setting has one, such as SHOAL_MAXMEMORY.
extraEnvVars: []

console:
  # Serve the web console on each pod's loopback interface: kubectl port-forward POD 8379
  enabled: false

pprof:
  # Serve Go's profiler at /debug/pprof on the metrics port, which has no authentication.
  enabled: false

# The HTTP port opens after the node has recovered its data directory. The startup probe allows 30 minutes for that.
startupProbe: {periodSeconds: 5, timeoutSeconds: 5, failureThreshold: 360}
livenessProbe: {periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
# A pod is ready once its replicas are in sync, so that the next pod may be stopped. A node that leaves the cluster
# is unready for a few seconds before it closes its port, and the probe must notice that in time.
readinessProbe: {periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 2}

persistence:
  enabled: true
  storageClass: ""
  accessModes: [ReadWriteOnce]
  # Kubernetes refuses a plain upgrade that changes this. docs/install.md says how to enlarge the volumes.
  size: 8Gi
  annotations: {}

service:
  type: ClusterIP
  port: 6379
  annotations: {}

metrics:
  serviceMonitor:
    enabled: false # needs the Prometheus operator
    interval: 30s
    labels: {}
  prometheusRule:
    enabled: false # needs the Prometheus operator
    labels: {}
    # Names of alerts to leave out.
    disabled: []
    # Label matchers for this release's metrics, such as job="mine". Default: those that the ServiceMonitor produces.
    selector: ""

# A CronJob that runs `shoal backup`, and two suspended ones from which you create jobs that list and restore backups.
# They need either destination or existingClaim. See docs/backups.md.
backup:
  enabled: false
  schedule: "0 3 * * *"
  timeZone: "" # default: that of the Kubernetes controller manager
  # s3://bucket/prefix
  destination: ""
  # A Secret whose keys become environment variables: AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, and if needed
  # AWS_REGION and AWS_ENDPOINT_URL.
  existingSecret: ""
  # A PersistentVolumeClaim for the backups. They go to its directory shoal.
  existingClaim: ""
  # How many backups to keep. 0: all.
  keep: 7
  # Read each backup back before it counts as complete.
  verify: true
  # More flags, such as --users, or --s3-role for the IAM role of the service account.
  extraArgs: []
  serviceAccountName: "" # default: that of the nodes
  # A backup that runs longer is stopped, so that the next one can start.
  activeDeadlineSeconds: 43200
  resources: {}
  podLabels: {}
  podAnnotations: {}
  # For: kubectl create job --from=cronjob/shoal-restore JOB. The job gets the --s3- flags of extraArgs above.
  restore:
    # The backup, as the job shoal-backup-list names it. Default: the newest finished one, even if it is partial.
    name: ""
    # More flags of `shoal restore`, such as --replace or --match=cart:*.
    extraArgs: []

pdb:
  create: true
  # A key has three replicas, of which two must answer.
  maxUnavailable: 1

serviceAccount:
  create: true
  name: ""
  annotations: {}

resources: {}
nodeSelector: {}
tolerations: []
# Default: pods prefer separate Kubernetes nodes.
affinity: {}
topologySpreadConstraints: []
priorityClassName: ""
podAnnotations: {}
podLabels: {}
terminationGracePeriodSeconds: 30

podSecurityContext:
  fsGroup: 65532
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  seccompProfile: {type: RuntimeDefault}

containerSecurityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}

nameOverride: ""
fullnameOverride: ""
