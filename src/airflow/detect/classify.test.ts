import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { sensitive } from '../../base/sensitive/index.ts'
import { type Classification, classifyName } from './index.ts'

const CASES: readonly (readonly [name: string, value: string, kind: Classification['kind']])[] = [
  ['EXCHANGE_API_KEY', 'abc', 'secret'],
  ['DB_PASSWORD', '1', 'secret'],
  ['SMTP_PASS', 'x', 'secret'],
  ['AWS_SECRET_ACCESS_KEY', 'x', 'secret'],
  ['AWS_ACCESS_KEY_ID', 'AKIAEXAMPLEONLY', 'secret'],
  ['SIGNING_KEY', 'abc', 'secret'],
  ['DATABASE_URL', 'postgresql://app:pw@db/app', 'secret'],
  ['DATABASE_URL', 'postgresql://db/app', 'configuration'],
  ['WHATEVER', 'ghp_0123456789abcdef', 'secret'],
  ['WHATEVER', '-----BEGIN RSA PRIVATE KEY-----\nx', 'secret'],
  ['WHATEVER', 'q7Zt0Yb3Nw9Xe2Lk5Vh8', 'secret'],
  ['LOG_LEVEL', 'INFO', 'configuration'],
  ['AIRFLOW_UID', '50000', 'configuration'],
  ['TZ', 'Europe/Zurich', 'configuration'],
  ['DB_HOST', 'db', 'configuration'],
  ['FEATURE_X', 'true', 'configuration'],
  ['DATA_DIR', '/opt/data', 'configuration'],
  ['TOKEN_TTL', '3600', 'configuration'],
  ['PASSWORD_FILE', '/run/secrets/pw', 'configuration'],
  ['API_TOKEN', '', 'configuration'],
  ['GREETING', 'hello there', 'unknown'],
  // In these cases the name only mentions a secret, or the value can only be a setting.
  ['ALLOW_EMPTY_PASSWORD', 'yes', 'configuration'],
  ['OAUTH_TOKEN_EXPIRES_MARGIN', '20', 'configuration'],
  ['MAX_TOKENS', '4096', 'configuration'],
  ['KAFKA_BOOTSTRAP_SERVERS', 'kafka-broker-1:19092,kafka-broker-2:19092', 'configuration'],
  ['SEARCH_HOSTS', '["https://Search1:9200"]', 'configuration'],
  ['STATE_BUCKET_KEY', 'hub/terraform.tfstate', 'configuration'],
  ['NODE_IMAGE', `kindest/node:v1.31.0@sha256:${'53df588e04085fd4'.repeat(4)}`, 'configuration'],
  ['GIT_COMMIT', '9a3f5c1e7b2d8046'.repeat(2), 'configuration'],
  ['WEBHOOK', 'https://hub.example.com/in', 'secret'],
  ['DB_PASSWORD_2', '12345678', 'secret'],
  ['DB_PASSWORD', 'default', 'secret'],
  ['WHATEVER', '/q7Zt0Yb3Nw9/Xe2Lk5Vh8Jm4+Rc6Td', 'secret'],
  ['PLENUM_VAULT_FOLDER', '/home/ann/.config/plenum/clusters/hub-6f7e0c3a', 'configuration'],
  ['PLENUM_PROJECT_FOLDER', '/tmp/plenum-adopt-j0Wkl2/project-9Y1P2t', 'configuration'],
  ['SHARED_FOLDER', 'q7Zt0Yb3Nw9Xe2Lk5Vh8', 'secret'],
  ['CALLBACK_PATH', '/in/q7Zt0Yb3Nw9Xe2Lk5Vh8', 'secret'],
  ['LOGIN', `AKIA${'7Q2X'.repeat(4)}`, 'configuration'],
  ['WHATEVER', `AKIA${'7Q2X'.repeat(4)}`, 'secret'],
  ['SETTINGS', '{"retries": 3, "token_ttl": 60}', 'configuration'],
  ['SETTINGS', '{"retries": 3, "auth": [{"token": "x"}]}', 'secret'],
  ['SETTINGS', `${'['.repeat(100_000)}${']'.repeat(100_000)}`, 'unknown'],
]

describe('classifyName', () => {
  it.each(CASES)('classifies a value of %s (case %#)', (name, value, kind) => {
    expect(classifyName(name, sensitive(value)).kind).toBe(kind)
  })

  it('never includes part of the value in its reason', async () => {
    const value = fc.string({ minLength: 8, maxLength: 40, unit: fc.constantFrom(...'QZXJ0123456789#') })
    await fc.assert(
      fc.property(fc.string({ maxLength: 12 }), value, (name, clear) => {
        expect(classifyName(name, sensitive(clear)).because).not.toContain(clear)
      }),
    )
  })
})
