/**
 * Decides which secrets of Airflow and the project containers move to Vault and arrive under the same name. Pure.
 *
 * Invariant: a secret moves only if it then leaves the files. A copy in Vault beside one in a file would go stale.
 */
import { type Sensitive, sensitive } from '../../../../base/sensitive/index.ts'
import { isReservedName } from '../../../../base/text/reserved-variables.ts'
import type { CodeFile } from '../../../../sources/dags/index.ts'
import { holds, optionOf, SECRET_OPTION, secretParts } from '../../model/file-secrets.ts'
import { TO_AIRFLOW } from '../../../../hub/env-vars.ts'

/** Why a secret stays in its file, and what the user can do. */
export interface Reason {
  readonly why: string
  readonly todo: string
  /** True if only Airflow needs the secret, and it would move after `todo`. */
  readonly couldMove?: true
}

/** An Airflow service, or the Airflow on this machine. */
export interface EnvReader {
  readonly name: string
  /** Includes the env files that its code loads, and the keys in its airflow.cfg. */
  readonly environment: ReadonlyMap<string, Sensitive<string>>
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
  /** The readers that have the variable. */
  readonly readers: readonly string[]
  /** As in `env_vars`. Set only if a project container has the variable. */
  readonly to?: readonly string[] | undefined
}

export const recipientsOf = ({ to = [TO_AIRFLOW] }: Pick<EnvMove, 'to'>): readonly string[] => to

export interface EnvSituation {
  readonly readers: readonly EnvReader[]
  /** The project containers. Their values never differ from another reader's. */
  readonly containers: readonly Omit<EnvReader, 'keyFiles'>[]
  /** The variables that leave as connections, Airflow variables or their parts. */
  readonly leaving: ReadonlySet<string>
  /** The values that other containers, or compose itself, take from the files. */
  readonly needed: readonly HeldValue[]
  readonly reasonToStay: (move: EnvMove) => Reason | undefined
}

export const KEEP = 'keep it in a file that git ignores'
export const KEEP_OR_EXEC: string = `${KEEP}, or list it under env_vars and start its reader with \`plenum exec\``
export const OWN_NAME = 'give each value its own name, then run adopt again'

const DIFFERS: Reason = {
  why: "Airflow's services have different values for it",
  todo: OWN_NAME,
}
const RESERVED: Reason = {
  why: 'its name affects how programs start, so Plenum does not set it',
  todo: KEEP,
}
const STARTUP: Reason = {
  why: 'it is a setting that Airflow needs to start',
  todo: `${KEEP}, or map it under airflow.options in plenum.yaml`,
}

export function planEnvMoves(situation: EnvSituation): { moves: EnvMove[]; held: HeldValue[] } {
  const { readers, containers, leaving, needed, reasonToStay } = situation
  const names = new Set([...readers, ...containers].flatMap(({ environment }) => [...environment.keys()]))
  const held: HeldValue[] = []
  // These are held back last, so that a reason that the user cannot remove is the one reported.
  const blocked = new Map<string, HeldValue>()
  let moves = [...names].flatMap((name): EnvMove | [] => {
    const having = readers.filter(({ environment }) => environment.has(name))
    const values = having.map(
      ({ environment, keyFiles }) => keyFiles.get(name)?.text ?? environment.get(name)?.reveal(),
    )
    const others = containers.filter(({ environment }) => environment.has(name))
    values.push(...others.map(({ environment }) => environment.get(name)?.reveal()))
    const secrets = [...new Set(values)].flatMap((text = '') => (secretParts(name, text).length > 0 ? text : []))
    const [first] = secrets
    if (first === undefined || leaving.has(name)) return []
    const option = optionOf(name)
    const keyFile = having[0]?.keyFiles.get(name)?.path
    const to =
      others.length === 0 ? undefined : [...(having.length > 0 ? [TO_AIRFLOW] : []), ...others.map((one) => one.name)]
    const move = { name, value: sensitive(first), keyFile, option, to, readers: having.map((one) => one.name) }
    const reason = new Set(values).size > 1 ? DIFFERS : (reasonInName(move) ?? reasonToStay(move))
    if (reason?.couldMove) blocked.set(name, { name, value: move.value, ...reason })
    if (reason === undefined || reason.couldMove) return move
    held.push(...secrets.map((text) => ({ name, value: sensitive(text), ...reason })))
    return []
  })
  // A value that stays can hold back another one that contains it, such as a URL.
  const holdBack = (first: readonly HeldValue[]): void => {
    for (let known = first; known.length > 0; ) {
      const found = moves.flatMap(({ name, value }) => {
        const parts = secretParts(name, value.reveal())
        const keepers = known.filter((one) => holds(one.name, one.value.reveal(), parts))
        const keeper = keepers.find((one) => one.name === name) ?? keepers[0]
        if (keeper === undefined) return []
        const why = keeper.name === name ? keeper.why : `${keeper.name} has the same secret, and ${keeper.why}`
        return { ...keeper, name, value, why }
      })
      moves = moves.filter(({ name }) => !found.some((one) => one.name === name))
      held.push(...found)
      known = found
    }
  }
  const staying = [...needed, ...held]
  holdBack(staying.filter(({ couldMove }) => !couldMove))
  holdBack([...moves.flatMap(({ name }) => blocked.get(name) ?? []), ...staying])
  return { moves, held }
}

function reasonInName({ name, option }: EnvMove): Reason | undefined {
  if (option !== undefined) return SECRET_OPTION.test(option) ? undefined : STARTUP
  if (name.startsWith('_AIRFLOW')) return { ...RESERVED, why: "the image's entry point reads it before Airflow starts" }
  return isReservedName(name) || !/^[A-Za-z_]\w*$/.test(name) ? RESERVED : undefined
}
