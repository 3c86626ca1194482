{{/*
The value that the user gave a server option, as text. Arguments: (list $ KEY DEFAULT).
A literal value in `env` overrides `config`, as it does in the server. In `config`, a key may be nested or dotted.
*/}}
{{- define "goqueue.option" -}}
{{- $root := index . 0 }}{{ $key := index . 1 }}{{ $value := index . 2 }}
{{- $config := include "goqueue.userConfig" $root | fromYaml }}
{{- $path := splitList "." $key }}
{{- $section := ternary $config (get $config (first $path) | default dict) (eq (len $path) 1) }}
{{- if hasKey $section (last $path) }}{{ $value = get $section (last $path) }}{{ end }}
{{- $variable := printf "GOQUEUE_%s" ($key | replace "." "_" | replace "-" "_" | upper) }}
{{- range $root.Values.env }}{{ if and (eq .name $variable) (hasKey . "value") }}{{ $value = .value }}{{ end }}{{ end }}
{{- $value | toString | trim }}
{{- end }}

{{/* `config`, with dotted keys such as auth.enabled turned into nested ones. */}}
{{- define "goqueue.userConfig" -}}
{{- $config := dict }}
{{- range $key, $value := deepCopy .Values.config }}
{{- $path := splitn "." 2 $key }}
{{- $_ := mustMergeOverwrite $config (dict $path._0 (ternary (dict (toString $path._1) $value) $value (contains "." $key))) }}
{{- end }}
{{- /* Helm keeps a null whose key was never set. */}}
{{- range $key, $value := $config }}
{{- if kindIs "map" $value }}{{ range $inner, $text := $value }}{{ if kindIs "invalid" $text }}{{ $_ := unset $value $inner }}{{ end }}{{ end }}{{ end }}
{{- if or (kindIs "invalid" $value) (and (kindIs "map" $value) (empty $value)) }}{{ $_ := unset $config $key }}{{ end }}
{{- end }}
{{- toYaml $config }}
{{- end }}

{{/*
What the manifests need to know about the effective server configuration. Use it with fromYaml.
After `helm upgrade --reuse-values`, sections such as peerAuth can be missing; the parentheses in (.Values.peerAuth) allow that.
*/}}
{{- define "goqueue.server" -}}
{{- $auth := eq (include "goqueue.option" (list . "auth.enabled" false) | lower) "true" }}
{{- $none := list "none" "" }}
auth: {{ $auth }}
ports:
  {{- range $name, $default := dict "http" 8080 "grpc" 9000 "metrics" 9090 "peer" 7000 }}
  {{ $name }}: {{ include "goqueue.option" (list $ (printf "%s-port" $name) $default) | int | default $default }}
  {{- end }}
  {{- $kafka := include "goqueue.option" (list . "kafka-port" "none") }}
  {{- if int $kafka }}
  kafka: {{ int $kafka }}
  {{- end }}
  {{- with int (include "goqueue.option" (list . "kafka-external-port" "none")) }}
  kafka-external: {{ . }}
  {{- end }}
  {{- $sqs := int (include "goqueue.option" (list . "sqs-port" "none")) }}
  {{- if $sqs }}
  sqs: {{ $sqs }}
  {{- end }}
tls:
  {{- $shared := include "goqueue.option" (list . "tls.certificate" (.Values.tls.secretName | default "none")) }}
  {{- range $name, $default := dict "http" "shared" "grpc" "shared" "sqs" "shared" "metrics" (ternary "none" "shared" (ne .Values.tls.secretName "")) }}
  {{- $own := include "goqueue.option" (list $ (printf "%s-tls.certificate" $name) $default) }}
  {{ $name }}: {{ not (has (ternary $shared $own (eq $own "shared")) $none) }}
  {{- end }}
{{- $required := eq (include "goqueue.option" (list . "tls.client-certificates" "optional")) "required" }}
clientSecret: {{ ternary (.Values.tls.clientSecretName | default .Values.tls.secretName) "" $required | quote }}
{{- $peerTls := include "goqueue.option" (list . "peer-tls.certificate" (.Values.peerTls.secretName | default "none")) }}
{{- $ownFile := include "goqueue.option" (list . "peer-auth.secret-file" "none") }}
{{- $generates := and $auth (not (.Values.peerAuth).secretName) (has $peerTls $none) (has $ownFile $none) }}
generatesPeerSecret: {{ $generates }}
peerSecret: {{ ternary (printf "%s-peer-auth" (include "goqueue.name" .)) ((.Values.peerAuth).secretName | default "") $generates | quote }}
{{- $ownSqsFile := include "goqueue.option" (list . "sqs.secret-file" "none") }}
{{- $generatesSqs := and $auth (gt $sqs 0) (not (.Values.sqs).secretName) (has $ownSqsFile $none) }}
generatesSqsSecret: {{ $generatesSqs }}
sqsSecret: {{ ternary (printf "%s-sqs" (include "goqueue.name" .)) ((.Values.sqs).secretName | default "") $generatesSqs | quote }}
{{- $scrapesWithoutKey := and $auth .Values.metrics.serviceMonitor (not .Values.metrics.keySecretName) }}
{{- if and $scrapesWithoutKey (ne (include "goqueue.option" (list . "auth.open-metrics" true) | lower) "true") }}
{{- fail "metrics.serviceMonitor needs metrics.keySecretName, because auth.enabled is true and auth.open-metrics is false" }}
{{- end }}
opensMetrics: {{ $scrapesWithoutKey }}
{{- /* The kubelet sends no PROXY header, and the metrics port never needs one. */}}
probePort: {{ ternary "metrics" "http" (regexMatch "(?i)\\bhttp\\b" (include "goqueue.option" (list . "proxy.protocol" "none"))) }}
{{- end }}

