{{- with .Values.metrics.prometheusRule }}
{{- if .enabled }}
{{- $name := include "shoal.fullname" $ }}
{{- $selector := .selector | default (printf `job="%s-headless",namespace="%s"` $name $.Release.Namespace) }}
{{- $groups := list }}
{{- range $group := ($.Files.Get "files/alerts.yml" | fromYaml).groups }}
  {{- $rules := list }}
  {{- range $rule := $group.rules }}
    {{- if not (has $rule.alert $.Values.metrics.prometheusRule.disabled) }}
      {{- /* Every metric gets the selector, so a release alerts only on its own pods. */}}
      {{- $expr := regexReplaceAll `\b(up|shoal_\w+)\b(?:\{([^}]*)\})?` (replace `job="shoal"` "" $rule.expr) "${1}{SELECTOR,${2}}" }}
      {{- $_ := set $rule "expr" ($expr | replace ",}" "}" | replace "SELECTOR" $selector) }}
      {{- $_ := set $rule "labels" (merge (dict "namespace" $.Release.Namespace "release" $.Release.Name) $rule.labels) }}
      {{- $rules = append $rules $rule }}
    {{- end }}
  {{- end }}
  {{- $groups = append $groups (set $group "rules" $rules) }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  labels:
    {{- include "shoal.labels" $ | nindent 4 }}
    {{- with .labels }}
    {{- include "shoal.textMap" . | nindent 4 }}
    {{- end }}
spec:
  groups: {{- toYaml $groups | nindent 4 }}
{{- end }}
{{- end }}
