import { describe, expect, it } from 'vitest'
import { findStandIn } from './secret-references.ts'

describe('findStandIn', () => {
  it.each([
    ['ENC[AES256_GCM,data:ZmVycnk=,iv:aXY=,tag:dGFn,type:str]', 'SOPS'],
    ['$ANSIBLE_VAULT;1.2;AES256;prod\n3031', 'Ansible'],
    ['encrypted:BGZlcnJ5ZmVycnlmZXJyeWZlcnJ5ZmVycnk=', 'dotenvx'],
    ['<path:kv/data/ferry#key#2 | base64encode>', 'Argo CD'],
    ['<secret:kv/data/ferry~key>', 'Argo CD'],
    ['ftp://u:ref+vault://kv/ferry#/key+@h', 'vals'],
    ['secretref+awsssm://ferry/key', 'vals'],
    ['vault:kv/data/ferry#key#2', 'Bank-Vaults'],
    ['>>vault:transit/decrypt/ferry#${.plaintext}#{}', 'Bank-Vaults'],
    ['ftp://u:${bao:kv/data/ferry#key}@h', 'Bank-Vaults'],
    ['vault:login', 'Bank-Vaults'],
    ['vault:v1:ZmVycnlmZXJyeWZlcnJ5ZmVycnk=', 'transit'],
    ['{"password": "op://Ferry Team/database/password"}', '1Password'],
  ])('recognises %j', (text, tool) => {
    expect(findStandIn(text)?.what).toContain(tool)
  })

  it.each([
    'vault:8200',
    'vault:8200/ui/#/secrets',
    'http://vault:8200/ui#top',
    'vault://role:secret@vault:8200/secret#x',
    'hashicorp/vault:1.15',
    'postgres://vault:password@db/vault',
    'encrypted:true',
    'sqoop://host/a/b',
    'op://host',
    'href+https://example.com',
    '<path d="M0 0" fill="#fff">',
    '/files/<path:name>',
    'ENC[ore]',
  ])('leaves %j alone', (text) => {
    expect(findStandIn(text)).toBeUndefined()
  })
})
