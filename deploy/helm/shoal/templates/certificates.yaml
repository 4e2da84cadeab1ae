{{- /* Nodes reload certificates when the files change, so the pods carry no checksum of them. */}}
{{- if and .Values.tls.enabled (not .Values.tls.existingSecret) }}
{{- $name := include "shoal.certificates" . }}
{{- $service := include "shoal.fullname" . }}
{{- $old := (lookup "v1" "Secret" .Release.Namespace $name).data | default dict }}
{{- $t := .Values.tls }}
{{- if not (include "shoal.connected" .) }}
# WARNING: without access to the cluster the chart generates no certificates, and the pods do not start without them.
# Set tls.existingSecret.
{{- else }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels: {{- include "shoal.labels" . | nindent 4 }}
type: Opaque
data:
  {{- if and (hasKey $old $t.certFilename) (hasKey $old $t.certKeyFilename) (hasKey $old $t.certCAFilename) }}
  {{- toYaml $old | nindent 2 }}
  {{- else }}
  {{- $names := list "localhost" $service }}
  {{- range $domain := list .Release.Namespace (printf "%s.svc" .Release.Namespace) (printf "%s.svc.cluster.local" .Release.Namespace) }}
  {{- $names = concat $names (list (printf "%s.%s" $service $domain) (printf "*.%s-headless.%s" $service $domain)) }}
  {{- end }}
  {{- $ca := genCA (printf "%s-ca" $service) 3650 }}
  {{- $cert := genSignedCert $service (list "127.0.0.1") $names 3650 $ca }}
  {{ $t.certCAFilename }}: {{ $ca.Cert | b64enc }}
  {{ $t.certFilename }}: {{ $cert.Cert | b64enc }}
  {{ $t.certKeyFilename }}: {{ $cert.Key | b64enc }}
  {{- end }}
{{- end }}
{{- end }}
