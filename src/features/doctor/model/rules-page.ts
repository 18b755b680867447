/** Makes `docs/doctor-rules.md` from the table of rules and the catalogue. */
import { explain } from '../../../base/findings/index.ts'
import { RULES } from './rules/index.ts'

export function rulesPage(): string {
  const rows = RULES.map(
    ({ code, level }) => `| \`${code}\` | ${level} | ${explain(code)?.happened} | ${explain(code)?.mend} |`,
  )
  return `# The rules of doctor

[\`plenum doctor\`](doctor.md) reports the findings of one level in this order. The level is the usual one: the
[place](doctor.md#levels) can change it. \`npm run docs\` makes this page.

| rule | level | what happens | what to do |
|---|---|---|---|
${rows.join('\n')}
`
}
