import { expect, it, vi } from 'vitest'
import { VaultClient } from './client.ts'
import { readLeader } from './raft.ts'

it("returns a leader address on port 443 in the same form as the client's address", async () => {
  const address = 'https://bao.test:443'
  const client = new VaultClient({ address, token: 'none' })
  vi.spyOn(client, 'request').mockResolvedValue({ status: 200, body: { ha_enabled: true, leader_address: address } })
  expect((await readLeader(client))?.address).toBe(client.address)
})
