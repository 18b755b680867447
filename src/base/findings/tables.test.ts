import { describe, expect, it } from 'vitest'
import { GROUPS } from './catalogue.ts'
import { withTables } from './tables.ts'

const EMPTY = ['# Errors\n', 'Introduction.\n', ...GROUPS.map(({ title }) => `## ${title}\n`)].join('\n')

describe('the tables of docs/reference/errors.md', () => {
  it("are placed under their group's heading", () => {
    const page = withTables(EMPTY)
    expect(page).toContain(
      '\n## Importing: all sources\n\n| code | what happened | what to do |\n|---|---|---|\n| `import-',
    )
    expect(page).toContain(
      '| code | status | what happened | what to do |\n|---|---|---|---|\n| `invalid-request` | 400 | ',
    )
  })

  it('are replaced without changing the surrounding text', () => {
    const page = withTables(EMPTY)
    const noted = page
      .replace('## Vault\n', '## Verify\n\nNo codes.\n\n## Vault\n\nOf any Vault.\n')
      .replace('| `vault-timeout` |', '| `vault-tiemout` |')
    const fixed = withTables(noted)
    expect(fixed).toContain('\n\n## Verify\n\nNo codes.\n\n## Vault\n\nOf any Vault.\n\n| code |')
    expect(fixed).not.toContain('tiemout')
    expect(withTables(fixed)).toBe(fixed)
  })

  it('need a heading for each group', () => {
    expect(() => withTables(EMPTY.replace('## Vault\n', ''))).toThrow(
      'docs/reference/errors.md is missing these headings: Vault',
    )
  })
})