{{/* The configuration file: the chart's settings, overridden by `config`. */}}
{{- define "goqueue.config" -}}
{{- $server := include "goqueue.server" . | fromYaml }}
{{- $config := dict
  "bind" "0.0.0.0"
  "insecure-public" true
  "seed-dns" (printf "%s-nodes.%s.svc:%d" (include "goqueue.name" .) .Release.Namespace (int $server.ports.peer))
  "expected-nodes" (int .Values.replicas)
  "log-format" "json"
  "shutdown-timeout" "30s"
}}
{{- with .Values.rack }}{{ $_ := set $config "rack" . }}{{ end }}
{{- if .Values.peerTls.secretName }}
{{- $_ := set $config "peer-tls" (dict "certificate" "/etc/goqueue/peer-tls/tls.crt" "key" "/etc/goqueue/peer-tls/tls.key" "ca" "/etc/goqueue/peer-tls/ca.crt") }}
{{- end }}
{{- if .Values.tls.secretName }}
{{- $_ := set $config "tls" (dict "certificate" "/etc/goqueue/tls/tls.crt" "key" "/etc/goqueue/tls/tls.key") }}
{{- $_ := set $config "metrics-tls" (dict "certificate" "none") }}
{{- end }}
{{- if $server.opensMetrics }}{{ $_ := set $config "auth" (dict "open-metrics" true) }}{{ end }}
{{- toYaml (mustMergeOverwrite $config (include "goqueue.userConfig" . | fromYaml)) }}
{{- end }}

{{/* The TLS variables of the goqueue command. If the Secret has no ca.crt, the command trusts the server's own certificate. */}}
{{- define "goqueue.cliTls" -}}
{{- $server := include "goqueue.server" . | fromYaml }}
{{- if and $server.tls.grpc .Values.tls.secretName }}
GOQUEUE_CLI_TLS_CA: /etc/goqueue/tls/ca.crt
GOQUEUE_CLI_TLS_FALLBACK_CA: /etc/goqueue/tls/tls.crt
{{- end }}
{{- if and $server.tls.grpc $server.clientSecret }}
GOQUEUE_CLI_TLS_CERT: /etc/goqueue/client-tls/tls.crt
GOQUEUE_CLI_TLS_KEY: /etc/goqueue/client-tls/tls.key
{{- end }}
{{- end }}

{{/* The names under which clients reach the Services and the pods, followed by the user's http.allowed-hosts. */}}
{{- define "goqueue.allowedHosts" -}}
{{- $name := include "goqueue.name" . }}{{ $namespace := .Release.Namespace }}
{{- $hosts := list }}
{{- range $suffix := list "" (printf ".%s" $namespace) (printf ".%s.svc" $namespace) (printf ".%s.svc.%s" $namespace (.Values.clusterDomain | default "cluster.local")) }}
{{- $hosts = concat $hosts (list (printf "%s%s" $name $suffix) (printf "%s-nodes%s" $name $suffix) (printf "*.%s-nodes%s" $name $suffix)) }}
{{- end }}
{{- $further := include "goqueue.option" (list . "http.allowed-hosts" "none") }}
{{- if not (has $further (list "none" "")) }}{{ $hosts = append $hosts $further }}{{ end }}
{{- join "," $hosts }}
{{- end }}

