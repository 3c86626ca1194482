{{/* A Service name must start with a letter and cannot contain a dot. A release name has neither restriction, nor has a subchart's alias. */}}
{{- define "goqueue.name" -}}
{{- $name := ternary .Release.Name (printf "%s-%s" .Release.Name .Chart.Name) (contains .Chart.Name .Release.Name) }}
{{- if regexMatch "^[0-9]" $name }}{{ $name = printf "%s-%s" .Chart.Name .Release.Name }}{{ end }}
{{- $name | lower | replace "." "-" | replace "_" "-" | trunc 40 | trimAll "-" }}
{{- end }}

{{/* The selector of a StatefulSet is immutable, so it contains no version. */}}
{{- define "goqueue.selector" -}}
app.kubernetes.io/name: {{ .Chart.Name | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "goqueue.labels" -}}
{{ include "goqueue.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | replace "+" "_" | trunc 63 | trimAll "-_." | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | trunc 63 | trimAll "-_." | quote }}
{{- end }}

{{- define "goqueue.image" -}}
{{- with .Values.image }}
{{- if .digest }}{{ .repository }}@{{ .digest }}{{ else }}{{ .repository }}:{{ .tag | default $.Chart.AppVersion }}{{ end }}
{{- end }}
{{- end }}

{{/*
Arguments: (list DEFAULTS VALUES). A value replaces the default of the same key, and null removes it.
The defaults are not in values.yaml, because `helm upgrade --reuse-values` would omit them.
*/}}
{{- define "goqueue.override" -}}
{{- $result := first . }}
{{- range $key, $value := last . }}
{{- if kindIs "invalid" $value }}{{ $_ := unset $result $key }}{{ else }}{{ $_ := set $result $key $value }}{{ end }}
{{- end }}
{{- toYaml $result }}
{{- end }}

{{- define "goqueue.podSecurityContext" -}}
{{- $defaults := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- if not .Values.platformAssignsUser }}{{ $_ := merge $defaults (dict "runAsUser" 10001 "runAsGroup" 10001 "fsGroup" 10001) }}{{ end }}
{{- include "goqueue.override" (list $defaults (.Values.podSecurityContext | default dict)) }}
{{- end }}

{{- define "goqueue.securityContext" -}}
{{- $defaults := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
{{- include "goqueue.override" (list $defaults (.Values.securityContext | default dict)) }}
{{- end }}

{{/*
The volumes of the release's existing pods, as a map from each volume name to the Secrets and ConfigMaps behind it. Use it with fromYaml.
`helm template` cannot read pods, so the map is empty there.
*/}}
{{- define "goqueue.liveVolumes" -}}
{{- $name := include "goqueue.name" . }}{{ $volumes := dict }}
{{- range $index := until (dig "spec" "replicas" 0 (lookup "apps/v1" "StatefulSet" .Release.Namespace $name) | int) }}
{{- range dig "spec" "volumes" list (lookup "v1" "Pod" $.Release.Namespace (printf "%s-%d" $name $index)) }}
{{- $source := dig "secret" "secretName" (dig "configMap" "name" "" .) . }}
{{- $_ := set $volumes .name (append (get $volumes .name | default list) $source) }}
{{- end }}
{{- end }}
{{- toYaml $volumes }}
{{- end }}

{{- define "goqueue.zoneLabel" -}}
{{- (.Values.zones).label | default "topology.kubernetes.io/zone" }}
{{- end }}

{{/* Where a pod gets its rack: from the user's "values", from its Kubernetes "node", or from the "pod" label that Kubernetes copies. */}}
{{- define "goqueue.rackSource" -}}
{{- if include "goqueue.option" (list . "rack" (.Values.rack | default "")) }}values{{ else if (.Values.zones).nodeLookup }}node{{ else }}pod{{ end }}
{{- end }}

{{/* The common part of the pods that Helm runs once. */}}
{{- define "goqueue.hookPod" -}}
restartPolicy: Never
enableServiceLinks: false
automountServiceAccountToken: false
{{- with .Values.serviceAccountName }}
serviceAccountName: {{ . | quote }} # it can have the pull secrets
{{- end }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets: {{- toYaml . | nindent 2 }}
{{- end }}
securityContext: {{- include "goqueue.podSecurityContext" . | nindent 2 }}
{{- with .Values.nodeSelector }}
nodeSelector: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}
