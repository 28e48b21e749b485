import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { parseInvitation } from '../../registry-contract/built-in/invitation.ts'
import { describeChanges } from '../../registry-contract/built-in/io/describe-changes.ts'
import {
  newPrivateKey,
  type TestEdge,
  TestNetwork,
} from '../../registry-contract/built-in/io/testing-network.ts'
import { noEdgeDefaults } from '../../registry-contract/built-in/new-edge-defaults.ts'
import { newestMethod, newestTransactions } from '../../registry-contract/built-in/newest-transactions.ts'
import { teamCall } from '../../registry-contract/built-in/team-changes.ts'
import { NameTransactions } from '../../registry-contract/io/wallet/name-transactions.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { freeName } from '../../registry-contract/names/member-names.ts'
import { cidOf } from '../publish/point-name.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { readHistory } from './history.ts'
import { type InvitationRequest, invitationText, invite, revokeInvitation } from './invitations.ts'
import { liveZoneFiles } from './live-publisher.ts'
import { findMember, listMembers } from './members.ts'
import { planRemoval, removeMember } from './remove-member.ts'
import { grantSites, setRole } from './roles.ts'

const content = (digit: string): string => `0xe30101701220${digit.repeat(64)}`

describe('the administration of a private network', () => {
  let network: TestNetwork
  let edge: TestEdge
  let chain: OpenChain
  let firstBea: Wallet
  let [server, ada, ben] = [] as unknown as [Wallet, Wallet, Wallet]
  const names = (wallet: Wallet) => new NameTransactions({ wallet, addresses: network.addresses })
  const member = async (name: string) => findMember((await listMembers(chain)).members, name)
  const rightsOf = async (name: string) => member(name).then(({ role, sites }) => [role, sites])

  async function join(name: string, invitation: string): Promise<Wallet> {
    const wallet = await edge.wallet(newPrivateKey())
    await network.members(wallet).join(wallet, parseInvitation(invitation), 'publisher', name)
    return wallet
  }

  async function admit(by: Wallet, name: string, request: InvitationRequest): Promise<Wallet> {
    return join(name, (await invite(chain, by, { uses: 1, ...request })).invitation)
  }

  async function newKey(by: Wallet, name: string, site: string): Promise<Wallet> {
    const key = await edge.wallet(newPrivateKey())
    const account = key.address
    await by.send(teamCall({ kind: 'key', account, name, sites: [site], domains: [], scopes: ['publish'] }))
    return key
  }

  before(async () => {
    network = await TestNetwork.found()
    edge = network.edges[0]!
    server = await edge.wallet()
    chain = { rpc: edge.rpc, reader: server, addresses: network.addresses, edges: [] } as unknown as OpenChain
    const early = await invitationText(chain, { ...network.invitations.publisher, ...noEdgeDefaults })
    ada = await join('ada', early)
    ben = await join('ben', early)
    // Before a conversion the sequencer accepts duplicate names.
    firstBea = await join('bea', early)
    await join('bea', early)
    await names(ben).register('shop', { contenthash: content('a') })
  })
  after(() => network[Symbol.asyncDispose]())

  test('before a conversion, nobody administers', async () => {
    await assert.rejects(invite(chain, server, { role: 'publisher' }), /no roles yet/)
    await assert.rejects(setRole(chain, server, { member: 'ada', role: 'viewer' }), /no roles yet/)
    await server.send(teamCall({ kind: 'founded', administrators: [ada.address] }))
    assert.deepEqual(await rightsOf('ben'), ['publisher', ['shop']])
  })

  test('an administrator invites with a role, and nobody else does', async () => {
    await assert.rejects(invite(chain, ben, { role: 'viewer' }), /ben is not an administrator/)
    await assert.rejects(invite(chain, ada, { role: 'administrator', sites: ['shop'] }), /every right/)
    const made = await invite(chain, ada, { role: 'viewer', sites: ['shop'] })
    const listed = (await listMembers(chain)).invitations.find(({ id }) => id === made.id)!
    assert.deepEqual([listed.role, listed.sites, listed.by, listed.usesLeft], ['viewer', ['shop'], 'ada', 20])
    await join('vera', made.invitation)
    assert.deepEqual(await rightsOf('vera'), ['viewer', ['shop']])
    await assert.rejects(revokeInvitation(chain, ben, made.id), /not an administrator/)
    await revokeInvitation(chain, ada, made.id)
    await assert.rejects(join('late', made.invitation), /was revoked/)
  })

  test('the invitations of an administrator end with the role, and do not return with it', async () => {
    const dora = await admit(ada, 'dora', { role: 'administrator' })
    const { id, invitation } = await invite(chain, dora, { role: 'administrator' })
    const demotion = { member: 'dora', role: 'publisher', sites: ['blog'] } as const
    assert.deepEqual((await setRole(chain, ada, demotion)).endedInvitations, [id])
    assert.equal((await setRole(chain, ada, demotion)).block, undefined)
    await setRole(chain, ada, { member: 'dora', role: 'administrator' })
    await assert.rejects(join('mallory', invitation), /the invitation is no longer valid, because dora/)
    const forEdges = await invite(chain, dora, { role: 'edge', edgeDefaults: noEdgeDefaults })
    await removeMember(chain, ada, await planRemoval(chain, await member('dora')))
    await assert.rejects(join('mallory', forEdges.invitation), /the invitation is no longer valid/)
    assert.ok((await listMembers(chain)).invitations.every(({ by }) => by !== 'dora'))
  })

  test('an edge that joins is an administrator', async () => {
    const wallet = await edge.wallet(newPrivateKey())
    await network.members(wallet).join(wallet, network.invitations.edge, 'edge', 'two')
    await admit(wallet, 'invited by an edge', { role: 'administrator' })
  })

  test('a removal lists revoked keys and remaining versions, and an heir gets the sites', async () => {
    await names(ben).register('docs', { contenthash: content('a') })
    await names(ben).register('wiki', { contenthash: content('a') })
    const [key, deployKey] = [await newKey(ben, 'ci', 'shop'), await edge.wallet(newPrivateKey())]
    await names(ben).setDelegate('docs', deployKey.address)
    await names(key).setContenthash('shop', content('b'))
    await names(ada).setContenthash('wiki', content('c'))
    const plan = await planRemoval(chain, await member('ben'))
    assert.deepEqual(plan.keys, [{ name: 'ci', account: key.address }])
    assert.deepEqual(plan.deployKeys, [{ site: 'docs', account: deployKey.address }])
    assert.deepEqual(plan.liveVersions, [
      { name: 'shop', root: cidOf(content('b')), by: 'the key ci' },
      { name: 'docs', root: cidOf(content('a')), by: 'ben' },
    ])
    await assert.rejects(removeMember(chain, ada, plan, { heir: await member('vera') }), /vera is a viewer/)
    const cleo = await admit(ada, 'cleo', { role: 'publisher', sites: ['blog'] })
    await removeMember(chain, ada, plan, { heir: await member('cleo') })
    assert.deepEqual(await rightsOf('cleo'), ['publisher', ['blog', 'docs', 'shop', 'wiki']])
    await names(cleo).setContenthash('shop', content('d'))
    await assert.rejects(names(key).setContenthash('shop', content('e')), /the key ci is no longer valid/)
    await assert.rejects(names(deployKey).setContenthash('docs', content('e')), /its creator was removed/)
  })

  test('kept keys outlast their maker', async () => {
    const finn = await admit(ada, 'finn', { role: 'publisher' })
    const [key, deployKey] = [await newKey(finn, 'build', 'shop'), await edge.wallet(newPrivateKey())]
    await names(finn).setDelegate('wiki', deployKey.address)
    const plan = await planRemoval(chain, await member('finn'))
    await assert.rejects(removeMember(chain, finn, plan, { keepsKeys: true }), /remove yourself/)
    await removeMember(chain, ada, plan, { keepsKeys: true })
    await names(key).setContenthash('shop', content('f'))
    await names(deployKey).setContenthash('wiki', content('f'))
  })

  test('the history names who did what, for the network, a site or a member', async () => {
    const lines = async (subject: string | undefined, limit: number) =>
      (await readHistory(chain, { subject, limit })).changes.map(({ by, what }) => `${by} ${what}`)
    const published = (label: string, digit: string) => `published ${label}: ${cidOf(content(digit))}`
    assert.deepEqual(await lines(undefined, 5), [
      `the deploy key of wiki ${published('wiki', 'f')}`,
      `the key build ${published('shop', 'f')}`,
      'ada removed finn',
      'ada adopted the deploy key of wiki',
      'ada adopted the key build',
    ])
    assert.deepEqual(await lines('docs', 100), [
      'ada gave cleo a right to docs, shop, wiki',
      'ben gave docs a deploy key',
      `ben ${published('docs', 'a')}`,
      'ben registered docs',
    ])
    const ofBen = await lines('ben', 100)
    assert.deepEqual(
      [...ofBen.slice(0, 2), ofBen.at(-1)],
      ['ada removed ben', `the key ci ${published('shop', 'b')}`, 'ben joined'],
    )
    assert.match(
      (await lines('ada', 100)).join('\n'),
      /revoked the invitation \w{8}\nada made the invitation \w{8} for a viewer of shop/,
    )
    await assert.rejects(lines('nobody', 1), /no site, domain, member, device or key/)
    await assert.rejects(lines(undefined, 0), /--limit/)
    const height = edge.copy.confirmed.number
    assert.deepEqual(
      await describeChanges(edge.ledger, network.addresses, { from: height - 2, to: height - 1 }),
      ['ada removed finn', 'the key build published shop'],
    )
  })

  test('a short history reads few transactions, and pages fit together', async () => {
    let count = 0
    const request: OpenChain['rpc']['request'] = async (method, params) => {
      const answer = await edge.rpc.request(method, params)
      if (method === newestMethod && 'result' in answer) count += (answer.result as unknown[]).length
      return answer
    }
    await readHistory({ ...chain, rpc: { ...edge.rpc, request } }, { limit: 2 })
    assert.ok(count <= 4, `${count} transactions were read`)
    const senders = [...Array.from({ length: 100 }, () => server.address), ada.address]
    const blocksOf = async (count: number): Promise<number[]> => {
      const blocks: number[] = []
      for await (const { block } of newestTransactions(edge.rpc, { senders, count })) blocks.push(block)
      return blocks
    }
    assert.deepEqual(await blocksOf(3), await blocksOf(100))
  })

  test('a publisher can be given more sites than one transaction holds', async () => {
    await admit(ada, 'gus', { role: 'publisher', sites: ['blog'] })
    const sites = Array.from({ length: 101 }, (_, i) => `${i}`.padEnd(63, 'a'))
    await grantSites(ada, await member('gus'), { sites, domains: ['corp.example'] })
    const gus = await member('gus')
    assert.deepEqual([gus.sites, gus.domains], [['blog', ...sites], ['corp.example']])
    assert.equal(await grantSites(ada, gus, { sites, domains: [] }), undefined)
  })

  test('a key that would gain rights is not kept', async () => {
    const hugo = await admit(ada, 'hugo', { role: 'publisher', sites: ['shop', 'docs'] })
    await newKey(hugo, 'of-shop', 'shop')
    await newKey(hugo, 'of-docs', 'docs')
    await names(hugo).setDelegate('docs', (await edge.wallet(newPrivateKey())).address)
    const account = (await edge.wallet(newPrivateKey())).address
    await hugo.send(
      teamCall({ kind: 'key', account, name: 'mail', sites: [], domains: ['corp.example'], scopes: ['dns'] }),
    )
    await setRole(chain, ada, { member: 'hugo', role: 'publisher', sites: ['shop'] })
    const plan = await planRemoval(chain, await member('hugo'))
    assert.deepEqual(plan.writableSites, ['shop'])
    await assert.rejects(
      removeMember(chain, ada, plan, { keepsKeys: true }),
      /would gain rights as yours: of-docs, mail, deploy:docs$/,
    )
  })

  test('a zone file counts for the member who published it last', async () => {
    const ida = await admit(ada, 'ida', { role: 'publisher' })
    await names(ida).setZonehash('shop', content('1'))
    await names(ida).setZonehash('docs', content('2'))
    await names(ada).setZonehash('docs', content('3'))
    const roots = (await liveZoneFiles(chain, [ida.address])).map(({ root }) => root)
    assert.deepEqual(roots, [cidOf(content('1'))])
  })

  test('a change of role keeps the sites, unless others are asked for', async () => {
    await setRole(chain, ada, { member: 'vera', role: 'publisher' })
    assert.deepEqual(await rightsOf('vera'), ['publisher', ['shop']])
    await setRole(chain, ada, { member: 'vera', role: 'viewer', sites: 'all' })
    assert.deepEqual(await rightsOf('vera'), ['viewer', 'all'])
    await setRole(chain, ada, { member: firstBea.address, role: 'viewer' })
    assert.deepEqual(await rightsOf(firstBea.address), ['viewer', []])
    assert.equal((await setRole(chain, ada, { member: 'gus', role: 'publisher' })).block, undefined)
  })

  test('a role or an invitation for an unknown site causes a warning', async () => {
    const warnings: string[] = []
    const wanted = {
      role: 'viewer',
      sites: ['shop', 'shpo'],
      onWarning: (text: string) => warnings.push(text),
    } as const
    await invite(chain, ada, wanted)
    await setRole(chain, ada, { ...wanted, member: 'vera' })
    await setRole(chain, ada, { ...wanted, member: 'vera', sites: ['shop'] })
    assert.deepEqual(warnings, Array(2).fill('There is no site shpo yet. Check the spelling.'))
  })

  test('a role without sites keeps the present ones', async () => {
    await setRole(chain, ada, { member: 'vera', role: 'publisher' })
    assert.deepEqual(await rightsOf('vera'), ['publisher', ['shop']])
  })

  test('a guest gets the domains of its invitation, and nothing else', async () => {
    const domains = Array.from({ length: 30 }, (_, i) => `d${i + 10}.example`)
    const made = await invite(chain, ada, { role: 'publisher', domains: [...domains, 'D10.Example.'] })
    const open = (await listMembers(chain)).invitations.find(({ id }) => id === made.id)!
    assert.deepEqual([open.sites, open.domains], [[], domains])
    const { changes } = await readHistory(chain, { limit: 2 })
    assert.equal(changes[0]!.what, `made the invitation ${made.id} for a publisher of ${domains.join(', ')}`)
    assert.doesNotMatch(changes[1]!.what, /^gave/)
    const kim = await join('kim', made.invitation)
    assert.deepEqual([await rightsOf('kim'), (await member('kim')).domains], [['publisher', []], domains])
    await kim.send(teamCall({ kind: 'domainsAdded', domains: ['d39.example'] }))
    const same = { member: 'kim', role: 'publisher', sites: [], domains } as const
    assert.equal((await setRole(chain, ada, same)).block, undefined)
    const denied = { code: 'access/denied' }
    const other = { domains: ['other.example'] }
    await assert.rejects(kim.send(teamCall({ kind: 'domainsAdded', ...other })), denied)
    await assert.rejects(
      kim.send(teamCall({ kind: 'granted', account: open.key, sites: [], ...other })),
      denied,
    )
    await assert.rejects(names(kim).setZonehash('shop', content('4')), denied)
    for (const role of ['administrator', 'edge'] as const)
      await assert.rejects(invite(chain, ada, { role, domains }), /has every right/)
    await assert.rejects(invite(chain, ada, { role: 'publisher', domains: [''] }), { code: 'name/invalid' })
  })

  test('a change of role keeps, adds or replaces the domains', async () => {
    const [a, b] = ['a.example', 'b.example']
    const steps = [
      [{ role: 'publisher', sites: [], domains: [a] }, [], [a]],
      [{ role: 'publisher', sites: [], domains: [a, b] }, [], [a, b]],
      [{ role: 'viewer' }, [], [a, b]],
      [{ role: 'publisher', sites: ['shop'] }, ['shop'], []],
      [{ role: 'publisher', domains: [b] }, ['shop'], [b]],
      [{ role: 'administrator' }, 'all', []],
    ] as const
    for (const [wanted, sites, domains] of steps) {
      const { after } = await setRole(chain, ada, { member: 'kim', ...wanted })
      assert.deepEqual([after.role, after.sites, after.domains], [wanted.role, sites, domains])
      assert.deepEqual(await member('kim'), after)
      assert.equal((await setRole(chain, ada, { member: 'kim', ...wanted })).block, undefined)
    }
    await assert.rejects(
      setRole(chain, ada, { member: 'kim', role: 'viewer', domains: [a] }),
      /includes all domains/,
    )
  })

  test('nobody joins under the name of a member, and the history marks names that could mislead', async () => {
    const { invitation } = await invite(chain, ada, { role: 'viewer', uses: 3 })
    for (const name of ['ada', 'ADA', ' a da', 'a\u200dda', '\uff41da'])
      await assert.rejects(join(name, invitation), { message: /already has the name/, hint: /--as/ })
    const guest = await edge.wallet(newPrivateKey())
    const withFirstInvitation = network
      .members(guest)
      .join(guest, network.invitations.publisher, 'publisher', 'ada')
    await assert.rejects(withFirstInvitation, /already has the name/)
    // The first ben was removed. The last name begins with a Cyrillic letter.
    for (const name of ['ben', 'the key ci', '\u0430da']) {
      const { address } = await join(name, invitation)
      const { changes } = await readHistory(chain, { limit: 1 })
      assert.equal(changes[0]!.by, `${name} (${address.slice(0, 14)})`)
    }
    assert.equal(freeName('ada', [{ name: 'Ada' }, { name: 'ada-2' }]), 'ada-3')
  })

  test('two members with one name differ by their keys and the time at which they joined', async () => {
    const { address } = firstBea
    const { changes } = await readHistory(chain, { subject: address, limit: 10 })
    assert.equal(changes.at(-1)!.by, `bea (${address.slice(0, 14)})`)
    assert.ok(Math.abs((await member(address)).joinedAt! - Date.now()) < 600_000)
    const hint = new RegExp(`${address} \\(joined [-\\d]{10} [:\\d]{8} UTC\\), 0x\\w+ \\(joined `)
    await assert.rejects(member('bea'), { message: 'bea names 2 members', hint })
  })

  test('a name that is the key of another member does not hide that member', async () => {
    await admit(ada, ada.address, { role: 'viewer' })
    assert.equal((await member(ada.address)).name, 'ada')
  })
})
