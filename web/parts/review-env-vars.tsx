/** The part of the review that says what changes under `env_vars`, and asks which new variables are secrets. */
import type { DeclarationResponse } from '../../src/hub/formats/ui-format.ts'
import { abridged } from '../../src/base/text/plural.ts'
import { sentence } from '../format.ts'
import { nameOf } from '../model/entry.ts'
import type { EnvVarEdit } from '../vault/declarations.ts'
import { isLocal } from '../vault/local.ts'
import type { Write } from '../vault/writes.ts'
import { Prose } from './notices.tsx'

interface ListingProps {
  readonly write: Write
  readonly edit: EnvVarEdit
  readonly response: DeclarationResponse | { readonly refused: string }
  readonly settings: ReadonlySet<string>
  readonly onSettings: (settings: ReadonlySet<string>) => void
}

export function EnvVarListing({ write, edit, response, settings, onSettings }: ListingProps) {
  const { change, fields } = edit
  const { env, entry } = write.seen
  const isRemoval = change === 'unlist'
  const toggle = (name: string) =>
    onSettings(new Set(settings.has(name) ? [...settings].filter((one) => one !== name) : [...settings, name]))
  const lineOf = (name: string): string => {
    const field = write.variable && write.variable.field !== name ? `, field: ${write.variable.field}` : ''
    return `  ${name}: { secret: ${nameOf(entry)}${field}${settings.has(name) && !isRemoval ? ', setting: true' : ''} }`
  }
  const secret = entry.declared || isRemoval ? [] : ['secrets:', `  ${nameOf(entry)}: { external: true }`]
  const names = abridged(fields, 20)
  return (
    <section class="declaration">
      {change === 'list' && (
        <fieldset class="masks">
          <legend>Mask in task logs. Clear the box of a setting, such as a number or a host name.</legend>
          {fields.map((name) => (
            <label key={name}>
              <input type="checkbox" checked={!settings.has(name)} onChange={() => toggle(name)} /> <code>{name}</code>
            </label>
          ))}
        </fieldset>
      )}
      {isLocal && 'files' in response ? (
        <p>
          <Prose
            text={`Also ${isRemoval ? `removes ${names} from` : `lists ${names} under`} env_vars, for all environments. Commit that change. ${response.notes.map(sentence).join(' ')}`}
          />
        </p>
      ) : (
        <>
          <p class="finding warn">
            {'refused' in response && `${sentence(response.refused)} `}
            <Prose
              text={`${isRemoval ? `\`plenum status\` reports ${names} as missing until you delete this from` : `Airflow does not get ${names} yet. Add this to`} project ${entry.catalog?.project} in plenum.yaml${isRemoval ? '' : `, run \`plenum up -e ${env}\` or invite a joined host again, and restart Airflow`}:`}
            />
          </p>
          <pre>{[...secret, 'env_vars:', ...fields.map(lineOf)].join('\n')}</pre>
        </>
      )}
    </section>
  )
}