{{/*
The container's variables: the chart's, then those of `env`, which replace variables of the same name.
Options that an older image does not know are set here and not in the file. An older server ignores an unknown variable but
rejects an unknown key.
*/}}
{{- define "goqueue.env" -}}
{{- $server := include "goqueue.server" . | fromYaml }}
{{- $pod := printf "$(GOQUEUE_NODE_ID).%s-nodes.%s.svc" (include "goqueue.name" .) .Release.Namespace }}
{{- $own := dict "GOQUEUE_HTTP_ALLOWED_HOSTS" (include "goqueue.allowedHosts" .) }}
{{- $_ := set $own "GOQUEUE_EXPECTED_NODES" (dict "configMapKeyRef" (dict "name" (include "goqueue.name" .) "key" "expected-nodes" "optional" true)) }}
{{- if $server.peerSecret }}{{ $_ := set $own "GOQUEUE_PEER_AUTH_SECRET_FILE" "/etc/goqueue/peer-auth/cluster-secret" }}{{ end }}
{{- if $server.sqsSecret }}{{ $_ := set $own "GOQUEUE_SQS_SECRET_FILE" "/etc/goqueue/sqs/sqs-secret" }}{{ end }}
{{- with .Values.tiering }}
{{- if and .credentialsSecretName .credentialChain }}{{ fail "set only one of tiering.credentialsSecretName and tiering.credentialChain" }}{{ end }}
{{- range $key, $value := pick . "url" "region" "endpoint" }}
{{- if $value }}{{ $_ := set $own (printf "GOQUEUE_TIERING_%s" (upper $key)) $value }}{{ end }}
{{- end }}
{{- if .credentialsSecretName }}{{ $_ := set $own "GOQUEUE_TIERING_CREDENTIALS_FILE" "/etc/goqueue/tiering/credentials" }}{{ end }}
{{- if .credentialChain }}{{ $_ := set $own "GOQUEUE_TIERING_CREDENTIAL_CHAIN" "true" }}{{ end }}
{{- end }}
{{- with (.Values.external).domain }}
{{- $_ := set $own "GOQUEUE_ADVERTISE_GRPC" (printf "$(GOQUEUE_NODE_ID).%s" .) }}
{{- $_ := set $own (ternary "GOQUEUE_ADVERTISE_KAFKA_EXTERNAL" "GOQUEUE_ADVERTISE_KAFKA" (hasKey $server.ports "kafka-external")) (printf "$(GOQUEUE_NODE_ID).%s" .) }}
{{- end }}
{{- $rackSource := include "goqueue.rackSource" . }}
{{- if eq $rackSource "node" }}{{ $_ := set $own "GOQUEUE_RACK_FILE" "/etc/goqueue/zone/rack" }}{{ end }}
{{- if eq $rackSource "pod" }}
{{- $_ := set $own "GOQUEUE_RACK" (dict "fieldRef" (dict "fieldPath" (printf "metadata.labels['%s']" (include "goqueue.zoneLabel" .)))) }}
{{- end }}

{{- /* For the goqueue command in this container, which the preStop hook runs. The certificate is issued for the pod's name. */}}
{{- $_ := set $own "GOQUEUE_SERVER" (printf "%s:%d" (ternary (printf "https://%s" $pod) "127.0.0.1" $server.tls.grpc) (int $server.ports.grpc)) }}
{{- $own = merge $own (include "goqueue.cliTls" . | fromYaml) }}
{{- /* `goqueue cluster recover` starts the server, whose variables can be valid only together with the file. */}}
{{- $_ := set $own "GOQUEUE_CONFIG" "/etc/goqueue/goqueue.yaml" }}
{{- if $server.auth }}
{{- $file := include "goqueue.option" (list . "auth.admin-key-file" "data") }}
{{- if (.Values.adminKey).secretName }}
{{- if ne $file "data" }}{{ fail "set only one of adminKey.secretName and config.auth.admin-key-file" }}{{ end }}
{{- $file = "/etc/goqueue/admin-key/admin.key" }}{{ $_ := set $own "GOQUEUE_AUTH_ADMIN_KEY_FILE" $file }}
{{- end }}
{{- $_ := set $own "GOQUEUE_KEY_FILE" (ternary "/var/lib/goqueue/admin.key" $file (eq $file "data")) }}
{{- end }}

{{- $env := list (dict "name" "GOQUEUE_NODE_ID" "valueFrom" (dict "fieldRef" (dict "fieldPath" "metadata.name"))) }}
{{- $given := list }}
{{- range .Values.env }}
{{- if not (and (eq .name "GOQUEUE_HTTP_ALLOWED_HOSTS") (hasKey . "value")) }}
{{- $_ := unset $own .name }}{{ $given = append $given . }}
{{- end }}
{{- end }}
{{- range $name, $value := $own }}{{ $env = append $env (dict "name" $name (ternary "valueFrom" "value" (kindIs "map" $value)) $value) }}{{ end }}
{{- toYaml (concat $env $given) }}
{{- end }}
