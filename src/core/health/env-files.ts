/** Checks what a container would get from this folder at its next start, and the files of `plenum env --out`. */
import { join } from 'node:path'
import { unsetHint } from '../../hub/external.ts'
import { readClientFile } from '../credentials/compare-files.ts'
import { type ListedEnv, listedEnvs, NO_VALUE, NOT_INVITED } from '../env-files/container-env.ts'
import { describeOutdated, exportsOf } from '../runtime/exported-env.ts'
import { envFolderOf, isLinked } from '../runtime/compose-links.ts'
import { shown } from '../runtime/open-hub.ts'
import { hostUnitName } from '../systemd/unit-name.ts'
import type { CheckContext } from './context.ts'
import { ifDenied } from './denied.ts'
import { type Finding, notChecked, note, type Outcome, problem } from './outcome.ts'
import { plenum } from '../../base/findings/command-line.ts'

export async function checkEnvFiles(context: CheckContext): Promise<Outcome> {
  const { session, project: only, comparesValues, readsValues } = context
  const isServed = session.served?.environment === session.environment
  const isWanted = ({ project }: { readonly project: string }): boolean => (only ?? project) === project
  const findings = context.findUnwiredServices?.(session) ?? []
  const compare = async (what: string, work: () => Promise<Finding[]>): Promise<void> => {
    const found = (comparesValues ?? readsValues) ? await work().catch(ifDenied) : undefined
    findings.push(
      ...(found ?? [notChecked(`${what} was not compared with Vault`, 'use a login that may read its values')]),
    )
  }
  if (isServed && !isLinked(session))
    findings.push(
      problem('the links in .plenum/compose are missing or wrong', `run ${plenum('up', session.environment)}`),
    )
  for (const env of isServed ? listedEnvs(session.hub).filter(isWanted) : [])
    await compare(`the env file of service ${env.service}`, () => checkContainerEnv(context, env))
  for (const file of exportsOf(session).filter(isWanted))
    await compare(shown(file.path), async () => {
      const outdated = await describeOutdated(session, file)
      // Only a warning, because nothing says that the file is still in use.
      return outdated === undefined ? [] : [note(outdated.message, outdated.hint)]
    })
  return { findings }
}

async function checkContainerEnv(context: CheckContext, env: ListedEnv): Promise<Finding[]> {
  const { session, envContent, comparesValues, isTeammate } = context
  const { hub, environment, served } = session
  const what = `the env file of service ${env.service}`
  const found = readClientFile(join(envFolderOf(session), env.file))
  if (found === 'unreadable') return [notChecked(`${what} (this user cannot read it)`)]
  if (found !== 'missing' && found.reveal() === NOT_INVITED) return []
  const { text, problems, values } = await envContent(env)
  const hints = env.variables.flatMap(({ name }) =>
    values.has(name) ? [] : unsetHint(hub, { project: env.project, name }),
  )
  const unset = problems.map((one, index) => problem(one, hints[index]))
  // In `status`, the checks of entries and values have already named a variable without a value.
  const own = unset.filter(({ message }) => !(comparesValues && !isTeammate && message.endsWith(NO_VALUE)))
  if (own.length > 0) return own
  if (found !== 'missing' && found.reveal() === text.reveal()) return []
  const hint =
    served?.host === undefined
      ? `run ${plenum('up', session.environment)}`
      : `run \`systemctl start ${hostUnitName('airflow', hub.name, environment)}\` as root, and ${plenum('apply')} if env_vars has changed`
  return [problem(`${what} is ${found === 'missing' ? found : 'outdated'}`, hint)]
}
