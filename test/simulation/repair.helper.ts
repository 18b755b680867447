/**
 * The step in which Alice repairs a hub that stays broken. Without it, an old alert would fire for most of a run and
 * mask any later fault that the health checks miss.
 */
import { liftAll } from './access-steps.helper.ts'
import { entriesOf, ROTATED, VARIABLES } from './hub.helper.ts'
import type { Action, Kind } from './step.helper.ts'
import { applying } from './value-steps.helper.ts'

export const REPAIR: Kind = {
  weight: 1,
  writes: 0,
  onHost: true,
  async plan(context) {
    const { at, world, oracle, note } = context
    const { prod } = oracle.values
    const entries = entriesOf(at.declaration)
    const current = entries.flatMap(({ name, path }) =>
      name in VARIABLES ? `${VARIABLES[name]}=${prod.secret(path) ?? context.newSecret(name)}\n` : [],
    )
    at.write('.env', current.join(''))
    world.pipeline.write('variables', current.join(''))
    note("alice repairs the hub, and copies prod's values to her .env and to the pipeline")
    const logins: Action[] = []
    for (const { name, id, path } of entries.filter((entry) => ROTATED.some((one) => one === entry.name))) {
      const data = prod.contents.get(path)?.live
      if (data === undefined || (await world.provider.accepts(name, data))) continue
      await world.provider.reset(name, data)
      note(`the provider's administrator gives ${id} the password that Vault has`)
      logins.push({ at, line: `rotate ${id} --abandon -e prod --yes` }, { at, line: `rotate ${id} --check -e prod` })
    }
    return [...liftAll(context), applying(context, at, 'up -e prod --yes --overwrite --at-once'), ...logins]
  },
}
