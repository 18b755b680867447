airflowVersion: "3.3.2"
executor: CeleryExecutor,KubernetesExecutor
env:
  - name: LOG_FORMAT
    value: json
secret:
  - envName: TILL_URL
    secretName: till
    secretKey: url
config:
  secrets:
    backend: airflow.providers.hashicorp.secrets.vault.VaultBackend
    backend_kwargs: '{"url":"https://vault.vault.svc:8200","auth_type":"kubernetes","kubernetes_role":"plenum-quay-airflow-shared","kubernetes_jwt_path":"/var/run/plenum/token","mount_point":"secret","kv_engine_version":2,"connections_path":"airflow/connections/shared","variables_path":"airflow/variables/shared","config_path":null,"verify":"/var/run/plenum/ca.pem","use_team_secrets_path":false}'
extraConfigMaps:
  plenum-ca:
    data: |
      ca.pem: |
        -----BEGIN CERTIFICATE-----
        MIIBszCCAVqgAwIBAgIUOULWFvvIoJvUeaCRsfUoGBwfgWkwCgYIKoZIzj0EAwIw
        FzEVMBMGA1UEAxMMVmF1bHQgRGV2IENBMB4XDTI3MDEwOTExMjIxNloXDTM3MDEw
        NjExMjMxNlowFzEVMBMGA1UEAxMMVmF1bHQgRGV2IENBMFkwEwYHKoZIzj0CAQYI
        KoZIzj0DAQcDQgAEAzMnhR/Seopse2adPxoMS3bMbmJZFZIxnFdrAFLf5RZxBcSh
        0dCOhE0JpSaBzm4BCK3I4t0PKpdo2Aa6RAftD6OBgzCBgDAOBgNVHQ8BAf8EBAMC
        AgQwHQYDVR0lBBYwFAYIKwYBBQUHAwEGCCsGAQUFBwMCMA8GA1UdEwEB/wQFMAMB
        Af8wHQYDVR0OBBYEFPoWIISBESM85WAqiBWedOg7n98HMB8GA1UdIwQYMBaAFPoW
        IISBESM85WAqiBWedOg7n98HMAoGCCqGSM49BAMCA0cAMEQCIDveLEqVd7Y+yOAv
        k4JMfOaVMZ6qnJiVEZkyC97bDvuxAiBPUM0Op9ALo3rIUgKCDx8uHl7/L54vKrb8
        j4BiuWluiw==
        -----END CERTIFICATE-----
volumes:
  - name: plenum
    projected:
      sources:
        - serviceAccountToken:
            path: token
            audience: vault
        - configMap:
            name: plenum-ca
volumeMounts:
  - name: plenum
    mountPath: /var/run/plenum
    readOnly: true
