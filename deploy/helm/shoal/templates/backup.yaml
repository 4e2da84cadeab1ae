{{- with .Values.backup }}
{{- if .enabled }}
{{- $name := include "shoal.fullname" $ }}
{{- if eq (empty .destination) (empty .existingClaim) }}
  {{- fail "backup.enabled needs either backup.destination or backup.existingClaim" }}
{{- end }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name | trunc 45 | trimSuffix "-" }}-backup
  labels: {{- include "shoal.labels" $ | nindent 4 }}
spec:
  {{- /* `helm upgrade --reuse-values` omits the defaults of values that the installed chart lacks. */}}
  schedule: {{ .schedule | default "0 3 * * *" | quote }}
  {{- with .timeZone }}
  timeZone: {{ quote . }}
  {{- end }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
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
            - name: backup
              image: {{ include "shoal.image" $ | quote }}
              imagePullPolicy: {{ $.Values.image.pullPolicy }}
              args:
                - backup
                - {{ .destination | default "/backups/shoal" | quote }}
                - --at={{ $name }}.{{ $.Release.Namespace }}.svc:{{ int $.Values.service.port }}
                {{- with int .keep }}
                - --keep={{ . }}
                {{- end }}
                {{- if .verify }}
                - --verify
                {{- end }}
                {{- if $.Values.auth.enabled }}
                - --requirepass-file=/run/secrets/shoal-password
                {{- end }}
                {{- if $.Values.tls.enabled }}
                - --tls
                - --cacert=/run/certificates/{{ $.Values.tls.certCAFilename }}
                - --cert=/run/certificates/{{ $.Values.tls.certFilename }}
                - --key=/run/certificates/{{ $.Values.tls.certKeyFilename }}
                {{- end }}
                {{- range .extraArgs }}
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
                - {name: backups, mountPath: /backups}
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
