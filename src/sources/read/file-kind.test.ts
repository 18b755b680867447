import { expect, it } from 'vitest'
import { fileKindOf } from './file-kind.ts'

it.each([
  ['docker-compose.values.yml', '', 'compose'],
  ['composer-values.yaml', '', 'helm'],
  ['values/stack.yaml', 'services:\n  a:\n    env_file: .env\n', 'compose'],
  ['connections.yaml', 'lake: { conn_type: http }\n', 'export'],
  ['connections-secret.yaml', 'kind: Secret\n', 'yaml'],
  ['conns.json', '{"lake": {"conn_type": "http"}}', 'export'],
  ['Dockerfile-worker', '', 'dockerfile'],
  ['Dockerfile.md', '', undefined],
  ['config/prod.env.local', '', 'env'],
  ['migrations/env.py', '', undefined],
  ['setup.cfg', '', 'packages'],
])('identifies %s', (path, text, kind) => {
  expect(fileKindOf(path, () => text)).toBe(kind)
})