workers:
  celery:
    sets:
      - name: cranes
        queue: cranes
        serviceAccount:
          create: true
          name: hub-airflow-worker-cranes
        env:
          - name: AIRFLOW__SECRETS__BACKEND_KWARGS
            value: '{"url":"https://vault.vault.svc:8200","auth_type":"kubernetes","kubernetes_role":"plenum-quay-team-cranes","kubernetes_jwt_path":"/var/run/plenum/token","mount_point":"secret","kv_engine_version":2,"connections_path":["airflow/connections/cranes","airflow/connections/shared"],"variables_path":["airflow/variables/cranes","airflow/variables/shared"],"config_path":null,"verify":"/var/run/plenum/ca.pem","use_team_secrets_path":false}'
          - name: AIRFLOW__WORKERS__SECRETS_BACKEND
            value: airflow.providers.hashicorp.secrets.vault.VaultBackend
          - name: AIRFLOW__WORKERS__SECRETS_BACKEND_KWARGS
            value: '{"url":"https://vault.vault.svc:8200","auth_type":"kubernetes","kubernetes_role":"plenum-quay-team-cranes","kubernetes_jwt_path":"/var/run/plenum/token","mount_point":"secret","kv_engine_version":2,"connections_path":["airflow/connections/cranes","airflow/connections/shared"],"variables_path":["airflow/variables/cranes","airflow/variables/shared"],"config_path":null,"verify":"/var/run/plenum/ca.pem","use_team_secrets_path":false}'
        waitForMigrations:
          env:
            - name: AIRFLOW__SECRETS__BACKEND_KWARGS
              value: '{"url":"https://vault.vault.svc:8200","auth_type":"kubernetes","kubernetes_role":"plenum-quay-team-cranes","kubernetes_jwt_path":"/var/run/plenum/token","mount_point":"secret","kv_engine_version":2,"connections_path":["airflow/connections/cranes","airflow/connections/shared"],"variables_path":["airflow/variables/cranes","airflow/variables/shared"],"config_path":null,"verify":"/var/run/plenum/ca.pem","use_team_secrets_path":false}'
            - name: AIRFLOW__WORKERS__SECRETS_BACKEND
              value: airflow.providers.hashicorp.secrets.vault.VaultBackend
            - name: AIRFLOW__WORKERS__SECRETS_BACKEND_KWARGS
              value: '{"url":"https://vault.vault.svc:8200","auth_type":"kubernetes","kubernetes_role":"plenum-quay-team-cranes","kubernetes_jwt_path":"/var/run/plenum/token","mount_point":"secret","kv_engine_version":2,"connections_path":["airflow/connections/cranes","airflow/connections/shared"],"variables_path":["airflow/variables/cranes","airflow/variables/shared"],"config_path":null,"verify":"/var/run/plenum/ca.pem","use_team_secrets_path":false}'
      - name: docks
        queue: docks
        serviceAccount:
          create: true
          name: hub-airflow-worker-docks
        env:
          - name: AIRFLOW__SECRETS__BACKEND_KWARGS
            value: '{"url":"https://vault.vault.svc:8200","auth_type":"kubernetes","kubernetes_role":"plenum-quay-team-docks","kubernetes_jwt_path":"/var/run/plenum/token","mount_point":"secret","kv_engine_version":2,"connections_path":["airflow/connections/docks","airflow/connections/shared"],"variables_path":["airflow/variables/docks","airflow/variables/shared"],"config_path":null,"verify":"/var/run/plenum/ca.pem","use_team_secrets_path":false}'
          - name: AIRFLOW__WORKERS__SECRETS_BACKEND
            value: airflow.providers.hashicorp.secrets.vault.VaultBackend
          - name: AIRFLOW__WORKERS__SECRETS_BACKEND_KWARGS
            value: '{"url":"https://vault.vault.svc:8200","auth_type":"kubernetes","kubernetes_role":"plenum-quay-team-docks","kubernetes_jwt_path":"/var/run/plenum/token","mount_point":"secret","kv_engine_version":2,"connections_path":["airflow/connections/docks","airflow/connections/shared"],"variables_path":["airflow/variables/docks","airflow/variables/shared"],"config_path":null,"verify":"/var/run/plenum/ca.pem","use_team_secrets_path":false}'
        waitForMigrations:
          env:
            - name: AIRFLOW__SECRETS__BACKEND_KWARGS
              value: '{"url":"https://vault.vault.svc:8200","auth_type":"kubernetes","kubernetes_role":"plenum-quay-team-docks","kubernetes_jwt_path":"/var/run/plenum/token","mount_point":"secret","kv_engine_version":2,"connections_path":["airflow/connections/docks","airflow/connections/shared"],"variables_path":["airflow/variables/docks","airflow/variables/shared"],"config_path":null,"verify":"/var/run/plenum/ca.pem","use_team_secrets_path":false}'
            - name: AIRFLOW__WORKERS__SECRETS_BACKEND
              value: airflow.providers.hashicorp.secrets.vault.VaultBackend
            - name: AIRFLOW__WORKERS__SECRETS_BACKEND_KWARGS
              value: '{"url":"https://vault.vault.svc:8200","auth_type":"kubernetes","kubernetes_role":"plenum-quay-team-docks","kubernetes_jwt_path":"/var/run/plenum/token","mount_point":"secret","kv_engine_version":2,"connections_path":["airflow/connections/docks","airflow/connections/shared"],"variables_path":["airflow/variables/docks","airflow/variables/shared"],"config_path":null,"verify":"/var/run/plenum/ca.pem","use_team_secrets_path":false}'
