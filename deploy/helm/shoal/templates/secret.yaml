{{- if not .Values.auth.existingSecret }}
{{- $data := include "shoal.secretData" . | fromJson }}
{{- if or (not (hasKey $data "shoal-cluster-secret")) (and .Values.auth.enabled (not (hasKey $data "shoal-password"))) }}
# WARNING: without access to the cluster the chart generates no secrets, and the pods do not start without them.
# Set auth.existingSecret, or both auth.password and auth.clusterSecret.
{{- end }}
{{- if $data }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "shoal.secret" . }}
  labels: {{- include "shoal.labels" . | nindent 4 }}
type: Opaque
data: {{- toYaml $data | nindent 2 }}
{{- end }}
{{- end }}
