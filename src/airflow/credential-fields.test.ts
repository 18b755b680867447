import { expect, it } from 'vitest'
import { canGenerate, credentialFields, isSigningSecret } from './credential-fields.ts'

it.each([
  ['postgres', 'login password', 'password', true],
  ['aws', 'login password extra.region_name', 'login password', false],
  ['aws', 'login password extra.aws_session_token', 'login password extra.aws_session_token', false],
  [
    'aws',
    'extra.aws_access_key_id extra.aws_secret_access_key extra.aws_session_token',
    'extra.aws_access_key_id extra.aws_secret_access_key extra.aws_session_token',
    false,
  ],
  ['http', 'login password extra.client_id', 'password', true],
  ['http', 'password extra.api_secret', 'password extra.api_secret', false],
  ['generic', 'extra.secretKey extra.apiKey', 'extra.apiKey extra.secretKey', false],
  ['snowflake', 'password extra.private_key_content', 'extra.private_key_content password', false],
  ['snowflake', 'extra.extra__snowflake__private_key_content', 'extra.extra__snowflake__private_key_content', false],
  ['snowflake', 'password extra.private_key_file', 'password', false],
  ['ssh', 'extra.private_key_passphrase extra.private_key', 'extra.private_key extra.private_key_passphrase', true],
  ['google_cloud_platform', 'extra.keyfile_dict.private_key', 'extra.keyfile_dict', false],
  ['slack', 'password', 'password', false],
])('%s with %s', (type, present, credential, mayGeneratePassword) => {
  expect(credentialFields(type, present.split(' ')).join(' ')).toBe(credential)
  expect(canGenerate(type, 'password', present.split(' '))).toBe(mayGeneratePassword)
})

it('tells signing secrets from secrets that are sent', () => {
  const signing = ['api_secret', 'API-Secret', 'secretKey', 'secret', 'signing_key', 'auth.private_key', 'passphrase']
  const others = ['api_key', 'Authorization', 'token', 'private_key_file', 'hmac_algorithm']
  expect([...signing, ...others].filter((key) => isSigningSecret('http', `extra.${key}`))).toEqual(signing)
})
