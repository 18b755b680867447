/** What can be checked without an engine. `containers/image.test.ts` builds and runs the image. */
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'

const read = (name: string): string => readFileSync(new URL(`../${name}`, import.meta.url), 'utf8')

it('pins one version of the Node that the package requires, and runs Plenum directly as a numeric non-root user', () => {
  const major = JSON.parse(read('package.json')).engines.node.replace('>=', '')
  const text = read('Dockerfile')
  const images = [...new Set(text.match(/(?<=^FROM )\S+/gm))]
  expect(images).toEqual([expect.stringMatching(`^node:${major}\\.\\d+\\.\\d+-bookworm-slim$`)])
  expect(text.match(/^(?:USER|ENTRYPOINT) .*/gm)).toEqual(['USER 1000:1000', 'ENTRYPOINT ["plenum"]'])
})

it('excludes the store and .env files from the build context', () => {
  const rules = read('.dockerignore').match(/^[^#\n].*/gm) ?? []
  // In .dockerignore, the last matching rule wins.
  const last = rules.slice(rules.findLastIndex((rule) => rule.startsWith('!')))
  expect([rules[0], last]).toEqual(['*', expect.arrayContaining(['**/.plenum', '**/.env'])])
})
