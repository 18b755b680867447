/**
 * Leads a project's Airflow to the hub's Vault, in the file that rules: the compose file, else the chart's values, else
 * airflow.cfg. The settings of the old backend go from all of them. Pure.
 *
 * Invariant: an Airflow that reads from another lasting store is left as it is, because its secrets are not here.
 */
import { type ComposeService, environmentName } from '../airflow/render.ts'
import { BACKEND } from '../airflow/settings.ts'
import { NotEditable } from '../hub/index.ts'
import { BACKEND_SETTING, type ComposeWiring, devServers, wireCompose } from './compose.ts'
import { DOTENV, type Draft } from './draft.ts'
import { formatOf, setSetting, settingsIn } from './settings.ts'
import { SharedYaml } from './shared-yaml.ts'

export interface Wiring extends Pick<ComposeWiring, 'services' | 'volumes' | 'accepted'> {
  /** The project's folder, absolute. */
  readonly folder: string
  /** The file that rules. */
  readonly file: string
  /** All files that may hold settings of this Airflow. */
  readonly files: readonly string[]
  readonly address: string
  readonly reader: ComposeService
}

/** The Kubernetes Secret from which the chart's pods take their keyword arguments. */
export const CHART_SECRET = 'plenum-airflow'

const KWARGS = 'AIRFLOW__SECRETS__BACKEND_KWARGS'
const FOLDER = 'PLENUM_PROJECT_FOLDER'

/** @throws {NotEditable} */
export function wire(draft: Draft, wiring: Wiring): void {
  const { file, files, reader } = wiring
  const format = formatOf(file)
  requireNoOtherStore(draft, wiring)
  const settings = new Map(reader.settings.settings.map((one) => [environmentName(one), one.value]))
  const hasSecret = format === 'helm' && settings.delete(`${KWARGS}_CMD`)
  for (const path of files.filter((one) => formatOf(one) !== undefined)) {
    for (const [name, value] of settingsIn(draft, path)) {
      const isKept = path === file ? format === 'compose' || settings.has(name) : value === ''
      if (BACKEND_SETTING.test(name) && !isKept) setSetting(draft, path, name, undefined)
    }
  }
  if (format === 'compose') return wireServices(draft, wiring, settings)
  for (const [name, value] of settings) setSetting(draft, file, name, value)
  if (!hasSecret) return
  const yaml = new SharedYaml(draft.read(file))
  yaml.add(['secret'], { envName: KWARGS, secretName: CHART_SECRET, secretKey: 'backend_kwargs.json' })
  draft.write(file, yaml.text)
}

/** What differs from machine to machine goes to `.env`, so that the compose file can be committed. */
function wireServices(draft: Draft, wiring: Wiring, settings: ReadonlyMap<string, string>): void {
  const { file, files, folder, reader } = wiring
  if (reader.sharesNetwork) throw new NotEditable('containers do not reach a Vault on loopback: set airflow_address')
  if (folder.includes("'")) throw new NotEditable("the folder's path has a quote in it")
  const escaped = (text: string): string => text.replaceAll('$', '$$$$')
  const from = (start: string, text: string): string => text.split(`${folder}/`).map(escaped).join(`${start}/`)
  const anywhere = (text: string): string => from(`\${${FOLDER}:?}`, text.replace(/^cat (\/.*)/, "cat '$1'"))
  const old = devServers(new SharedYaml(draft.read(file)))
  const text = wireCompose(
    draft.read(file),
    {
      ...wiring,
      host: reader.host,
      settings: new Map([...settings].map(([name, value]) => [name, anywhere(value)])),
      mounts: reader.mounts.map((path) => ({ source: from('.', path), target: anywhere(path) })),
    },
    files.flatMap((path) => (path === file ? [] : draft.read(path))).join('\n'),
  )
  draft.write(file, text)
  const kept = devServers(new SharedYaml(text))
  for (const name of old) {
    const why = wiring.accepted.includes(name) ? 'a comment accepts it' : 'others use it'
    const fate = kept.includes(name) ? `stays, because ${why}` : 'goes'
    draft.remarks.push({
      where: file,
      text: `the dev server ${name} ${fate}. If it runs and has secrets for Airflow, \`plenum import vault --from-address URL --from-token-file FILE\` fetches them before you stop it`,
    })
  }
  draft.setVariable(FOLDER, folder)
  if (files.includes('Dockerfile') && !draft.read('.dockerignore').includes('.plenum'))
    draft.addLine('.dockerignore', '.plenum')
  if (reader.user === undefined || draft.variable('AIRFLOW_UID') === String(reader.user)) return
  draft.setVariable('AIRFLOW_UID', String(reader.user))
  draft.remarks.push({
    where: DOTENV,
    text: `Airflow will run as user ${reader.user}, who owns its credentials: give that user the logs and volumes that Airflow writes to`,
  })
}

function requireNoOtherStore(draft: Draft, { files, address }: Wiring): void {
  const servers = files.flatMap((path) =>
    formatOf(path) === 'compose' ? devServers(new SharedYaml(draft.read(path))) : [],
  )
  const known = ['/.plenum/credentials/', `"${address}"`, ...servers.map((name) => `//${name}:`)]
  for (const path of files) {
    if (formatOf(path) === undefined) {
      if (!draft.read(path).includes('AIRFLOW__SECRETS__BACKEND')) continue
      throw new NotEditable(`${path} sets a secrets backend: take that out first`)
    }
    for (const [name, written] of settingsIn(draft, path)) {
      const value = written.replaceAll(/\$\{(\w+)[^}]*\}/g, (all, used: string) => draft.variable(used) || all)
      if (!BACKEND_SETTING.test(name) || value === '' || value === BACKEND) continue
      if (!known.some((one) => value.includes(one)))
        throw new NotEditable(
          `${name} in ${path} leads to another store: import its secrets, then take that setting out`,
        )
    }
  }
}
