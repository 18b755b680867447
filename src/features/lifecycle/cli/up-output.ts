/** Describes in words what `plenum up` did. Pure. */
import { posix } from 'node:path'
import type { UpReport } from '../../../core/reconcile/up-report.ts'
import type { Paint } from '../../../core/plan/index.ts'
import { findingLines, verifyDocument, verifySums } from '../../../core/verify/index.ts'
import { applySummary, notDoneLines, problemLines } from '../../../terminal/apply-output.ts'
import { table } from '../../../base/text/table.ts'

/** Only the problems, for `-q`. */
export function upProblems(report: UpReport, paint: Paint): string[] {
  return [...applyProblems(report, paint), ...findingLines(report.verify, paint)]
}

export function renderUp(report: UpReport, paint: Paint): string {
  return [
    ...vaultLines(report),
    ...block('apply', [applySummary(report.apply), ...applyProblems(report, paint)]),
    ...block('verify', [...verifySums(report.verify), ...findingLines(report.verify, paint)]),
    ...block('page', ['`plenum ui` shows the hub in your browser']),
    '',
    ...(report.teams === undefined ? airflowLines(report) : teamLines(report.teams, report.airflow)),
  ].join('\n')
}

export function upDocument({ verify, ...rest }: UpReport): object {
  return { ...rest, verify: verifyDocument(verify) }
}

export const DEV_WARNING =
  'dev mode: NOT SAFE for production (the server unseals itself with a key in your configuration folder).'

const MARGIN = '  '
const LABEL_WIDTH = 7

function block(label: string, [first = '', ...rest]: readonly string[]): string[] {
  const rows = [[label, first], ...rest.map((line) => ['', line])]
  return table(rows, { minWidths: [LABEL_WIDTH], colored: true }).map((line) => `${MARGIN}${line}`)
}

function vaultLines({ vault: { kind, address, containers, data } }: UpReport): string[] {
  const where = kind === 'embedded' ? `embedded at ${address}, unsealed` : address
  return block('vault', [
    data === undefined ? where : `${where}; data in ${data}`,
    ...(containers === undefined ? [] : [`for containers at ${containers}: \`plenum airflow config compose\``]),
  ])
}

function applyProblems({ apply, leftAlone }: UpReport, paint: Paint): string[] {
  return [...notDoneLines(apply.notDone, paint), ...problemLines(leftAlone, paint.warn('!'), paint)]
}

function airflowLines({ airflow: { file, lines, example, copy } }: UpReport): string[] {
  const there = copy && posix.join(copy.to, 'airflow')
  return [
    `${MARGIN}Airflow's settings are in ${file}:`,
    ...lines.map((line) => `${MARGIN}${MARGIN}${line}`),
    `${MARGIN}${copy === undefined ? 'Try:' : `Copy ${copy.from}/airflow to ${there} on Airflow's machines, and try there:`}`,
    `${MARGIN}${MARGIN}set -a; . ${there === undefined ? file : `${there}/airflow.env`}; set +a`,
    ...(example === undefined ? [] : [`${MARGIN}${MARGIN}airflow connections get ${example}`]),
  ]
}

function teamLines({ state, settings }: NonNullable<UpReport['teams']>, { copy }: UpReport['airflow']): string[] {
  const advice =
    state === 'apart'
      ? [
          "A team's workers, DAG processor and triggerer get its settings; the API server and the scheduler get airflow-shared.",
        ]
      : [
          'The walls do not stand while the hub moves. Switch the workers of each team, then DAG processors and triggerers,',
          'last the API server (airflow-shared), and write  teams: apart . Or give airflow to all, and write  teams: together .',
        ]
  const files = table(settings.map(({ role, file }) => [`${MARGIN}${role}`, file]))
  const copying =
    copy === undefined ? [] : [`Copy each role's folder from ${copy.from} into ${copy.to} on its machines.`]
  return ["Airflow's settings, by role:", ...files, ...copying, ...advice].map((line) => `${MARGIN}${line}`)
}
