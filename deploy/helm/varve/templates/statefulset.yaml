# SPDX-License-Identifier: Apache-2.0
{{- $secret := .Values.security.secret }}
{{- if eq (not $secret) (not .Values.security.open) }}
{{- fail "set either security.secret, for TLS and authentication, or security.open=true (docs/kubernetes.md)" }}
{{- end }}
{{- if lt (int .Values.nodes) (int .Values.voters) }}
{{- fail (printf "%d nodes cannot have %d voters: raise nodes, or lower voters" (int .Values.nodes) (int .Values.voters)) }}
{{- end }}
{{- if not (regexMatch "^[a-z][-a-z0-9]{0,51}$" .Release.Name) }}
{{- fail (printf "%s cannot name a service: use a release name of up to 52 characters from a-z, 0-9 and -, beginning with a letter" .Release.Name) }}
{{- end }}
{{- if and .Values.rack.enabled (or (hasKey (.Values.settings | default dict) "node.rack") ((.Values.settings).node).rack) }}
{{- fail "set either rack.enabled or node.rack in settings, but not both" }}
{{- end }}
{{- $remote := .Values.remote }}
{{- if and $remote.url $remote.claimName }}
{{- fail "set either remote.url or remote.claimName, but not both" }}
{{- end }}
{{- if and $remote.url (not $remote.region) }}
{{- fail "remote.url needs remote.region, such as us-east-1" }}
{{- end }}
{{- if and (not $remote.url) (or $remote.region $remote.endpoint $remote.credentialsSecret) }}
{{- fail "remote.region, remote.endpoint and remote.credentialsSecret need remote.url" }}
{{- end }}
{{- $external := include "varve.external" . | fromYaml }}
{{- $discover := include "varve.discoverOptions" . }}
{{- $certManager := .Values.certManager }}
{{- $mirrorSources := .Values.mirror.sourcesSecret }}
{{- $schemas := .Values.schemaRegistry.enabled }}
{{- $host := printf "$(POD).%s" (include "varve.domain" .) }}
{{- $scheme := ternary "HTTP" "HTTPS" .Values.security.open }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "varve.labels" . | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-nodes
  replicas: {{ .Values.nodes }}
  # A pod's ordinal is its node id.
  ordinals: {start: 1}
  # Pods start in parallel, because a voter is not ready until the metadata quorum has formed.
  podManagementPolicy: Parallel
  # Kubernetes' own rolling update would stop a node while another one is down. The pod of rollout.yaml replaces the pods.
  updateStrategy: {type: OnDelete}
  minReadySeconds: {{ .Values.minReadySeconds }}
  selector:
    matchLabels: {{- include "varve.labels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "varve.labels" . | nindent 8 }}
      annotations:
        checksum/settings: {{ toYaml .Values.settings | sha256sum | quote }}
        {{- range $name, $value := .Values.podAnnotations }}
        {{ $name }}: {{ $value | quote }}
        {{- end }}
    spec:
      # A graceful shutdown transfers partition leadership. It times out after 30 s.
      terminationGracePeriodSeconds: 40
      automountServiceAccountToken: false
      {{- if $remote.serviceAccountName }}
      serviceAccountName: {{ $remote.serviceAccountName | quote }}
      {{- else if $discover }}
      serviceAccountName: {{ .Release.Name }}-discover
      {{- end }}
      # The environment variables of services could be mistaken for node settings.
      enableServiceLinks: false
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ . | quote }}
        {{- end }}
      {{- end }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      affinity:
        podAntiAffinity:
          {{- $apart := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "varve.labels" . | fromYaml)) }}
          {{- if eq .Values.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution: [{{ toJson $apart }}]
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100, podAffinityTerm: {{ toJson $apart }}}]
          {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "varve.labels" . | nindent 14 }}
      securityContext:
        {{- include "varve.user" . | nindent 8 }}
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      {{- if $discover }}
      initContainers:
        - name: discover
          image: {{ include "varve.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [varve, kubernetes, discover, /run/varve]
          args: {{- trim $discover | nindent 12 }}
          env:
            - name: POD
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: MACHINE
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
          # A pod reserves the larger of its containers' resources, so this costs nothing and keeps its QoS class.
          resources: {{ toJson .Values.resources }}
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: discovered, mountPath: /run/varve}
            - {name: tmp, mountPath: /tmp}
            - {name: account, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
      {{- end }}
      containers:
        - name: varve
          image: {{ include "varve.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          {{- with include "varve.start" . }}
          # The certificates are linked, not copied, so that a renewed secret takes effect without a restart.
          command:
            - bash
            - -ec
            - |
              {{- trim . | nindent 14 }}
              exec /opt/varve/container/entrypoint
          {{- end }}
          env:
            - name: POD
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: VARVE_NODE_NODE_ID
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}
            - {name: VARVE_NODE_CLUSTER_ID, value: {{ include "varve.clusterId" . | quote }}}
            - {name: VARVE_NODE_QUORUM_VOTERS, value: {{ include "varve.voters" . | quote }}}
            - {name: VARVE_NODE_LISTENERS, value: "public=0.0.0.0:7171@{{ $host }}:7171,kafka:kafka=0.0.0.0:9092@{{ $host }}:9092{{ include "varve.mqttListeners" . }}{{ if $schemas }},schemas:schema-registry=0.0.0.0:8081{{ end }}{{ if (.Values.httpApi).enabled }},http-api:http=0.0.0.0:8082{{ end }}"}
            {{- if (.Values.httpApi).enabled }}
            {{- $service := printf "%s.%s" .Release.Name .Release.Namespace }}
            - {name: VARVE_NODE_HTTP_API_HOSTS, value: {{ concat (list $service (printf "%s.svc" $service) (printf "%s.svc.%s" $service .Values.clusterDomain)) (.Values.httpApi.hosts | default list) | join "," | quote }}}
            - {name: VARVE_NODE_HTTP_API_ORIGINS, value: {{ join "," .Values.httpApi.origins | quote }}}
            {{- end }}
            - {name: VARVE_NODE_PEER_BIND, value: "0.0.0.0:7172"}
            - {name: VARVE_NODE_PEER_ADVERTISED, value: "{{ $host }}:7172"}
            - {name: VARVE_NODE_RAFT_BIND, value: "0.0.0.0:7173"}
            # The node uses a subdirectory, because the top of a volume belongs to root and contains lost+found.
            - {name: VARVE_NODE_STORAGE_DIRECTORIES, value: /var/lib/varve/data}
            - {name: VARVE_NODE_SECURITY, value: {{ ternary "open" "on" .Values.security.open | quote }}}
            {{- if $secret }}
            - {name: VARVE_NODE_TLS_DIRECTORY, value: /tmp/tls}
            - {name: VARVE_NODE_ADMIN_FILE, value: /etc/varve-secret/admin}
            - {name: VARVE_NODE_HTTP_TOKEN_FILE, value: /etc/varve-secret/token}
            # Authenticates the varve command in kubectl exec.
            - {name: VARVE_OWNER, value: /var/lib/varve/data}
            {{- end }}
            {{- if $mirrorSources }}
            - {name: VARVE_NODE_MIRROR_SOURCES_DIR, value: /etc/varve-mirror}
            {{- end }}
            {{- if $remote.url }}
            - {name: VARVE_NODE_REMOTE_URL, value: {{ $remote.url | quote }}}
            - {name: VARVE_NODE_REMOTE_S3_REGION, value: {{ $remote.region | quote }}}
            {{- with $remote.endpoint }}
            - {name: VARVE_NODE_REMOTE_S3_ENDPOINT, value: {{ . | quote }}}
            {{- end }}
            {{- with $remote.credentialsSecret }}
            - name: VARVE_NODE_REMOTE_S3_ACCESS_KEY_ID
              valueFrom: {secretKeyRef: {name: {{ . | quote }}, key: AWS_ACCESS_KEY_ID}}
            - name: VARVE_NODE_REMOTE_S3_SECRET_ACCESS_KEY
              valueFrom: {secretKeyRef: {name: {{ . | quote }}, key: AWS_SECRET_ACCESS_KEY}}
            {{- else }}
            - {name: VARVE_NODE_REMOTE_S3_CREDENTIALS, value: aws}
            {{- end }}
            {{- else if $remote.claimName }}
            - {name: VARVE_NODE_REMOTE_URL, value: "file:///var/lib/varve-remote"}
            {{- end }}
            {{- range .Values.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          ports:
            - {name: grpc, containerPort: 7171}
            - {name: peer, containerPort: 7172}
            - {name: raft, containerPort: 7173}
            - {name: http, containerPort: 7180}
            - {name: kafka, containerPort: 9092}
            {{- if $external }}
            - {name: grpc-external, containerPort: 7174}
            - {name: kafka-external, containerPort: 9094}
            {{- end }}
            {{- range $name, $port := include "varve.mqttPorts" . | fromYaml }}
            - {name: {{ $name }}, containerPort: {{ $port }}}
            {{- end }}
            {{- if $schemas }}
            - {name: schemas, containerPort: 8081}
            {{- end }}
            {{- if (.Values.httpApi).enabled }}
            - {name: http-api, containerPort: 8082}
            {{- end }}
          # The liveness check passes while a node recovers its logs or waits for other nodes, however long that takes.
          startupProbe:
            httpGet: {path: /health/live, port: http, scheme: {{ $scheme }}}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 90
          livenessProbe:
            httpGet: {path: /health/live, port: http, scheme: {{ $scheme }}}
            timeoutSeconds: 5
            failureThreshold: 6
          # The disruption budget counts ready pods, so a restarted node is ready only when its replicas have caught up.
          readinessProbe:
            httpGet: {path: "/health/ready?caught-up=true", port: http, scheme: {{ $scheme }}}
            periodSeconds: 5
            timeoutSeconds: 5
          resources: {{ toJson .Values.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/varve}
            - {name: settings, mountPath: /etc/varve, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            {{- if $secret }}
            - {name: secret, mountPath: /etc/varve-secret, readOnly: true}
            {{- end }}
            {{- if $certManager.enabled }}
            - {name: tls, mountPath: /etc/varve-tls, readOnly: true}
            {{- end }}
            {{- if $external.tlsSecret }}
            - {name: external-tls, mountPath: /etc/varve-external-tls, readOnly: true}
            {{- end }}
            {{- if $mirrorSources }}
            - {name: mirror-sources, mountPath: /etc/varve-mirror, readOnly: true}
            {{- end }}
            {{- if $remote.claimName }}
            - {name: remote, mountPath: /var/lib/varve-remote}
            {{- end }}
            {{- range $i, $name := .Values.extraSecrets }}
            - {name: extra-{{ $i }}, mountPath: /etc/varve-secrets/{{ $name }}, readOnly: true}
            {{- end }}
            {{- if $discover }}
            - {name: discovered, mountPath: /run/varve, readOnly: true}
            {{- end }}
      volumes:
        - {name: settings, configMap: {name: {{ .Release.Name | quote }}}}
        - {name: tmp, emptyDir: {}}
        {{- if $secret }}
        - {name: secret, secret: {secretName: {{ $secret | quote }}, defaultMode: 288}} # r--r-----
        {{- end }}
        {{- if $certManager.enabled }}
        # The pods of a StatefulSet share one template, so each mounts the secrets of all nodes.
        - name: tls
          projected:
            defaultMode: 288
            sources:
              {{- with $certManager.caSecret }}
              - secret: {name: {{ . | quote }}, items: [{key: ca.crt, path: ca.crt}]}
              {{- end }}
              {{- range $node := untilStep 1 (int (add1 .Values.nodes)) 1 }}
              - secret:
                  name: {{ $.Release.Name }}-{{ $node }}-tls
                  items:
                    - {key: tls.crt, path: node-{{ $node }}.crt}
                    - {key: tls.key, path: node-{{ $node }}.key}
                    {{- if not $certManager.caSecret }}
                    - {key: ca.crt, path: ca-{{ $node }}.crt}
                    {{- end }}
              {{- end }}
        {{- end }}
        {{- with $external.tlsSecret }}
        - {name: external-tls, secret: {secretName: {{ . | quote }}, defaultMode: 288}}
        {{- end }}
        {{- with $mirrorSources }}
        - {name: mirror-sources, secret: {secretName: {{ . | quote }}, defaultMode: 288}}
        {{- end }}
        {{- with $remote.claimName }}
        - {name: remote, persistentVolumeClaim: {claimName: {{ . | quote }}}}
        {{- end }}
        {{- range $i, $name := .Values.extraSecrets }}
        - {name: extra-{{ $i }}, secret: {secretName: {{ $name | quote }}, defaultMode: 288}}
        {{- end }}
        {{- if $discover }}
        - {name: discovered, emptyDir: {}}
        - name: account
          projected:
            sources:
              - serviceAccountToken: {path: token, expirationSeconds: 600}
              - configMap: {name: kube-root-ca.crt, items: [{key: ca.crt, path: ca.crt}]}
              - downwardAPI: {items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]}
        {{- end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size | quote }}}
