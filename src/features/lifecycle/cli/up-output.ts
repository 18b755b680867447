/** Formats the report of `plenum up`. Pure. */
import { posix } from 'node:path'
import type { UpReport } from '../../../core/reconcile/up-report.ts'
import type { Paint } from '../../../core/plan/index.ts'
import { findingLines, verifyDocument, verifySummaryLines } from '../../../core/verify/index.ts'
import { applySummary, notDoneLines, problemLines } from '../../../terminal/apply-output.ts'
import { table } from '../../../base/text/table.ts'
import { attachPolicyHint } from '../../../hub/index.ts'
import { plenum } from '../../../base/findings/command-line.ts'

/** Returns only the report's problem lines, for `-q`. */
export function upProblems(report: UpReport, paint: Paint): string[] {
  return [...applyProblems(report, paint), ...findingLines(report.verify, paint)]
}

export function renderUp(report: UpReport, paint: Paint): string {
  return [
    ...vaultLines(report),
    ...block('apply', [applySummary(report.apply), ...applyProblems(report, paint)]),
    ...block('verify', [
      ...verifySummaryLines(report.verify),
      ...findingLines(report.verify, paint),
      `not checked in Airflow: run ${plenum('verify')} while Airflow is running`,
    ]),
    ...dockerLines(report),
    ...block('web UI', [`run ${plenum('ui')} to open the hub in your browser`]),
    '',
    ...nextLines(report),
  ].join('\n')
}

export function upDocument({ verify, missing: _missing, ...rest }: UpReport): object {
  return { ...rest, verify: verifyDocument(verify) }
}

export const DEV_WARNING =
  'dev mode: NOT SAFE for production (the server unseals itself with a key in your configuration folder).'

const MARGIN = '  '
const LABEL_WIDTH = 7

export function block(label: string, [first = '', ...rest]: readonly string[]): string[] {
  const rows = [[label, first], ...rest.map((line) => ['', line])]
  return table(rows, { minWidths: [LABEL_WIDTH], colored: true }).map((line) => `${MARGIN}${line}`)
}

function vaultLines({ vault: { kind, address, data }, service }: UpReport): string[] {
  if (service !== undefined)
    return block('vault', [
      `OpenBao service at ${address}, ${service.running ? 'unsealed' : 'not running'}; data in ${data}`,
    ])
  const where = kind === 'embedded' ? `embedded at ${address}, unsealed` : address
  return block('vault', [data === undefined ? where : `${where}; data in ${data}`])
}

function dockerLines({ service, compose, environment }: UpReport): string[] {
  const names = [...new Set(service?.restarted ?? compose?.restarted)].join(', ')
  const other = compose?.environment === environment ? '' : `; to make them read ${environment}, pass --switch`
  const lines = [
    ...(compose === undefined ? [] : [`this folder's containers read ${compose.environment}${other}`]),
    ...(compose?.unchecked === undefined ? [] : [`running ones were not checked: ${compose.unchecked}`]),
    ...(names === '' ? [] : [`restarted ${names}: the mounted credential folder had been deleted or replaced`]),
  ]
  return lines.length === 0 ? [] : block('docker', lines)
}

function nextLines(report: UpReport): string[] {
  const { service, teams, airflow, compose, environment } = report
  if (teams !== undefined)
    return [...(teams.settings.length > 0 ? teamLines(teams, airflow) : []), ...connectLines(report)]
  if (airflow.elsewhere !== undefined) return connectLines(report)
  if (airflow.policy !== undefined)
    return [
      `${MARGIN}Airflow keeps its own login: ${attachPolicyHint({ name: airflow.policy })}.`,
      `${MARGIN}Run ${plenum('airflow config', environment)} to see what its settings need.`,
    ]
  const isForContainers = compose === undefined ? service !== undefined : compose.environment === environment
  if (!isForContainers) return airflowLines(report)
  return [
    service?.running !== false
      ? `${MARGIN}Start Airflow with your usual \`docker compose up\` command.`
      : `${MARGIN}The service starts with Airflow: run \`docker compose up -d\` or \`astro dev start\`.`,
    `${MARGIN}The settings for an Airflow outside Docker are in ${airflow.file}.`,
  ]
}

function connectLines({ airflow: { elsewhere }, environment }: UpReport): string[] {
  if (elsewhere === undefined) return []
  return [
    `No login for ${elsewhere.join(', ')} was stored on this machine.`,
    `To connect a host, run ${plenum('credentials invite --host NAME', environment)}.`,
    `To get a credential folder instead, run ${plenum(`credentials renew ${elsewhere.length > 1 ? 'ROLE' : elsewhere.join()}`, environment)}.`,
  ].map((line) => `${MARGIN}${line}`)
}

function applyProblems({ apply, leftAlone }: UpReport, paint: Paint): string[] {
  return [...notDoneLines(apply.notDone, paint), ...problemLines(leftAlone, paint.warn('!'), paint)]
}

function airflowLines({ airflow: { file, lines, example, copy } }: UpReport): string[] {
  const there = copy && posix.join(copy.to, 'airflow')
  return [
    `${MARGIN}Airflow's settings are in ${file}:`,
    ...lines.map((line) => `${MARGIN}${MARGIN}${line}`),
    `${MARGIN}${copy === undefined ? 'Try:' : `Copy ${copy.from}/airflow to ${there} on Airflow's machines, then run this on one of them:`}`,
    `${MARGIN}${MARGIN}set -a; . ${there === undefined ? file : `${there}/airflow.env`}; set +a`,
    ...(example === undefined ? [] : [`${MARGIN}${MARGIN}airflow connections get ${example}`]),
  ]
}

function teamLines({ state, settings }: NonNullable<UpReport['teams']>, { copy }: UpReport['airflow']): string[] {
  const advice =
    state === 'apart'
      ? [
          "Give each team's settings to its workers, DAG processor and triggerer. Give the airflow-shared settings to the API server and the scheduler.",
        ]
      : [
          "Teams are not isolated during the migration. To finish the migration, give these settings to each team's workers, then to the DAG processors and triggerers,",
          'then to the API server (airflow-shared). Finally, set `teams: apart`. To run without team isolation instead, switch all processes to the `airflow` role and set `teams: together`.',
        ]
  const files = table(settings.map(({ role, file }) => [`${MARGIN}${role}`, file]))
  const copying =
    copy === undefined
      ? []
      : [`Copy each role's folder from ${copy.from} into ${copy.to} on the machines that use the role.`]
  return ["Airflow's settings, by role:", ...files, ...copying, ...advice].map((line) => `${MARGIN}${line}`)
}
