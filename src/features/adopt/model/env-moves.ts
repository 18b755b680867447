/**
 * Decides which secret variables move to Vault, and arrive under the same name. Pure.
 *
 * Invariant: a secret moves only if it then leaves the files. A copy in Vault beside one in a file would go stale.
 */
import { groupBy } from '../../../base/collections/groups.ts'
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import { TO_AIRFLOW } from '../../../hub/env-vars.ts'
import type { CodeFile } from '../../../sources/dags/index.ts'
import { type FileSecret, holds, optionOf, variableParts } from './file-secrets.ts'
import { plenum } from '../../../base/findings/command-line.ts'

/** Why a secret stays in its file, and what the user can do about it. */
export interface Reason {
  readonly why: string
  readonly todo?: string | undefined
  /** True if the secret would move after `todo`. */
  readonly couldMove?: true
}

/** A compose service, or the Airflow on this machine. */
export interface Recipient {
  readonly name: string
  /** Its name under `to` in `env_vars`. Undefined for the programs that `plenum exec` starts. */
  readonly to: string | undefined
  readonly environment: ReadonlyMap<string, Sensitive<string>>
  /** The env files and airflow.cfg files that set its variables. */
  readonly files: readonly string[]
  /** The project's key files that its variables point to, by the variable's name. */
  readonly keyFiles: ReadonlyMap<string, CodeFile>
}

export interface HeldValue extends Reason {
  readonly name: string
  readonly value: Sensitive<string>
}

export interface EnvMove {
  readonly name: string
  /** For a key file, its content. */
  readonly value: Sensitive<string>
  readonly keyFile: string | undefined
  /** Set for Airflow's own keys, which `airflow.options` serves. */
  readonly option: string | undefined
  /** Those who have this value today. */
  readonly readers: readonly Recipient[]
  /** As in `env_vars`. */
  readonly to?: readonly string[] | undefined
}

export const recipientsOf = ({ to = [TO_AIRFLOW] }: Pick<EnvMove, 'to'>): readonly string[] => to

export const isReader = ({ readers }: EnvMove, service: string): boolean => readers.some(({ name }) => name === service)

export interface EnvSituation {
  readonly recipients: readonly Recipient[]
  readonly secrets: readonly FileSecret[]
  /** The variables that Airflow will look up as connections or Airflow variables. */
  readonly leaving: ReadonlySet<string>
  /** The names under `env_vars`. They are secrets, whatever they look like. */
  readonly listed: ReadonlySet<string>
  /** The values that must stay, whoever gets them. */
  readonly needed: readonly HeldValue[]
  readonly reasonToStay: (move: EnvMove) => Reason | undefined
}

export const READ_AT_START: Reason = { why: 'a process needs it from its start, before Vault is read' }

export const AGAIN = 'then run adopt again'

export function planEnvMoves(situation: EnvSituation): { moves: EnvMove[]; held: HeldValue[] } {
  const { recipients, secrets, needed, reasonToStay } = situation
  const reasons: HeldValue[] = [...needed]
  let moves = [...new Set(recipients.flatMap(({ environment }) => [...environment.keys()]))].flatMap((name) => {
    const [first, ...rivals] = candidates(name, situation)
    if (first === undefined) return []
    // A name has one value in `env_vars`, which Airflow has the first claim to.
    const command = plenum(`add env OTHER_NAME --name ${name} --to SERVICE`)
    const todo = `to give a service its own, run ${command} and delete its line in the compose file, ${AGAIN}`
    const differs = { why: 'services have different values for it', todo }
    const isSplit = recipients.some(
      (one) => one.to === TO_AIRFLOW && one.environment.has(name) && !first.readers.includes(one),
    )
    const reason = isSplit && recipientsOf(first).includes(TO_AIRFLOW) ? differs : reasonToStay(first)
    if (reason !== undefined) reasons.push({ name, value: first.value, ...reason })
    reasons.push(...rivals.map((one) => ({ name, value: one.value, ...(reasonToStay(one) ?? differs) })))
    return first
  })
  const held: HeldValue[] = []
  // A value that stays holds back every other one with the same secret, such as a URL. Lasting reasons come first.
  for (const start of [reasons.filter(({ couldMove }) => !couldMove), reasons])
    for (let known = start; known.length > 0;) {
      const found = moves.flatMap(({ name, value }) => {
        const parts = [value.reveal(), ...variableParts(name, value.reveal(), secrets)]
        const keepers = known.filter((one) => holds(one.name, one.value.reveal(), parts))
        const keeper = keepers.find((one) => one.name === name) ?? keepers[0]
        if (keeper === undefined) return []
        return keeper.name === name
          ? keeper
          : { ...keeper, name, value, why: `it is also in ${keeper.name} (${keeper.why})` }
      })
      moves = moves.filter(({ name }) => !found.some((one) => one.name === name))
      held.push(...found)
      known = found
    }
  return { moves, held: [...held, ...reasons] }
}

/** Returns one move for each secret value that the variable has. */
function candidates(name: string, { recipients, secrets, leaving, listed }: EnvSituation): EnvMove[] {
  const having = recipients.filter(
    ({ to, environment }) => environment.has(name) && (to !== TO_AIRFLOW || !leaving.has(name)),
  )
  const byValue = groupBy(having, (one) => one.keyFiles.get(name)?.text ?? one.environment.get(name)?.reveal() ?? '')
  return [...byValue].flatMap(([text, readers]) => {
    const keyFile = readers[0].keyFiles.get(name)?.path
    const isWanted = keyFile !== undefined || leaving.has(name) || (listed.has(name) && text !== '')
    if (!isWanted && variableParts(name, text, secrets).length === 0) return []
    const to = [...new Set(readers.flatMap((one) => one.to ?? []))]
    return {
      name,
      value: sensitive(text),
      keyFile,
      option: optionOf(name),
      readers,
      to: to.join() === TO_AIRFLOW ? undefined : to,
    }
  })
}
