import { expect, it } from 'vitest'
import { sensitive } from '../../../base/sensitive/index.ts'
import { claimMismatches } from './claims.ts'

const CLAIMS = { repository: 'Acme/Hub', ref: 'main', id: 7, user_email: 'a@example.com', more: { team: 'x' } }
const token = sensitive(`head.${Buffer.from(JSON.stringify(CLAIMS)).toString('base64url')}.signature`)
const explain = (bound: Record<string, string[]>, refusal = ''): string[] =>
  claimMismatches(token, new Map(Object.entries(bound)), refusal)

it('shows only the bound claims that differ', () => {
  expect(explain({ repository: ['acme/hub'], ref: ['a', 'b'], id: ['7'], '/more/team': ['x'], env: ['p'] })).toEqual([
    'the token\'s repository claim is "Acme/Hub", expected "acme/hub" (only the letter case differs)',
    'the token\'s ref claim is "main", expected "a" or "b"',
    'the token\'s env claim is missing, expected "p"',
  ])
})

it('shows the claim that an outdated role rejects', () => {
  expect(explain({ ref: ['main'] }, 'claim "ref" does not match')).toEqual([
    'the token\'s ref claim is "main": plenum.yaml allows this, but the role in Vault does not',
  ])
})

it('shows nothing for a token that is not a JWT', () => {
  expect(claimMismatches(sensitive('opaque'), new Map([['ref', ['main']]]), '')).toEqual([])
})
