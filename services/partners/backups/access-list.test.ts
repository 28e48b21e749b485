import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { test } from 'node:test'
import { base32 } from 'multiformats/bases/base32'
import type { OwnContent } from '../mirror-plan.ts'
import { PartnerKey } from '../partner-key.ts'
import { openAccessList, sealAccessList, versionTag } from './access-list.ts'
import type { Grant } from './chain-rights.ts'

const many = <T>(length: number, make: () => T): T[] => Array.from({ length }, make)
const hex = (bytes: number): string => randomBytes(bytes).toString('hex')
const account = (): string => `0x${hex(20)}`
const root = (): string => base32.encode(randomBytes(36))

test('the list of 30 members and 300 sites fits, each with 30 versions, a password and a deploy key', t => {
  const labels = many(300, () => `site-${hex(5)}`)
  const member = {
    role: 'publisher',
    sites: labels.slice(200),
    domains: [],
    isEdge: false,
    isRemoved: false,
  } as const
  const own: Partial<OwnContent> = {
    sites: () => labels.map(label => ({ label, state: 'live' })),
    rootOf: root,
    versionsOf: () => many(30, () => versionTag(root(), true)),
    rulesOf: () => [{ id: hex(4), rule: { action: 'password', secret: 'PASSWORD' } }],
    hasUnknownRules: () => false,
    secretsOf: () => hex(8),
    denySources: () => ({ own: '', others: [] }),
    dnsRevocations: () => ({}),
    statements: () => many(100, () => ({ kind: 'orders', label: 'shop', statement: [root(), hex(65)] })),
    rights: () => ({
      height: 1,
      grants: [
        ...labels.flatMap((label): Grant[] => [
          ['deploy key', label, account()],
          ['domain', `${label}.example`],
        ]),
        ...many(120, (): Grant => ['device', account()]),
      ],
      members: many(30, () => ({ ...member, account: account(), name: hex(5) })),
      requiresKeys: true,
      generations: [],
      recordsVersion: '',
    }),
  }
  const key = new PartnerKey(hex(32))
  const sealed = sealAccessList(key, own as OwnContent, [])
  t.diagnostic(`${sealed?.length} bytes`)
  assert.equal(openAccessList(key, sealed)?.sites.size, 300)
})
