import { describe, expect, it } from 'vitest'
import type { VaultError } from './errors.ts'
import { interpretResponse, type SentCall } from './responses.ts'

const call: SentCall = { method: 'POST', path: 'kv/data/a', address: 'http://v', body: '{"data":"é"}' }

function refusal(status: number, text: string, sent = call): VaultError {
  try {
    interpretResponse({ status, text, location: undefined }, sent, 'none', (told) => told)
  } catch (error) {
    return error as VaultError
  }
  throw new Error('expected an error')
}

describe('the error for an oversized request reports its size and the limit of', () => {
  it.each([
    ['the request size', 413, '{"errors":["http: request body too large"]}', 'max_request_size'],
    ['a proxy', 413, '<html>413 Request Entity Too Large', 'a size limit of the server or a proxy'],
    [
      'raft',
      500,
      '{"errors":["1 error occurred:\\n\\t* put failed due to value being too large; got 156 bytes, max 4096 bytes\\n\\n"]}',
      'max_entry_size',
    ],
    [
      'Consul',
      500,
      '{"errors":["Unexpected response code: 413 (Value exceeds 524288 byte limit)"]}',
      'kv_max_value_size',
    ],
    [
      'the number of strings',
      400,
      '{"errors":["refused JSON input due to high complexity: exceeded maximum number of strings"]}',
      'max_request_json_strings',
    ],
  ])('%s', (_, status, text, limit) => {
    const { code, message, effect } = refusal(status, text)
    expect([code, effect]).toEqual(['vault-too-large', 'none'])
    expect(message).toContain('POST kv/data/a')
    expect(message).toContain('the request is 13 bytes')
    expect(message).toContain(limit)
  })
})

it('the error for a missing namespace does not blame the mount', () => {
  const { code, message } = refusal(404, '{"errors":["namespace not found"]}')
  expect(code).toBe('vault-no-namespace')
  expect(message).toMatch(/VAULT_NAMESPACE/)
})

it('an empty 404 means "not found" for PATCH, and is a malformed response for other methods', () => {
  const empty = { status: 404, text: '', location: undefined }
  expect(interpretResponse(empty, { ...call, method: 'PATCH' }, 'none', (text) => text)).toEqual({
    status: 404,
    body: null,
  })
  expect(refusal(404, '').code).toBe('vault-malformed-answer')
})
