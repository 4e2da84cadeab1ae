apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "shoal.fullname" . }}
  labels: {{- include "shoal.labels" . | nindent 4 }}
data:
  shoal.conf: |
    expect {{ int .Values.replicaCount }}
    {{- include "shoal.configuration" . | nindent 4 }}
