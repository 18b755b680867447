/** Builds the command and settings for an Airflow process that runs only one team's code. Pure. */
import { type AirflowSetting, AirflowSettingsError } from './settings.ts'
import { isAtLeast, parseVersion } from './versions.ts'

export type ProcessKind = 'worker' | 'dag-processor' | 'triggerer'

export interface TeamProcess {
  /** The arguments for the `airflow` command. */
  readonly command: readonly string[]
  readonly settings: readonly AirflowSetting[]
  /** Describes the additional setup required to route the team's code to this process. */
  readonly needs: string
}

/** @throws {AirflowSettingsError} if this Airflow version cannot run one process of the given `kind` per team. */
export function teamProcess(kind: ProcessKind, team: string, airflowVersion: string): TeamProcess {
  const version = parseVersion(airflowVersion, 'airflow')
  if (kind === 'worker')
    return {
      command: ['celery', 'worker', '--queues', team],
      settings: [],
      needs: `the team's tasks must set queue="${team}"`,
    }
  if (kind === 'dag-processor') {
    if (isAtLeast(version, [3, 0, 0]))
      return {
        command: [kind, '--bundle-name', team],
        settings: [],
        needs: `the team's DAGs must be in a DAG bundle named ${team}`,
      }
    return {
      // `/opt/airflow/dags` is the DAG folder in Airflow's image. The path is hard-coded because, unlike other Airflow
      // commands, `dag-processor` does not expand the placeholder DAGS_FOLDER.
      command: [kind, '--subdir', `/opt/airflow/dags/${team}`],
      settings: [{ section: 'scheduler', key: 'standalone_dag_processor', value: 'True' }],
      needs:
        "the team's DAGs must be in the --subdir folder, and [scheduler] standalone_dag_processor must be enabled on the scheduler too",
    }
  }
  if (!isAtLeast(version, [3, 2, 0])) {
    throw new AirflowSettingsError(
      'airflowVersion',
      `a separate triggerer per team requires Airflow 3.2. In Airflow ${airflowVersion}, each triggerer runs the deferred tasks of all teams. Give the triggerer the same Vault settings as the scheduler. If a deferred task needs a connection or variable, share that entry with all teams`,
    )
  }
  return {
    command: [kind, '--queues', team],
    settings: [{ section: 'triggerer', key: 'queues_enabled', value: 'True' }],
    needs: "the team's workers must also set [triggerer] queues_enabled",
  }
}