airflowLocalSettings: |
  # BEGIN plenum: runs each team's tasks with that team's access to Vault. `plenum adopt` rewrites this block.
  PLENUM_TEAMS = {
      "cranes": {"queue":"cranes","account":"hub-airflow-worker-cranes","env":[{"name":"AIRFLOW__SECRETS__BACKEND_KWARGS","value":"{\"url\":\"https://vault.vault.svc:8200\",\"auth_type\":\"kubernetes\",\"kubernetes_role\":\"plenum-quay-team-cranes\",\"kubernetes_jwt_path\":\"/var/run/plenum/token\",\"mount_point\":\"secret\",\"kv_engine_version\":2,\"connections_path\":[\"airflow/connections/cranes\",\"airflow/connections/shared\"],\"variables_path\":[\"airflow/variables/cranes\",\"airflow/variables/shared\"],\"config_path\":null,\"verify\":\"/var/run/plenum/ca.pem\",\"use_team_secrets_path\":false}"},{"name":"AIRFLOW__WORKERS__SECRETS_BACKEND","value":"airflow.providers.hashicorp.secrets.vault.VaultBackend"},{"name":"AIRFLOW__WORKERS__SECRETS_BACKEND_KWARGS","value":"{\"url\":\"https://vault.vault.svc:8200\",\"auth_type\":\"kubernetes\",\"kubernetes_role\":\"plenum-quay-team-cranes\",\"kubernetes_jwt_path\":\"/var/run/plenum/token\",\"mount_point\":\"secret\",\"kv_engine_version\":2,\"connections_path\":[\"airflow/connections/cranes\",\"airflow/connections/shared\"],\"variables_path\":[\"airflow/variables/cranes\",\"airflow/variables/shared\"],\"config_path\":null,\"verify\":\"/var/run/plenum/ca.pem\",\"use_team_secrets_path\":false}"}],"secrets":[]},
      "docks": {"queue":"docks","account":"hub-airflow-worker-docks","env":[{"name":"AIRFLOW__SECRETS__BACKEND_KWARGS","value":"{\"url\":\"https://vault.vault.svc:8200\",\"auth_type\":\"kubernetes\",\"kubernetes_role\":\"plenum-quay-team-docks\",\"kubernetes_jwt_path\":\"/var/run/plenum/token\",\"mount_point\":\"secret\",\"kv_engine_version\":2,\"connections_path\":[\"airflow/connections/docks\",\"airflow/connections/shared\"],\"variables_path\":[\"airflow/variables/docks\",\"airflow/variables/shared\"],\"config_path\":null,\"verify\":\"/var/run/plenum/ca.pem\",\"use_team_secrets_path\":false}"},{"name":"AIRFLOW__WORKERS__SECRETS_BACKEND","value":"airflow.providers.hashicorp.secrets.vault.VaultBackend"},{"name":"AIRFLOW__WORKERS__SECRETS_BACKEND_KWARGS","value":"{\"url\":\"https://vault.vault.svc:8200\",\"auth_type\":\"kubernetes\",\"kubernetes_role\":\"plenum-quay-team-docks\",\"kubernetes_jwt_path\":\"/var/run/plenum/token\",\"mount_point\":\"secret\",\"kv_engine_version\":2,\"connections_path\":[\"airflow/connections/docks\",\"airflow/connections/shared\"],\"variables_path\":[\"airflow/variables/docks\",\"airflow/variables/shared\"],\"config_path\":null,\"verify\":\"/var/run/plenum/ca.pem\",\"use_team_secrets_path\":false}"}],"secrets":[]},
  }
  _policy_before_plenum = globals().get("task_policy")


  def task_policy(task):
      from pathlib import PurePath
      from airflow.configuration import conf

      if _policy_before_plenum:
          _policy_before_plenum(task)
      path = PurePath(task.dag.relative_fileloc or task.dag.fileloc)
      parts = [part.lower().replace("-", "_") for part in (*path.parent.parts, path.stem)]
      names = [name for part in parts for name in (part, part.partition("_")[2] if part.startswith(("project_", "team_")) else "")]
      teams = [team for team in PLENUM_TEAMS.values() if team["queue"] == task.queue]
      teams += [PLENUM_TEAMS[name] for name in names if name in PLENUM_TEAMS]
      if not teams:
          return
      if task.queue == conf.get("operators", "default_queue"):
          task.queue = teams[0]["queue"]
      task.executor_config = _with_team_pod(task.executor_config, teams[0])


  def _with_team_pod(config, team):
      from copy import deepcopy
      from kubernetes.client import models as k8s

      config = deepcopy(config or dict())
      pod = config.setdefault("pod_override", k8s.V1Pod())
      spec = pod.spec = pod.spec or k8s.V1PodSpec(containers=[])
      spec.containers = spec.containers or [k8s.V1Container(name="base")]
      base = spec.containers[0]
      spec.service_account_name = spec.service_account_name or team["account"]
      names = [one.name for one in base.env or []]
      if "AIRFLOW__SECRETS__BACKEND_KWARGS" in names or "AIRFLOW__SECRETS__BACKEND_KWARGS_CMD" in names:
          return config
      base.env = [*(base.env or []), *(k8s.V1EnvVar(**one) for one in team["env"])]
      for one in team["secrets"]:
          source = k8s.V1SecretVolumeSource(secret_name=one["secret"])
          mount = k8s.V1VolumeMount(name=one["name"], mount_path=one["path"], read_only=True)
          spec.volumes = [*(spec.volumes or []), k8s.V1Volume(name=one["name"], secret=source)]
          base.volume_mounts = [*(base.volume_mounts or []), mount]
      return config
  # END plenum
# Plenum takes the release from this line: helm upgrade --install hub apache-airflow/airflow -n data -f values.yaml
