import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Wallet } from 'ethers/wallet'
import { parseCid } from '../../content/dag/cid.ts'
import { may } from '../../registry-contract/names/rights.ts'
import { Team } from '../../registry-contract/names/team.ts'
import type { TeamChange } from '../../registry-contract/names/team-change.ts'
import { encodeGrant, grantText, versionsRoot } from '../../registry-contract/signed/upload-grant.ts'
import { accessFor } from '../chain/testing-access.ts'
import type { KeyCheck } from './key-check.ts'
import { TeamPrivacy } from './team-privacy.ts'
import type { VersionVisibility } from './version-visibility.ts'

const wallets = ['1', '2', '3', '4', '5'].map(digit => new Wallet(`0x${digit.repeat(64)}`))
const accounts = wallets.map(({ address }) => address.toLowerCase())
const [admin, publisher, viewer, deployKey] = accounts as [string, string, string, string]
const upload = parseCid('bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku')

test('only publishers read an upload, and the check does not grow with the names of the network', async () => {
  const team = new Team()
  const change = (one: TeamChange) => team.apply({ kind: 'changed', change: one, by: admin, block: 1 })
  for (const account of [admin, publisher, viewer]) team.apply({ kind: 'joined', account, block: 1 })
  change({ kind: 'founded', administrators: [admin] })
  change({ kind: 'role', account: publisher, role: 'publisher', sites: ['site998'] })
  change({ kind: 'role', account: viewer, role: 'viewer', sites: ['site998'] })
  team.people.apply({ kind: 'delegated', label: 'site999', account: deployKey, by: admin, block: 1 })
  const access = accessFor(() => undefined)
  let checks = 0
  const privacy = new TeamPrivacy({
    roster: () => team.rosterOf(),
    keys: {} as KeyCheck,
    isEdge: () => false,
    may(key, action, label) {
      checks++
      return may(
        team,
        key,
        action,
        { label, owner: admin, delegate: label === 'site999' ? deployKey : '' },
        0,
      )
    },
    labels: () => Array.from({ length: 1000 }, (_, i) => `site${i}`),
    access,
    versions: {} as VersionVisibility,
    findVersion: async () => undefined,
    requireVersionList() {},
    rootsWith: () => [],
    countSignature() {},
    now: () => 0,
  })
  const outcomes = []
  for (const wallet of wallets) {
    const holder = { network: access.network, key: 'command' }
    const terms = { name: 'site0', root: versionsRoot, untilAt: 60_000, holder }
    const grant = encodeGrant({ ...terms, signature: await wallet.signMessage(grantText(terms)) })
    const caller = { fields: [['Authorization', grant] as const], client: '192.0.2.1', peer: holder.key }
    outcomes.push(await privacy.requireBlock(upload, caller).catch(error => error.code))
  }
  assert.deepEqual(outcomes, [undefined, undefined, 'access/denied', undefined, 'access/denied'])
  assert.equal(checks, 4)
})
