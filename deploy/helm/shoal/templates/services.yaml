{{- $name := include "shoal.fullname" . }}
# Clients: any node answers any command.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "shoal.labels" . | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations: {{- include "shoal.textMap" . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "shoal.selector" . | nindent 4 }}
  ports:
    - {name: tcp-redis, port: {{ int .Values.service.port }}, targetPort: redis}
    {{- if (.Values.sentinel).enabled }}
    {{- if eq (include "shoal.sentinelPort" . | int) (int .Values.service.port) }}{{ fail "sentinel.port and service.port must differ" }}{{ end }}
    - {name: tcp-sentinel, port: {{ include "shoal.sentinelPort" . }}, targetPort: sentinel}
    {{- end }}
---
# For peers. A node becomes ready only after it has synced with them, so unready pods must be published too.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-headless
  labels: {{- include "shoal.labels" . | nindent 4 }}
    app.kubernetes.io/component: nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "shoal.selector" . | nindent 4 }}
  ports:
    - {name: tcp-redis, port: 6379, targetPort: redis}
    - {name: tcp-peers, port: 16379, targetPort: peers}
    - {name: udp-gossip, port: 16379, targetPort: gossip, protocol: UDP}
    - {name: http-metrics, port: 8080, targetPort: http}
    {{- if (.Values.sentinel).enabled }}
    - {name: tcp-sentinel, port: 26379, targetPort: sentinel}
    {{- end }}
