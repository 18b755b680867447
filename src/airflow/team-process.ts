/** How a process of Airflow is started so that it runs the code of one team alone. Pure. */
import { type AirflowSetting, AirflowSettingsError } from './settings.ts'
import { isAtLeast, parseVersion } from './versions.ts'

export type ProcessKind = 'worker' | 'dag-processor' | 'triggerer'

export interface TeamProcess {
  /** The arguments of `airflow`. */
  readonly command: readonly string[]
  readonly settings: readonly AirflowSetting[]
  /** What has to be true elsewhere, so that the team's code comes to this process. */
  readonly needs: string
}

/** @throws {AirflowSettingsError} if this Airflow has one such process for all teams. */
export function teamProcess(kind: ProcessKind, team: string, airflowVersion: string): TeamProcess {
  const version = parseVersion(airflowVersion, 'airflow')
  if (kind === 'worker')
    return {
      command: ['celery', 'worker', '--queues', team],
      settings: [],
      needs: `the team's tasks need queue="${team}"`,
    }
  if (kind === 'dag-processor') {
    if (isAtLeast(version, [3, 0, 0]))
      return {
        command: [kind, '--bundle-name', team],
        settings: [],
        needs: `the team's DAGs need a bundle called ${team}`,
      }
    return {
      // This is the folder of Airflow's image. Unlike other commands, this one does not replace the word DAGS_FOLDER.
      command: [kind, '--subdir', `/opt/airflow/dags/${team}`],
      settings: [{ section: 'scheduler', key: 'standalone_dag_processor', value: 'True' }],
      needs:
        "the team's DAGs need to be in that folder, and the scheduler needs [scheduler] standalone_dag_processor too",
    }
  }
  if (!isAtLeast(version, [3, 2, 0])) {
    throw new AirflowSettingsError(
      'airflowVersion',
      `in Airflow ${airflowVersion} each triggerer runs the deferred tasks of all teams: give it the central settings, and share what those tasks need. Airflow 3.2 can have one for each team`,
    )
  }
  return {
    command: [kind, '--queues', team],
    settings: [{ section: 'triggerer', key: 'queues_enabled', value: 'True' }],
    needs: "the team's workers need [triggerer] queues_enabled too",
  }
}
