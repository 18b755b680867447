import { expect, it } from 'vitest'
import { assignmentsIn } from './written-secrets.ts'

it("tells the name of a Secret's key from a secret key", () => {
  const text = 'rootUserSecretKey: s3-user\nwebserverSecretKey: 7Hq2xP4m8Zt\n'
  expect(assignmentsIn([{ path: 'values.yaml', text }], []).map(({ name }) => name)).toEqual(['webserverSecretKey'])
})
