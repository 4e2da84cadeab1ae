{{- with .Values.backup }}
{{- if .enabled }}
{{- $name := include "shoal.fullname" $ }}
{{- if eq (empty .destination) (empty .existingClaim) }}
  {{- fail "backup.enabled needs either backup.destination or backup.existingClaim" }}
{{- end }}
{{- range $job := include "shoal.backupJobs" $ | fromJsonArray }}
{{- with $.Values.backup }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name | trunc (sub 51 (len $job.name) | int) | trimSuffix "-" }}-{{ $job.name }}
  labels: {{- include "shoal.labels" $ | nindent 4 }}
spec:
  {{- if $job.manual }}
  # Only a template for kubectl create job --from. The 31st of February never comes, even if the CronJob is resumed.
  suspend: true
  schedule: "0 0 31 2 *"
  {{- else }}
  {{- /* `helm upgrade --reuse-values` omits the defaults of values that the installed chart lacks. */}}
  schedule: {{ .schedule | default "0 3 * * *" | quote }}
  {{- with .timeZone }}
  timeZone: {{ quote . }}
  {{- end }}
  {{- end }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: {{ if $job.manual }}0{{ else }}2{{ end }}
      activeDeadlineSeconds: {{ .activeDeadlineSeconds | default 43200 | int }}
      template:
        metadata:
          # These differ from the nodes' labels, so that the Services and the PodDisruptionBudget do not select this pod.
          labels:
            app.kubernetes.io/name: {{ default $.Chart.Name $.Values.nameOverride | trunc 56 }}-backup
            app.kubernetes.io/instance: {{ quote $.Release.Name }}
            {{- with .podLabels }}
            {{- include "shoal.textMap" . | nindent 12 }}
            {{- end }}
          {{- with .podAnnotations }}
          annotations: {{- include "shoal.textMap" . | nindent 12 }}
          {{- end }}
        spec:
          restartPolicy: Never
          serviceAccountName: {{ .serviceAccountName | default (include "shoal.serviceAccount" $) }}
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext: {{- toYaml $.Values.podSecurityContext | nindent 12 }}
          {{- with $.Values.image.pullSecrets }}
          imagePullSecrets: {{- include "shoal.pullSecrets" . | trim | nindent 12 }}
          {{- end }}
          {{- with $.Values.nodeSelector }}
          nodeSelector: {{- include "shoal.textMap" . | nindent 12 }}
          {{- end }}
          {{- with $.Values.tolerations }}
          tolerations: {{- toYaml . | nindent 12 }}
          {{- end }}
          containers:
            - name: {{ $job.name }}
              image: {{ include "shoal.image" $ | quote }}
              imagePullPolicy: {{ $.Values.image.pullPolicy }}
              args:
                {{- range $job.args }}
                - {{ include "shoal.text" . | quote }}
                {{- end }}
              {{- with .existingSecret }}
              envFrom:
                - secretRef: {name: {{ quote . }}}
              {{- end }}
              resources: {{- .resources | default dict | toYaml | nindent 16 }}
              securityContext: {{- toYaml $.Values.containerSecurityContext | nindent 16 }}
              volumeMounts:
                {{- if $.Values.auth.enabled }}
                - {name: secrets, mountPath: /run/secrets, readOnly: true}
                {{- end }}
                {{- if $.Values.tls.enabled }}
                - {name: certificates, mountPath: /run/certificates, readOnly: true}
                {{- end }}
                {{- if .existingClaim }}
                - {name: backups, mountPath: /backups{{ if $job.manual }}, readOnly: true{{ end }}}
                {{- end }}
          volumes:
            {{- if $.Values.auth.enabled }}
            - name: secrets
              secret:
                secretName: {{ include "shoal.secret" $ }}
                items: [{key: shoal-password, path: shoal-password}]
                defaultMode: 0440
            {{- end }}
            {{- if $.Values.tls.enabled }}
            - name: certificates
              secret:
                secretName: {{ include "shoal.certificates" $ }}
                defaultMode: 0440
            {{- end }}
            {{- with .existingClaim }}
            - name: backups
              persistentVolumeClaim: {claimName: {{ quote . }}}
            {{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
