{{/*
"true" when Helm can read the cluster, as in `helm install` and `helm upgrade`. In `helm template` every lookup is
empty, whereas a cluster answers with a list even if the list has no items.
*/}}
{{- define "shoal.connected" -}}
{{- if lookup "v1" "Secret" .Release.Namespace "" }}true{{ end -}}
{{- end -}}

{{/*
The data of the Secret with the password and the cluster secrets, as JSON. Each comes from the values, else from the
installed Secret, else it is generated. It is generated only if the chart could look for an installed one: otherwise
every render would replace it. The result is computed once, so the Secret and the pods' checksum agree.
*/}}
{{- define "shoal.secretData" -}}
{{- if not (hasKey .Values "computedSecretData") -}}
  {{- $data := (lookup "v1" "Secret" .Release.Namespace (include "shoal.secret" .)).data | default dict -}}
  {{- if not .Values.auth.existingSecret -}}
    {{- $installed := $data -}}
    {{- $data = dict -}}
    {{- $given := dict "shoal-cluster-secret" .Values.auth.clusterSecret -}}
    {{- if .Values.auth.enabled }}{{ $_ := set $given "shoal-password" .Values.auth.password }}{{ end -}}
    {{- range $key, $value := $given -}}
      {{- $encoded := include "shoal.text" $value | b64enc | default (get $installed $key) -}}
      {{- if and (not $encoded) (include "shoal.connected" $) }}{{ $encoded = randAlphaNum 32 | b64enc }}{{ end -}}
      {{- if $encoded }}{{ $_ := set $data $key $encoded }}{{ end -}}
    {{- end -}}
    {{- with include "shoal.text" .Values.auth.clusterSecretAccept -}}
      {{- $_ := set $data "shoal-cluster-secret-accept" (b64enc .) -}}
    {{- end -}}
    {{- with include "shoal.sentinelPassword" . -}}
      {{- $_ := set $data "shoal-sentinel-password" (b64enc .) -}}
    {{- end -}}
  {{- end -}}
  {{- $_ := set .Values "computedSecretData" $data -}}
{{- end -}}
{{- toJson .Values.computedSecretData -}}
{{- end -}}

{{/* The Sentinel port's own password, if the chart's Secret holds one. */}}
{{- define "shoal.sentinelPassword" -}}
{{- if and (include "shoal.sentinelHasPassword" .) (not .Values.auth.existingSecret) -}}
  {{- include "shoal.text" .Values.auth.sentinelPassword -}}
{{- end -}}
{{- end -}}
