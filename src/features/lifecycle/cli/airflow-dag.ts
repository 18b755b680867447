/** `plenum airflow dag`: prints a DAG that checks Airflow's lookups. Contacts neither Vault nor Airflow. */
import { CommandError } from '../../../base/findings/failure.ts'
import { teamsWithWorkers } from '../../../core/kubernetes/hub-pods.ts'
import { probeDag } from '../../../core/probe/dag.ts'
import { openHub, requireProject } from '../../../core/runtime/open-hub.ts'
import { PERIODS } from '../../../core/schedule/periods.ts'
import type { Screen } from '../../../terminal/screen.ts'
import type { AirflowDagFlags } from './options.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export function airflowDag(options: AirflowDagFlags, screen: Screen): number {
  const { project, every } = options
  const { hub, target, environment } = openHub(options, screen, 'unchecked')
  if (project !== undefined) requireProject(hub, project)
  const withQueue = hub.teams === 'apart' ? teamsWithWorkers({ hub, target }) : []
  const dag = probeDag(hub, { project, withQueue, cron: every && PERIODS[every].cron })
  if (dag === undefined)
    throw new CommandError('entry-unknown', `no connections or variables to check in ${environment}`, {
      hint: `declare one with ${plenum('add')}`,
    })
  screen.print(dag.text.trimEnd())
  screen.document(dag)
  return 0
}
