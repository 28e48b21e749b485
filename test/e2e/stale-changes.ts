// Every operation of the dashboard that replaces an item is refused after a colleague has changed that item.

import assert from 'node:assert/strict'
import { before, describe, test } from 'node:test'
import type { Network } from '../../client/network/network-profile.ts'
import { publishRuleFiles } from '../../client/proxy/publish-rule-files.ts'
import type {
  InputOf,
  NameOfKind,
  OperationName,
  ResultOf,
} from '../../dashboard/server/operations/all-operations.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import type { TeamNetwork } from './team-network.ts'

type Replacement = NameOfKind<'replacement'>

/** Without `shown`, the page is up to date. */
export type TestInput<Name extends OperationName> = Name extends Replacement
  ? InputOf<Name> | Omit<InputOf<Name>, 'shown'>
  : InputOf<Name>

export type Perform = <Name extends OperationName>(
  name: Name,
  input: TestInput<Name>,
) => Promise<ResultOf<Name>>

interface Suite {
  readonly team: TeamNetwork
  readonly network: Network
  readonly administrator: Wallet
  readonly admit: (name: string, invitation?: string) => Promise<Wallet>
}

/** `perform` runs an operation as the administrator, and answers each question with no. */
export function describeStaleChanges(suite: () => Suite, perform: Perform): void {
  describe('a change of what a colleague has changed', () => {
    const [site, domain] = ['busy', 'busy.test']
    let version: string
    const publish = async (name: string, text: string): Promise<string> => {
      const { network, administrator } = suite()
      const request = { network, openWallet: async () => administrator, name }
      return (await publishRuleFiles(new Map([['index.html', text]]), request)).root
    }
    before(async () => {
      version = await publish(site, 'first')
      await publish(site, 'hotfix')
      await publish('quiet', 'first')
      await perform('domain.claim', { domain, site })
    })

    const ofVersion = async () => ({ site, shown: { cid: version } })
    async function ofSecret(key: string) {
      await perform('secret.set', { site, key, value: 'first' })
      const shown = (await perform('secret.list', { site })).find(one => one.key === key)!
      await perform('secret.set', { site, key, value: 'second', shown })
      return { site, key, shown }
    }
    async function ofValue(key: string) {
      await perform('value.put', { site, key, value: 'first' })
      const shown = await perform('value.get', { site, key })
      await perform('value.put', { site, key, value: 'second', shown })
      return { site, key, shown }
    }
    async function ofObject(key: string) {
      const object = { site, bucket: 'files', key }
      await perform('object.put', { ...object, base64: 'YQ==' })
      const shown = (await perform('object.list', { site, bucket: 'files', prefix: key })).objects[0]!
      await perform('object.put', { ...object, base64: 'Yg==', shown })
      return { ...object, shown }
    }
    async function ofDeployKey() {
      await perform('deployKey.create', { site, scopes: [] })
      const [shown] = await perform('deployKey.list', { site })
      await perform('deployKey.create', { site, scopes: [], shown: shown! })
      return { site, shown: shown! }
    }
    const ofSigning = async () => ({ domain, shown: [`1 13 2 ${'ab'.repeat(32)}`] })
    // This network has no partners, services and devices, so those of these pages are gone.
    const partner = '0123456789abcdef'
    const quota = { diskBytes: 1, trafficBytes: 1 }

    /** Each returns the input of a dialog that was opened before the colleague's change. */
    const stale: { [Name in Replacement]: () => Promise<InputOf<Name>> } = {
      'version.promote': async () => ({ ...(await ofVersion()), version }),
      'version.rollback': async () => ({ ...(await ofVersion()), version }),
      'site.unpublish': ofVersion,
      'name.transfer': async () => ({ ...(await ofVersion()), to: `0x${'12'.repeat(20)}` }),
      'origin.connect': async () => ({ ...(await ofVersion()), origin: 'http://127.0.0.1:1', replace: true }),
      'secret.set': async () => ({ ...(await ofSecret('SET')), value: 'third' }),
      'secret.delete': () => ofSecret('DELETED'),
      'value.put': async () => ({ ...(await ofValue('put')), value: 'third' }),
      'value.delete': () => ofValue('deleted'),
      'object.put': async () => ({ ...(await ofObject('put')), base64: 'Yw==' }),
      'object.delete': () => ofObject('deleted'),
      'deployKey.create': async () => ({ ...(await ofDeployKey()), scopes: [] }),
      'deployKey.revoke': ofDeployKey,
      async 'rule.add'() {
        const rule = { site, action: 'password', options: { path: ['/staff/*'] }, skipTrial: true }
        await perform('rule.add', { ...rule, password: 'that of a colleague' })
        return { ...rule, password: 'another one', shown: null }
      },
      async 'key.revoke'() {
        const key = { name: 'reused', sites: [site], scopes: ['publish'] }
        await perform('key.create', key)
        const shown = (await perform('key.list', {})).keys.find(({ name }) => name === key.name)!
        await perform('key.revoke', { name: key.name, shown })
        await perform('key.create', key)
        return { name: key.name, shown }
      },
      async 'dns.remove'() {
        const record = { domain, name: 'note', type: 'TXT', data: '"same"' }
        const save = async (input: { ttlS: number; replaces?: boolean }) => {
          const { digest } = await perform('dns.add', { ...record, ...input, dryRun: true })
          await perform('dns.add', { ...record, ...input, shown: digest })
          return (await perform('dns.list', { domain })).records.find(({ name }) => name === 'note')!
        }
        await perform('dns.remove', { ...record, shown: await save({ ttlS: 30 }) })
        const shown = await save({ ttlS: 60 })
        const present = await save({ ttlS: 90, replaces: true })
        const edit = { ...record, data: '"other"', insteadOf: record.data, dryRun: true as const }
        await assert.rejects(perform('dns.add', { ...edit, edited: shown }), /The record has changed/)
        await perform('dns.add', { ...edit, edited: present })
        return { ...record, shown }
      },
      async 'member.setRole'() {
        const { invitation } = await perform('member.invite', { role: 'publisher', uses: 1 })
        const { address: member } = await suite().admit('fred', invitation)
        const shown = (await perform('member.list', {})).members.find(({ name }) => name === 'fred')!
        await perform('member.setRole', { member, role: 'publisher', sites: ['quiet'], shown })
        return { member, role: 'viewer', shown }
      },
      async 'member.revokeInvitation'() {
        const { id, invitation } = await perform('member.invite', { role: 'publisher', uses: 2 })
        const shown = (await perform('member.list', {})).invitations.find(one => one.id === id)!
        await suite().admit('gina', invitation)
        return { id, shown }
      },
      'domain.claim': async () => ({ domain, site: 'quiet', shown: null }),
      'domain.release': async () => ({ domain, shown: { sites: ['quiet'] } }),
      'domain.releaseAll': async () => ({ shown: [{ domain }] }),
      'dns.sign': ofSigning,
      'dns.unsign': ofSigning,
      'home.set': async () => ({ site, edge: suite().team.edges[0]!.address, shown: { home: '192.0.2.1' } }),
      'app.scale': async () => ({ site: 'api', count: 3, shown: { count: 1 } }),
      'notification.change': async () => ({
        heartbeat: null,
        shown: { webhook: null, heartbeat: { origin: 'https://example.test', setAt: 1 } },
      }),
      'device.revoke': async () => ({
        device: `0x${'34'.repeat(20)}`,
        shown: { keys: [], linkedDevices: [] },
      }),
      'service.remove': async () => ({ name: 'web', under: site, shown: { addresses: [], port: 80 } }),
      'partner.add': async () => ({ partner, domains: [], shown: { hasAllDomains: true, copies: [] } }),
      'partner.quota': async () => ({ partner, ...quota, shown: { quota } }),
      'partner.take': async () => ({ partner, shown: { copies: [] } }),
      'partner.remove': async () => ({ partner, shown: { name: '' } }),
    }
    for (const [name, inputOf] of Object.entries(stale))
      test(`${name} is refused`, async () => {
        const input = await inputOf()
        // A dialog that adds something asks first.
        const message = input.shown === null ? /^Nothing was changed/ : /has changed since the page showed it/
        await assert.rejects(perform(name as Replacement, input as never), {
          code: 'input/declined',
          message,
        })
      })

    test('a new site does not take the name of one that is offline', async () => {
      await perform('site.unpublish', { site: 'quiet' })
      const input = { site: 'quiet', origin: 'http://127.0.0.1:1', shown: null }
      await assert.rejects(perform('origin.connect', input), /The site quiet exists already/)
    })
  })
}
