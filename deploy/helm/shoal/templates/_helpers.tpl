{{- define "shoal.fullname" -}}
{{- $name := default .Chart.Name .Values.nameOverride -}}
{{- if .Values.fullnameOverride -}}
{{- .Values.fullnameOverride | trunc 50 | trimSuffix "-" -}}
{{- else if contains $name .Release.Name -}}
{{- .Release.Name | trunc 50 | trimSuffix "-" -}}
{{- else -}}
{{- printf "%s-%s" .Release.Name $name | trunc 50 | trimSuffix "-" -}}
{{- end -}}
{{- end -}}

{{- define "shoal.selector" -}}
app.kubernetes.io/name: {{ default .Chart.Name .Values.nameOverride }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "shoal.labels" -}}
{{ include "shoal.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version }}
{{- end -}}

{{- define "shoal.secret" -}}
{{- default (include "shoal.fullname" .) .Values.auth.existingSecret -}}
{{- end -}}

{{- define "shoal.certificates" -}}
{{- default (printf "%s-crt" (include "shoal.fullname" .)) .Values.tls.existingSecret -}}
{{- end -}}

{{- define "shoal.serviceAccount" -}}
{{- $v := .Values.serviceAccount -}}
{{- default (ternary (include "shoal.fullname" .) "default" (not (empty $v.create))) $v.name -}}
{{- end -}}

{{/* These three repeat their defaults, which `helm upgrade --reuse-values` omits if the installed chart lacks them. */}}
{{- define "shoal.masterSet" -}}
{{- .Values.sentinel.masterSet | default "mymaster" -}}
{{- end -}}

{{- define "shoal.sentinelPort" -}}
{{- .Values.sentinel.port | default 26379 | int -}}
{{- end -}}

{{- define "shoal.sentinelHasPassword" -}}
{{- if and (.Values.sentinel).enabled .Values.auth.enabled (ne (toString .Values.auth.sentinel) "false") }}true{{ end -}}
{{- end -}}

{{- define "shoal.pullSecrets" -}}
{{- range . }}
- name: {{ if kindIs "map" . }}{{ quote .name }}{{ else }}{{ quote . }}{{ end }}
{{- end }}
{{- end -}}

{{/* YAML reads an unquoted yes or no as a boolean. */}}
{{- define "shoal.yesno" -}}
{{- $v := toString . -}}
{{- if eq $v "true" }}yes{{ else if eq $v "false" }}no{{ else }}{{ $v }}{{ end -}}
{{- end -}}

{{- define "shoal.image" -}}
{{- $v := .Values.image -}}
{{- if $v.registry }}{{ $v.registry }}/{{ end }}{{ $v.repository -}}
{{- if $v.digest }}@{{ $v.digest }}{{ else }}:{{ include "shoal.text" $v.tag | default .Chart.AppVersion }}{{ end -}}
{{- end -}}

{{/* A scalar as text. Helm reads the numbers of a values file as floats, which would print as 1.2345678e+07. */}}
{{- define "shoal.text" -}}
{{- if kindIs "float64" . -}}
  {{- if or (ge . 9007199254740992.0) (le . -9007199254740992.0) -}}
    {{- fail "a number in the values is too large for Helm to read exactly: put it in quotes" -}}
  {{- end -}}
  {{- toJson . -}}
{{- else if not (kindIs "invalid" .) -}}
  {{- toString . -}}
{{- end -}}
{{- end -}}

{{/* Labels or annotations, whose values Kubernetes accepts only as strings. */}}
{{- define "shoal.textMap" -}}
{{- $map := dict -}}
{{- range $key, $value := . -}}
  {{- if not (kindIs "invalid" $value) }}{{ $_ := set $map $key (include "shoal.text" $value) }}{{ end -}}
{{- end -}}
{{- toYaml $map -}}
{{- end -}}

{{/*
The part of shoal.conf whose change restarts the pods. It lacks expect, which matters only while the cluster
bootstraps, so that scaling restarts no pod.
*/}}
{{- define "shoal.configuration" -}}
join {{ include "shoal.fullname" . }}-headless
http :8080
{{- if .Values.standalone }}
standalone yes
{{- end }}
{{- if (.Values.sentinel).enabled }}
sentinel-port 26379
sentinel-name {{ include "shoal.masterSet" . | quote }}
{{- if .Values.tls.enabled }}
sentinel-tls yes
{{- end }}
{{- end }}
{{- if not .Values.auth.enabled }}
protected-mode no
{{- end }}
{{- if .Values.tls.enabled }}
port 0
tls-port 6379
tls-cert-file /run/certificates/{{ .Values.tls.certFilename }}
tls-key-file /run/certificates/{{ .Values.tls.certKeyFilename }}
tls-ca-cert-file /run/certificates/{{ .Values.tls.certCAFilename }}
tls-auth-clients {{ include "shoal.yesno" .Values.tls.authClients }}
tls-cluster {{ include "shoal.yesno" .Values.tls.cluster }}
{{- end }}
{{- with .Values.commonConfiguration }}
{{ trim . }}
{{- end }}
{{- end -}}
