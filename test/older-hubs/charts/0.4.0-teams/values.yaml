airflowVersion: "3.3.2"
executor: CeleryExecutor,KubernetesExecutor
env:
  - name: LOG_FORMAT
    value: json
secret:
  - envName: TILL_URL
    secretName: till
    secretKey: url
# Vault settings. `plenum adopt` rewrites the values in this file that are marked "plenum".
volumes:
  - { name: plenum, projected: { sources: [ { serviceAccountToken: { path: token, audience: vault } }, { downwardAPI: { items: [ { path: ca.pem, fieldRef: { fieldPath: "metadata.annotations['plenum/ca']" } } ] } }, { secret: { name: plenum-files-prod } } ] } } # plenum
volumeMounts:
  - { name: plenum, mountPath: /var/run/plenum, readOnly: true } # plenum
  - { name: plenum, subPath: plenum.zip, mountPath: /opt/plenum.zip } # plenum
  - { name: plenum, subPath: plenum.pth, mountPath: /home/airflow/.local/lib/python3.9/site-packages/plenum.pth } # plenum
  - { name: plenum, subPath: plenum.pth, mountPath: /home/airflow/.local/lib/python3.10/site-packages/plenum.pth } # plenum
  - { name: plenum, subPath: plenum.pth, mountPath: /home/airflow/.local/lib/python3.11/site-packages/plenum.pth } # plenum
  - { name: plenum, subPath: plenum.pth, mountPath: /home/airflow/.local/lib/python3.12/site-packages/plenum.pth } # plenum
  - { name: plenum, subPath: plenum.pth, mountPath: /home/airflow/.local/lib/python3.13/site-packages/plenum.pth } # plenum
  - { name: plenum, subPath: plenum.pth, mountPath: /home/airflow/.local/lib/python3.14/site-packages/plenum.pth } # plenum
workers:
  celery:
    sets:
      - name: cranes
        queue: cranes
        serviceAccount:
          create: true
          name: hub-airflow-worker-cranes
        env:
          - &plenum-kwargs-cranes { name: AIRFLOW__SECRETS__BACKEND_KWARGS, value: '{"url":"https://vault.vault.svc:8200","auth_type":"kubernetes","kubernetes_role":"plenum-quay-team-cranes","kubernetes_jwt_path":"/var/run/plenum/token","mount_point":"secret","kv_engine_version":2,"connections_path":["airflow/connections/cranes","airflow/connections/shared"],"variables_path":["airflow/variables/cranes","airflow/variables/shared"],"config_path":null,"verify":"/var/run/plenum/ca.pem","use_team_secrets_path":false}' } # plenum
        waitForMigrations:
          env:
            - *plenum-kwargs-cranes # plenum
      - name: docks
        queue: docks
        serviceAccount:
          create: true
          name: hub-airflow-worker-docks
        env:
          - &plenum-kwargs-docks { name: AIRFLOW__SECRETS__BACKEND_KWARGS, value: '{"url":"https://vault.vault.svc:8200","auth_type":"kubernetes","kubernetes_role":"plenum-quay-team-docks","kubernetes_jwt_path":"/var/run/plenum/token","mount_point":"secret","kv_engine_version":2,"connections_path":["airflow/connections/docks","airflow/connections/shared"],"variables_path":["airflow/variables/docks","airflow/variables/shared"],"config_path":null,"verify":"/var/run/plenum/ca.pem","use_team_secrets_path":false}' } # plenum
        waitForMigrations:
          env:
            - *plenum-kwargs-docks # plenum
airflowLocalSettings: |
  # BEGIN plenum: runs each team's tasks with that team's access to Vault. `plenum adopt` rewrites this block.
  from typing import Any

  PLENUM_TEAMS: "dict[str, Any]" = {}
  _policy_before_plenum = globals().get("task_policy")


  def task_policy(task: Any) -> None:
      from pathlib import PurePath

      from airflow.configuration import conf

      if _policy_before_plenum:
          _policy_before_plenum(task)
      path = PurePath(task.dag.relative_fileloc or task.dag.fileloc)
      parts = [part.lower().replace("-", "_") for part in (*path.parent.parts, path.stem)]
      names = [
          name
          for part in parts
          for name in (part, part.partition("_")[2] if part.startswith(("project_", "team_")) else "")
      ]
      teams = [team for team in PLENUM_TEAMS.values() if team["queue"] == task.queue]
      teams += [PLENUM_TEAMS[name] for name in names if name in PLENUM_TEAMS]
      if not teams:
          return
      if task.queue == conf.get("operators", "default_queue"):
          task.queue = teams[0]["queue"]
      if "account" in teams[0]:
          task.executor_config = _with_team_pod(task.executor_config, teams[0])


  def _with_team_pod(config: Any, team: "dict[str, Any]") -> Any:
      from copy import deepcopy

      from kubernetes.client import models as k8s

      config = deepcopy(config or {})
      pod = config.setdefault("pod_override", k8s.V1Pod())
      spec = pod.spec = pod.spec or k8s.V1PodSpec(containers=[])
      spec.containers = spec.containers or [k8s.V1Container(name="base")]
      base = spec.containers[0]
      spec.service_account_name = spec.service_account_name or team["account"]
      if any(one.name.startswith("AIRFLOW__SECRETS__BACKEND_KWARGS") for one in base.env or []):
          return config
      base.env = [*(base.env or []), *(k8s.V1EnvVar(**one) for one in team["env"])]
      for one in team["secrets"]:
          source = k8s.V1SecretVolumeSource(secret_name=one["secret"])
          mount = k8s.V1VolumeMount(name=one["name"], mount_path=one["path"], read_only=True)
          spec.volumes = [*(spec.volumes or []), k8s.V1Volume(name=one["name"], secret=source)]
          base.volume_mounts = [*(base.volume_mounts or []), mount]
      return config


  PLENUM_TEAMS.update({
      "cranes": {"queue":"cranes","account":"hub-airflow-worker-cranes","env":[{"name":"AIRFLOW__SECRETS__BACKEND_KWARGS","value":"{\"url\":\"https://vault.vault.svc:8200\",\"auth_type\":\"kubernetes\",\"kubernetes_role\":\"plenum-quay-team-cranes\",\"kubernetes_jwt_path\":\"/var/run/plenum/token\",\"mount_point\":\"secret\",\"kv_engine_version\":2,\"connections_path\":[\"airflow/connections/cranes\",\"airflow/connections/shared\"],\"variables_path\":[\"airflow/variables/cranes\",\"airflow/variables/shared\"],\"config_path\":null,\"verify\":\"/var/run/plenum/ca.pem\",\"use_team_secrets_path\":false}"}],"secrets":[]},
      "docks": {"queue":"docks","account":"hub-airflow-worker-docks","env":[{"name":"AIRFLOW__SECRETS__BACKEND_KWARGS","value":"{\"url\":\"https://vault.vault.svc:8200\",\"auth_type\":\"kubernetes\",\"kubernetes_role\":\"plenum-quay-team-docks\",\"kubernetes_jwt_path\":\"/var/run/plenum/token\",\"mount_point\":\"secret\",\"kv_engine_version\":2,\"connections_path\":[\"airflow/connections/docks\",\"airflow/connections/shared\"],\"variables_path\":[\"airflow/variables/docks\",\"airflow/variables/shared\"],\"config_path\":null,\"verify\":\"/var/run/plenum/ca.pem\",\"use_team_secrets_path\":false}"}],"secrets":[]},
  })
  # END plenum
