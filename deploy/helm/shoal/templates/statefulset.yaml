{{- $name := include "shoal.fullname" . }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "shoal.labels" . | nindent 4 }}
spec:
  replicas: {{ int .Values.replicaCount }}
  serviceName: {{ $name }}-headless
  # Pods start together, because a node cannot become ready without its peers. Updates still replace one pod at a time
  # and wait until it is ready.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "shoal.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "shoal.selector" . | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- include "shoal.textMap" . | nindent 8 }}
        {{- end }}
      annotations:
        checksum/configuration: {{ include "shoal.configuration" . | sha256sum | quote }}
        checksum/secrets: {{ include "shoal.secretData" . | sha256sum | quote }}
        {{- with .Values.podAnnotations }}
        {{- include "shoal.textMap" . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ include "shoal.serviceAccount" . }}
      automountServiceAccountToken: false
      enableServiceLinks: false # shoal would read the SHOAL_... variables as settings
      terminationGracePeriodSeconds: {{ int .Values.terminationGracePeriodSeconds }}
      securityContext: {{- toYaml .Values.podSecurityContext | nindent 8 }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets: {{- include "shoal.pullSecrets" . | trim | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- include "shoal.textMap" . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints: {{- toYaml . | nindent 8 }}
      {{- end }}
      affinity:
        {{- if .Values.affinity }}
        {{- toYaml .Values.affinity | nindent 8 }}
        {{- else }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "shoal.selector" . | nindent 20 }}
        {{- end }}
      containers:
        - name: shoal
          image: {{ include "shoal.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [serve, /etc/shoal/shoal.conf, --pprof={{ (.Values.pprof).enabled | default false }}]
          env:
            {{- if (.Values.console).enabled }}
            - {name: SHOAL_CONSOLE, value: "127.0.0.1:8379"}
            {{- end }}
            - name: SHOAL_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            # The stable name lets peers recognize a pod that has lost its volume as the replacement of the old member.
            - name: SHOAL_ANNOUNCE
              value: $(SHOAL_NAME).{{ $name }}-headless.{{ .Release.Namespace }}.svc:6379
            - name: SHOAL_ANNOUNCE_PEER
              value: $(SHOAL_NAME).{{ $name }}-headless.{{ .Release.Namespace }}.svc:16379
            - name: SHOAL_ZONE # empty where Kubernetes does not label pods with it
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
            # A missing password or cluster secret stops the node. The second cluster secret exists only during a rotation.
            {{- $files := dict "SHOAL_CLUSTER_SECRET_FILE" "/run/secrets/shoal-cluster-secret" "SHOAL_CLUSTER_SECRET_ACCEPT_FILE" "-/run/secrets/shoal-cluster-secret-accept" }}
            {{- if .Values.auth.enabled }}{{ $_ := set $files "SHOAL_REQUIREPASS_FILE" "/run/secrets/shoal-password" }}{{ end }}
            {{- if include "shoal.sentinelHasPassword" . }}{{ $_ := set $files "SHOAL_SENTINEL_PASSWORD_FILE" "/run/secrets/shoal-password" }}{{ end }}
            {{- if include "shoal.sentinelPassword" . }}{{ $_ := set $files "SHOAL_SENTINEL_PASSWORD_FILE" "/run/secrets/shoal-sentinel-password" }}{{ end }}
            {{- range .Values.extraEnvVars }}{{ $_ := unset $files .name }}{{ end }}
            {{- range $variable, $path := $files }}
            - {name: {{ $variable }}, value: {{ quote $path }}}
            {{- end }}
            {{- if .Values.tls.enabled }}
            # For shoal ring and shoal ping in the pod.
            - {name: SHOAL_TLS, value: "yes"}
            - {name: SHOAL_AT, value: $(SHOAL_ANNOUNCE)}
            - {name: SHOAL_CACERT, value: /run/certificates/{{ .Values.tls.certCAFilename }}}
            - {name: SHOAL_CERT, value: /run/certificates/{{ .Values.tls.certFilename }}}
            - {name: SHOAL_KEY, value: /run/certificates/{{ .Values.tls.certKeyFilename }}}
            {{- end }}
            {{- range .Values.extraEnvVars }}
            {{- $variable := deepCopy . }}
            {{- if hasKey . "value" }}{{ $_ := set $variable "value" (include "shoal.text" .value) }}{{ end }}
            {{- toYaml (list $variable) | nindent 12 }}
            {{- end }}
          ports:
            - {name: redis, containerPort: 6379}
            - {name: peers, containerPort: 16379}
            - {name: gossip, containerPort: 16379, protocol: UDP}
            - {name: http, containerPort: 8080}
            {{- if (.Values.sentinel).enabled }}
            - {name: sentinel, containerPort: 26379}
            {{- end }}
          {{- /* `helm upgrade --reuse-values` omits the defaults of values that the installed chart lacks. */}}
          {{- $fallback := dict "periodSeconds" 5 "timeoutSeconds" 5 "failureThreshold" 12 }}
          {{- $fallbacks := dict "startupProbe" (merge (dict "failureThreshold" 360) $fallback) }}
          {{- range $probe, $path := dict "startupProbe" "/healthz" "livenessProbe" "/healthz" "readinessProbe" "/readyz" }}
          {{ $probe }}:
            httpGet: {path: {{ $path }}, port: http}
            {{- range $field, $value := get $.Values $probe | default (get $fallbacks $probe) | default $fallback }}
            {{ $field }}: {{ int $value }}
            {{- end }}
          {{- end }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext: {{- toYaml .Values.containerSecurityContext | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: config, mountPath: /etc/shoal, readOnly: true}
            - {name: secrets, mountPath: /run/secrets, readOnly: true}
            {{- if .Values.tls.enabled }}
            - {name: certificates, mountPath: /run/certificates, readOnly: true}
            {{- end }}
      volumes:
        - name: config
          configMap: {name: {{ $name }}}
        - name: secrets
          secret:
            secretName: {{ include "shoal.secret" . }}
            defaultMode: 0440
        {{- if .Values.tls.enabled }}
        - name: certificates
          secret:
            secretName: {{ include "shoal.certificates" . }}
            defaultMode: 0440
        {{- end }}
        {{- if not .Values.persistence.enabled }}
        - name: data
          emptyDir: {}
        {{- end }}
  {{- if .Values.persistence.enabled }}
  volumeClaimTemplates:
    - metadata:
        name: data
        {{- with .Values.persistence.annotations }}
        annotations: {{- include "shoal.textMap" . | nindent 10 }}
        {{- end }}
      spec:
        accessModes: {{- toYaml .Values.persistence.accessModes | nindent 10 }}
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ if eq "-" . }}""{{ else }}{{ quote . }}{{ end }}
        {{- end }}
        resources:
          requests: {storage: {{ include "shoal.text" .Values.persistence.size }}}
  {{- end }}
