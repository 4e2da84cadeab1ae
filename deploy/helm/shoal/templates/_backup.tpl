{{/* The flags with which a job reaches the cluster, as JSON. */}}
{{- define "shoal.clientFlags" -}}
{{- $flags := list (printf "--at=%s.%s.svc:%d" (include "shoal.fullname" .) .Release.Namespace (int .Values.service.port)) -}}
{{- if .Values.auth.enabled }}{{ $flags = append $flags "--requirepass-file=/run/secrets/shoal-password" }}{{ end -}}
{{- with .Values.tls -}}
  {{- if .enabled -}}
    {{- $flags = append $flags "--tls" -}}
    {{- $flags = append $flags (print "--cacert=/run/certificates/" .certCAFilename) -}}
    {{- $flags = append $flags (print "--cert=/run/certificates/" .certFilename) -}}
    {{- $flags = append $flags (print "--key=/run/certificates/" .certKeyFilename) -}}
  {{- end -}}
{{- end -}}
{{- toJson $flags -}}
{{- end -}}

{{/* The --s3- flags of a list of arguments with their values, as JSON. Every job needs them to reach the backups. */}}
{{- define "shoal.storeFlags" -}}
{{- $flags := list -}}
{{- $flag := "" -}}
{{- range . -}}
  {{- $word := include "shoal.text" . -}}
  {{- if hasPrefix "-" $word }}{{ $flag = $word }}{{ end -}}
  {{- if hasPrefix "--s3-" $flag }}{{ $flags = append $flags $word }}{{ end -}}
{{- end -}}
{{- toJson $flags -}}
{{- end -}}

{{/* The jobs that work on backups, as JSON. A manual one has no schedule, is not retried, and only reads the backups. */}}
{{- define "shoal.backupJobs" -}}
{{- $v := .Values.backup -}}
{{- $destination := $v.destination | default "/backups/shoal" -}}
{{- $client := include "shoal.clientFlags" . | fromJsonArray -}}
{{- $store := include "shoal.storeFlags" $v.extraArgs | fromJsonArray -}}

{{- $backup := concat (list "backup" $destination) (slice $client 0 1) -}}
{{- with int $v.keep }}{{ $backup = append $backup (printf "--keep=%d" .) }}{{ end -}}
{{- if $v.verify }}{{ $backup = append $backup "--verify" }}{{ end -}}
{{- $backup = concat $backup (rest $client) ($v.extraArgs | default list) -}}

{{- $source := $destination -}}
{{- with ($v.restore).name }}{{ $source = printf "%s/%s" (trimSuffix "/" $destination) . }}{{ end -}}
{{- $restore := concat (list "restore" $source) $client $store (($v.restore).extraArgs | default list) -}}

{{- toJson (list
  (dict "name" "backup" "args" $backup)
  (dict "name" "backup-list" "args" (concat (list "backup" "list" $destination) $store) "manual" true)
  (dict "name" "restore" "args" $restore "manual" true)) -}}
{{- end -}}
