import { expect, it } from 'vitest'
import { sensitive } from '../../base/sensitive/index.ts'
import { loaded } from '../../hub/hub-text.helper.ts'
import { connection } from '../../hub/rules/one-line.helper.ts'
import { shape } from './shape.ts'

const PASSWORD = { password: 'word' }
const KEY = { password: 'phrase', extra: { private_key_content: 'key', authenticator: 'SNOWFLAKE_JWT' } }

it.each([
  [PASSWORD, KEY],
  [KEY, PASSWORD],
])("does not mix one environment's Snowflake password with another's key", async (source, target) => {
  const hub = loaded(connection('password: { prompt: p }, rotate: { by: snowflake }'))
  const [plain] = hub.entries
  const overridden = { ...plain, override: { environment: 'prod', parts: new Map([['password', true]]) } }
  for (const [declared, expected] of [
    [plain, source],
    [overridden, target],
  ]) {
    const shaping = { to: { hub }, declared, inSource: plain, present: sensitive(target) }
    const { versions } = await shape([{ version: 1, data: sensitive(source) }], shaping)
    const { password, extra } = versions.at(-1).data.reveal()
    expect({ password, extra }).toEqual(expected)
  }
})
