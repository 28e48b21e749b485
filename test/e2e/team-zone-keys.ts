// Tests of the DNSSEC keys that a team keeps. They join the network of dashboard-operations.test.ts.

import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { readFile, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { checkKeyFolders } from '../../client/checks/key-folders.ts'
import { ZonePath } from '../../client/checks/zone-path.ts'
import { addDomains } from '../../client/domains/add-domains.ts'
import { askParent } from '../../client/domains/ask-parent.ts'
import { openDomain } from '../../client/domains/domain-session.ts'
import { reviewImport, storeImport } from '../../client/domains/import-domain.ts'
import { importRecords } from '../../client/domains/read-export.ts'
import { signAllDomains } from '../../client/domains/sign-all-domains.ts'
import { signDomain, signZone } from '../../client/domains/sign-domain.ts'
import { defaultKeyFolder, zoneOf } from '../../client/domains/zone-keys.ts'
import type { Network } from '../../client/network/network-profile.ts'
import { findMember, listMembers } from '../../client/team/members.ts'
import { previewRemoval, type TeamRemoval } from '../../client/team/removal-requests.ts'
import { planRemoval } from '../../client/team/remove-member.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { startInxt } from '../harness/launcher.ts'
import { until } from '../harness/processes.ts'
import type { Perform } from './stale-changes.ts'
import type { TeamNetwork } from './team-network.ts'
import { dig } from './tools.ts'

interface Suite {
  readonly team: TeamNetwork
  readonly network: Network
  readonly administrator: Wallet
  readonly member: Wallet
}

const [domain, lost, stale] = ['kept.test', 'lost.test', 'stale.test']
const foreignDs = `1 13 2 ${'ab'.repeat(32)}`

const eventually = (what: string, check: () => Promise<void>) =>
  until(what, 60_000, () => check().then(() => true))

/** `perform` runs an operation of the dashboard as the administrator. */
export function describeTeamKeys(suite: () => Suite, perform: Perform): void {
  const stack = new AsyncDisposableStack()
  const parentDs: Record<string, readonly string[]> = { [domain]: [], [lost]: [], [stale]: [foreignDs] }
  const folder = (): string => defaultKeyFolder(zoneOf(domain))
  const as = (who: 'administrator' | 'member', name = domain) => ({
    network: suite().network,
    openWallet: async () => suite()[who],
    domain: name,
  })

  async function served(type: string, name = domain): Promise<string[]> {
    const { address, dnsPort } = suite().team.edges[0]!
    const { stdout } = await dig(address, dnsPort, '+short', '+nosplit', name, type)
    return stdout.split('\n').filter(Boolean).sort()
  }

  const serves = (count: number, type: string, name = domain) =>
    eventually(`${count} ${type} records of ${name}`, async () =>
      assert.equal((await served(type, name)).length, count),
    )

  async function writeRoot(): Promise<void> {
    const { folder, rootAddress, suffix } = suite().team
    const lines = Object.entries(parentDs).flatMap(([name, ds]) => [
      `${name}. NS a.ns.${suffix}.`,
      ...ds.map(data => `${name}. DS ${data}`),
    ])
    const head = `$TTL 1\n. SOA a.root. h.root. 1 60 60 600 1\n. NS a.root.\na.root. A ${rootAddress}`
    await writeFile(join(folder, 'next.zone'), `${head}\n${lines.join('\n')}\n`)
    await rename(join(folder, 'next.zone'), join(folder, 'root.zone'))
  }

  async function setDs(name: string, ds: readonly string[]): Promise<void> {
    parentDs[name] = ds
    await writeRoot()
    await eventually('the edge sees the DS records', async () => {
      const parent = await askParent(suite().network.edges, { domain: name, owner: suite().member.address })
      assert.deepEqual([parent.isClear, parent.ds.length], [true, ds.length])
    })
  }

  async function doctor(): Promise<string> {
    await using session = await openDomain(as('administrator'))
    return JSON.stringify(await checkKeyFolders(await session.chain(), suite().network.edges[0]!))
  }

  /** What `inxt doctor` says of the DS records that the parent has now. */
  async function dsWarnings(): Promise<string> {
    await using session = await openDomain(as('administrator'))
    const { ds } = await askParent(session.zone.answering, session.zone.log.id)
    const { edges } = suite().network
    const servers = edges.map(({ address, dnsPort }) => ({ address, port: dnsPort }))
    using path = new ZonePath({ roots: [edges[0]!.address] })
    const { dnssec } = await path.ask(domain, [], servers, ds, edges)
    return dnssec.flatMap(({ state, what }) => (state === 'ok' ? [] : what)).join()
  }

  async function isNamedAtRemoval(): Promise<boolean> {
    await using session = await openDomain(as('administrator'))
    const chain = await session.chain()
    const member = findMember((await listMembers(chain)).members, suite().member.address)
    return (await planRemoval(chain, member)).signedDomains.includes(domain)
  }

  describe('DNSSEC keys of the team', () => {
    before(async () => {
      const { team, member } = suite()
      await team.change({ kind: 'role', account: member.address, role: 'publisher', sites: 'all' })
      stack.defer(() =>
        team.change({ kind: 'role', account: member.address, role: 'publisher', sites: ['shop'] }),
      )
      await writeRoot()
      const args = ['serve', 'dns', '.=root.zone', '--dns', `${team.rootAddress}:53`]
      stack.use(startInxt(args, { cwd: team.folder, home: team.folder }))
      await eventually('the root answers', async () =>
        assert.match((await dig(team.rootAddress, 53, '.', 'SOA')).stdout, /NOERROR/),
      )
    })
    after(() => stack.disposeAsync())

    test('a new zone leaves no key file, and only administrators can fetch its keys', async () => {
      await addDomains({ ...as('administrator'), domains: [{ domain }] })
      await serves(2, 'DNSKEY')
      assert.equal(existsSync(folder()), false)
      assert.doesNotMatch(await doctor(), /kept\.test/)
      for (const choice of [{}, { roll: { role: 'zsk' } }, { fromTeam: true }, { newKey: true }])
        await assert.rejects(signDomain({ ...as('member'), ...choice }), /is not an administrator/)
    })

    test('a publisher goes on with the keys that it has made, until an administrator replaces one', async () => {
      const [member, administrator] = [as('member', 'made.test'), as('administrator', 'made.test')]
      await addDomains({ ...member, domains: [{ domain: member.domain }] })
      const { records } = await signDomain({ ...member, roll: { role: 'zsk' } })
      assert.deepEqual([records.isKeptByTeam, records.dnskey.length], [true, 2])
      const { knownSecrets } = (await previewRemoval({
        ...administrator,
        member: suite().member.address,
      })) as TeamRemoval
      assert.deepEqual(
        knownSecrets!.signedDomains.filter(one => [domain, member.domain].includes(one)),
        [member.domain],
      )
      await signDomain({ ...administrator, roll: { role: 'ksk' } })
      await assert.rejects(signDomain(member), /is not an administrator/)
    })

    test('keys move to a folder and back, and doctor and removals list the domain in between', async () => {
      const keys = await served('DNSKEY')
      await signDomain({ ...as('administrator'), fromTeam: true })
      await signDomain({ ...as('administrator'), alone: true })
      assert.match(await doctor(), /kept\.test/)
      assert.equal(await isNamedAtRemoval(), true)
      await assert.rejects(perform('dns.sign', { domain }), /the team does not have the key-signing key/)
      // The rollovers below need not wait for caches.
      const file = join(folder(), `${domain}.keyring.json`)
      const ring = await readFile(file, 'utf8')
      await writeFile(file, ring.replace(/(TtlS|TtlMaxS|ropagationS)": \d+/g, '$1": 0'))
      await signAllDomains({ ...as('administrator'), toTeam: true })
      await rm(folder(), { recursive: true })
      assert.equal(await isNamedAtRemoval(), false)
      assert.doesNotMatch(await doctor(), /kept\.test/)
      assert.deepEqual(await served('DNSKEY'), keys)
    })

    test("a command does not overwrite a colleague's rollover, and no rollover asks for DNSSEC", async () => {
      const { team } = suite()
      const [zoneKey, entryKey] = await served('DNSKEY')
      await using early = await openDomain(as('administrator'))
      await team.json(
        'colleague',
        `domain zone roll --zone ${domain} --role zsk --data ${team.edges[0]!.data}`,
      )
      await assert.rejects(signZone(early, {}, 'maintain'), { code: 'dns/conflict' })
      await serves(3, 'DNSKEY')
      await perform('dns.sign', {})
      await perform('dns.sign', { domain })
      await perform('dns.sign', { domain, advance: true })
      await serves(2, 'DNSKEY')
      const keys = await served('DNSKEY')
      assert.deepEqual([keys.includes(zoneKey!), keys.includes(entryKey!)], [false, true])
      assert.deepEqual(await served('CDS'), [])
    })

    test('the old key-signing key stays until the parent has the DS record of the new one', async () => {
      await perform('dns.sign', { domain })
      await serves(1, 'CDS')
      const oldDs = await served('CDS')
      await setDs(domain, oldDs)
      await perform('dns.sign', { domain, roll: 'ksk' })
      const threeSteps = async (): Promise<string> => {
        for (let i = 0; i < 2; i++) await perform('dns.sign', { domain })
        return (await perform('dns.sign', { domain }))[0]!.lines.join('\n')
      }
      const [, newDs] = /waits for its DS record.* IN DS (.*)/s.exec(await threeSteps())!
      await serves(3, 'DNSKEY')
      await setDs(domain, [...oldDs, newDs!])
      assert.equal(await dsWarnings(), '')
      assert.equal(await threeSteps(), '')
      await serves(2, 'DNSKEY')
      assert.deepEqual(await served('CDS'), [newDs!.toUpperCase()])
      assert.match(await dsWarnings(), new RegExp(`DS record for key ${oldDs[0]!.split(' ')[0]},`))
    })

    test('the request to remove the DS record outlasts other work, and the keys outlast unsigning', async () => {
      const keys = await served('DNSKEY')
      await assert.rejects(perform('dns.unsign', { domain }), /stays signed/)
      await perform('dns.sign', {})
      await eventually('the delete form', async () => assert.deepEqual(await served('CDS'), ['0 0 0 00']))
      await setDs(domain, [])
      await perform('dns.unsign', { domain })
      await serves(0, 'DNSKEY')
      await perform('dns.sign', { domain })
      await serves(2, 'DNSKEY')
      assert.deepEqual(await served('DNSKEY'), keys)
    })

    test('new keys wait at the team while they replace lost ones', async () => {
      const keys = join(suite().team.folder, 'laptop')
      const { domains } = await addDomains({ ...as('member'), domains: [{ domain: lost }], keys })
      const { ds } = domains[0]!.steps!.signing!
      await setDs(lost, ds)
      await serves(1, 'CDS', lost)
      const before = await served('DNSKEY', lost)
      const replace = () => perform('dns.sign', { domain: lost, newKey: true })
      const hint: string = await replace().catch(error => error.hint)
      await setDs(lost, [...ds, / IN DS (.*)/.exec(hint)![1]!])
      await assert.rejects(replace(), /may not know the new DS record/)
      assert.deepEqual(await served('DNSKEY', lost), before)
      assert.match(await doctor(), /lost\.test/)
    })

    test("the later of two imports keeps the colleague's keys, and reports their DS record", async () => {
      const request = as('administrator', 'twice.test')
      await suite().team.change({ kind: 'domainsAdded', domains: [request.domain] })
      await using late = await openDomain(request)
      const parent = await askParent(late.zone.answering, late.zone.log.id)
      const review = await reviewImport(late, importRecords([], late.zone.log.apex), request, true)
      const { domains } = await addDomains({ ...request, domains: [{ domain: request.domain }] })
      const { stored } = await storeImport(late, parent, review, request)
      assert.deepEqual(stored!.signing!.ds, domains[0]!.steps!.signing!.ds)
    })

    test('a released zone returns only when the DS record of the parent accepts its keys', async () => {
      const keys = await served('DNSKEY')
      await setDs(domain, [foreignDs])
      await perform('domain.release', { domain, dropMx: true })
      const restore = () => perform('domain.restore', { domain })
      const hint: string = await restore().catch(error => error.hint)
      await serves(0, 'DNSKEY')
      parentDs[domain] = [/ IN DS (.*)/.exec(hint)![1]!]
      await writeRoot()
      await eventually('the zone is restored', async () => void (await restore()))
      await serves(2, 'DNSKEY')
      assert.deepEqual(await served('DNSKEY'), keys)
    })

    test('keys that the DS record of the parent rejects do not go online', async () => {
      const { domains } = await addDomains({ ...as('administrator'), domains: [{ domain: stale }] })
      assert.match(domains[0]!.error!.message, /has a DS record that matches none of the new keys/)
      assert.deepEqual(await served('DNSKEY', stale), [])
    })
  })
}
