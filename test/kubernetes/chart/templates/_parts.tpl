{{- define "prefix" -}}
{{- .Values.fullnameOverride | default (ternary .Release.Name (print .Release.Name "-airflow") (contains "airflow" .Release.Name)) -}}
{{- end -}}

{{/* Every workload as JSON: its name, account, arguments and own values. */}}
{{- define "components" -}}
{{- $all := list -}}
{{- $named := dict "scheduler" "scheduler" "triggerer" "triggerer" -}}
{{- if hasPrefix "2" .Values.airflowVersion -}}
  {{- $_ := set $named "webserver" "webserver" -}}
{{- else -}}
  {{- $_ := merge $named (dict "apiServer" "api-server" "dagProcessor" "dag-processor") -}}
{{- end -}}
{{- range $key, $name := $named -}}
  {{- $all = append $all (dict "name" $name "kind" $name "args" (list $name) "own" (get $.Values $key | default dict)) -}}
{{- end -}}
{{- $all = append $all (dict "name" "migrate-database-job" "kind" "job" "args" (list "db" "migrate") "own" dict) -}}
{{- $common := omit .Values.workers "celery" -}}
{{- $all = append $all (dict "name" "worker" "kind" "worker" "args" (list "celery" "worker") "own" $common) -}}
{{- range .Values.workers.celery.sets -}}
  {{- $own := mergeOverwrite (deepCopy $common) . -}}
  {{- $all = append $all (dict "name" (print "worker-" .name) "kind" "worker" "args" (list "celery" "worker" "-q" .queue) "own" $own) -}}
{{- end -}}
{{- range $all -}}
  {{- $_ := set . "account" (dig "serviceAccount" "name" (print (include "prefix" $) "-" .name) .own) -}}
{{- end -}}
{{- toJson $all -}}
{{- end -}}

{{/* A container as JSON. It takes root, name, args, env and own. */}}
{{- define "container" -}}
{{- $values := .root.Values -}}
{{- $env := $values.env -}}
{{- range $values.secret -}}
  {{- $env = append $env (dict "name" .envName "valueFrom" (dict "secretKeyRef" (dict "name" .secretName "key" .secretKey))) -}}
{{- end -}}
{{- $env = concat $env (tpl $values.extraEnv .root | fromYamlArray) -}}
{{- range $name, $isOn := $values.enableBuiltInSecretEnvVars -}}
  {{- if $isOn -}}
    {{- $env = append $env (dict "name" $name "valueFrom" (dict "secretKeyRef" (dict "name" (print $.root.Release.Name "-built-in") "key" $name))) -}}
  {{- end -}}
{{- end -}}
{{- $config := list
  (dict "name" "config" "mountPath" "/opt/airflow/airflow.cfg" "subPath" "airflow.cfg")
  (dict "name" "config" "mountPath" "/opt/airflow/config/airflow_local_settings.py" "subPath" "airflow_local_settings.py") -}}
{{- if and (eq .name "scheduler") (contains "Kubernetes" $values.executor) -}}
  {{- $config = append $config (dict "name" "config" "mountPath" "/opt/airflow/pod_templates/pod_template_file.yaml" "subPath" "pod_template_file.yaml") -}}
{{- end -}}
{{- dict "name" .name "image" "airflow" "args" .args "env" (concat $env (.env | default list))
  "envFrom" (tpl $values.extraEnvFrom .root | fromYamlArray)
  "volumeMounts" (concat $config $values.volumeMounts (.own.extraVolumeMounts | default list)) | toJson -}}
{{- end -}}

{{/* A pod's spec as JSON. It takes root, component and the name of the main container. */}}
{{- define "pod" -}}
{{- $own := .component.own -}}
{{- $main := include "container" (dict "root" .root "name" .name "args" .component.args "env" $own.env "own" $own) | fromJson -}}
{{- $wait := include "container" (dict "root" .root "name" "wait-for-airflow-migrations" "args" (list "db" "check-migrations") "env" (dig "waitForMigrations" "env" list $own) "own" $own) | fromJson -}}
{{- $config := dict "name" "config" "configMap" (dict "name" (print .root.Release.Name "-config")) -}}
{{- dict "serviceAccountName" .component.account
  "initContainers" (concat (list $wait) ($own.extraInitContainers | default list))
  "containers" (concat (list $main) ($own.extraContainers | default list))
  "volumes" (concat (list $config) .root.Values.volumes ($own.extraVolumes | default list)) | toJson -}}
{{- end -}}
