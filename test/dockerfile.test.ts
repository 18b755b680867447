/** What can be checked without an engine. `containers/image.test.ts` builds and runs the image. */
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'

const read = (name: string): string => readFileSync(new URL(`../${name}`, import.meta.url), 'utf8')

it('uses the same Node version as the tests, and runs Plenum directly as a numeric non-root user', () => {
  const [, version] = /SUITE_NODE = '(.*)'/.exec(read('scripts/jobs.mjs')) ?? []
  const text = read('Dockerfile')
  expect(new Set(text.match(/(?<=^FROM )\S+/gm))).toEqual(new Set([`node:${version}-bookworm-slim`]))
  expect(text.match(/^(?:USER|ENTRYPOINT) .*/gm)).toEqual(['USER 1000:1000', 'ENTRYPOINT ["plenum"]'])
})

it('excludes the store and .env files from the build context', () => {
  const rules = read('.dockerignore').match(/^[^#\n].*/gm) ?? []
  // In .dockerignore, the last matching rule wins.
  const last = rules.slice(rules.findLastIndex((rule) => rule.startsWith('!')))
  expect([rules[0], last]).toEqual(['*', expect.arrayContaining(['**/.plenum', '**/.env'])])
})
