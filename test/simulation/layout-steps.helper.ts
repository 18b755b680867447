/** The steps that change where entries are stored: renames and team moves. */
import { entriesOf, type Declaration, RENAMED } from './hub.helper.ts'
import type { Action, Context, Kind } from './step.helper.ts'
import { applying, applyingToDev, lacking } from './value-steps.helper.ts'

/** Edits plenum.yaml, and applies it to dev and then to prod. */
function move(context: Context, edit: (declaration: Declaration) => string): Action[] {
  const { at, world, note } = context
  const { declaration } = at
  note(`${at.name} edits plenum.yaml: ${edit(declaration)}`)
  at.declaration = declaration
  return [
    { ...applyingToDev(at), isPreparation: true },
    applying(context, at, `${at === world.alice ? 'up' : 'apply'} -e prod --yes`),
  ]
}

export const LAYOUT_STEPS: Readonly<Record<string, Kind>> = {
  rename: {
    weight: 4,
    writes: 7,
    plan(context) {
      const { at, oracle, entry: chooseEntry, choose } = context
      const entry = chooseEntry(['broker', 'prices'])
      const newId = entry.id === entry.name ? entry.name + RENAMED : entry.name
      const rename = (environment: 'dev' | 'prod'): Action => {
        const value = oracle.values[environment].secret(entry.path)
        return {
          at,
          line: `rename ${entry.id} ${newId} -e ${environment} --yes`,
          copiesHistoryOf: environment,
          unfinished({ writes }) {
            const renamed = entriesOf(at.declaration).find(({ id }) => id === newId)
            if (renamed === undefined) return [`plenum.yaml does not declare ${newId}`]
            const values = oracle.values[environment]
            const left = entry.paths.filter((path) => values.secret(path) !== undefined)
            const current =
              writes.length > 0 && value !== undefined && !values.replaced.has(value)
                ? value
                : values.secret(renamed.path)
            return [
              ...left.map((path) => `${path} still has a value`),
              ...lacking(oracle, environment, renamed, current),
            ]
          },
        }
      }
      return choose(['in each environment', 'by applying']) === 'by applying'
        ? [{ ...rename('dev'), isPreparation: true }, applying(context, at, 'apply -e prod --yes')]
        : [rename('prod'), rename('dev')]
    },
  },

  share: {
    weight: 3,
    writes: 4,
    plan: (context) =>
      move(context, ({ projects }) => {
        const { id, project } = context.entry(['broker', 'prices'])
        const fields = projects[project]?.connections?.[id] ?? {}
        const other = project === 'trading' ? 'analytics' : 'trading'
        const wasShared = fields.shared === true || fields.share_with !== undefined
        const sharing = context.choose([{ shared: true }, { share_with: [other] }, ...(wasShared ? [{}, {}] : [])])
        delete fields.shared
        delete fields.share_with
        Object.assign(fields, sharing)
        return `the sharing of ${id} is now ${JSON.stringify(sharing)}`
      }),
  },

  'hand over': {
    weight: 3,
    writes: 8,
    plan: (context) =>
      move(context, ({ projects }) => {
        const { id, project } = context.entry(['broker', 'prices'])
        const other = project === 'trading' ? 'analytics' : 'trading'
        const [from = {}, to = {}] = [projects[project]?.connections, projects[other]?.connections]
        const { share_with, ...fields } = from[id] ?? {}
        to[id] = share_with === undefined ? fields : { ...fields, share_with: [project] }
        Reflect.deleteProperty(from, id)
        return `${id} moves to ${other}`
      }),
  },

  teams: {
    weight: 2,
    writes: 20,
    onHost: true,
    plan: (context) =>
      move(context, (declaration) => {
        declaration.teams = declaration.teams === 'moving' ? context.choose(['apart', 'apart', 'together']) : 'moving'
        return `teams: ${declaration.teams}`
      }),
  },
}
