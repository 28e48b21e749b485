import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { addDeviceCall } from '../../registry-contract/built-in/add-device.ts'
import { parseInvitation } from '../../registry-contract/built-in/invitation.ts'
import { ChainHistory } from '../../registry-contract/built-in/io/describe-changes.ts'
import { invitationAddress } from '../../registry-contract/built-in/io/members.ts'
import {
  newPrivateKey,
  type TestEdge,
  TestNetwork,
} from '../../registry-contract/built-in/io/testing-network.ts'
import { teamCall } from '../../registry-contract/built-in/team-changes.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import { NameTransactions } from '../../registry-contract/io/wallet/name-transactions.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { changeRefusal } from '../../registry-contract/names/change-refusal.ts'
import { isOpenLink } from '../../registry-contract/names/device-refusal.ts'
import { actions, hasEverActed, may, nameOf } from '../../registry-contract/names/rights.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { membersInvitedBy } from './describe-devices.ts'
import { sendDeviceLink } from './devices.ts'
import { readHistory } from './history.ts'
import { type InvitationRequest, invite, revokeInvitation } from './invitations.ts'
import { findMember, listMembers } from './members.ts'
import { planRemoval, removeMember } from './remove-member.ts'
import { setRole } from './roles.ts'

const content = (digit: string): string => `0xe30101701220${digit.repeat(64)}`
const ended = /the link was used, has expired, or was replaced/

describe('the devices of members', () => {
  let network: TestNetwork
  let edge: TestEdge
  let chain: OpenChain
  let server: Wallet
  const names = (wallet: Wallet) => new NameTransactions({ wallet, addresses: network.addresses })
  const newWallet = () => edge.wallet(newPrivateKey())
  const team = async () => (await readTeam(chain.rpc, chain.addresses))!
  const linkBy = async (by: Wallet, member?: Wallet) =>
    (await sendDeviceLink(chain, by, member?.address)).link
  const revoke = (by: Wallet, { address }: Wallet, keepsLinked = false) =>
    by.send(teamCall({ kind: 'deviceRevoked', account: address, keepsLinked }))

  async function areValid(...devices: Wallet[]): Promise<boolean[]> {
    const { people } = await team()
    return devices.map(({ address }) => !people.member(address)!.isRemoved)
  }

  async function join(name: string, invitation: string, wallet?: Wallet): Promise<Wallet> {
    const guest = wallet ?? (await newWallet())
    await network.members(guest).join(guest, parseInvitation(invitation), 'publisher', name)
    return guest
  }

  async function admit(name: string, request: InvitationRequest, wallet?: Wallet): Promise<Wallet> {
    return join(name, (await invite(chain, server, request)).invitation, wallet)
  }

  async function use(link: string, wallet?: Wallet): Promise<Wallet> {
    const device = wallet ?? (await newWallet())
    await device.send(addDeviceCall(parseInvitation(link), device.address, 'phone'))
    return device
  }

  async function newKey(by: Wallet, name: string): Promise<Wallet> {
    const key = await newWallet()
    const terms = { name, sites: ['shop'], domains: [], scopes: ['publish' as const] }
    await by.send(teamCall({ kind: 'key', account: key.address, ...terms }))
    return key
  }

  before(async () => {
    network = await TestNetwork.found()
    edge = network.edges[0]!
    server = await edge.wallet()
    chain = { rpc: edge.rpc, reader: server, addresses: network.addresses, edges: [] } as unknown as OpenChain
    await server.send(teamCall({ kind: 'founded', administrators: [] }))
    await names(server).register('shop', { contenthash: content('a') })
  })
  after(() => network[Symbol.asyncDispose]())

  test('a link admits one device, for 15 minutes, until a newer link replaces it', async () => {
    const ada = await admit('ada', { role: 'viewer' })
    const replaced = await linkBy(ada)
    const { link, expiresAt } = await sendDeviceLink(chain, ada)
    await assert.rejects(use(replaced), ended)
    await assert.rejects(join('mallory', link), /The invitation has expired/)
    await assert.rejects(use(link, server), /is or was a member/)
    const [roster, key] = [(await team()).people, invitationAddress(parseInvitation(link))]
    assert.deepEqual(
      [isOpenLink(roster, key, expiresAt - 1), isOpenLink(roster, key, expiresAt)],
      [true, false],
    )
    assert.equal(isOpenLink(roster, key, expiresAt - 3_600_000), false)
    assert.equal(expiresAt - roster.history.at(-1)!.at!, 15 * 60_000)

    const other = await newWallet()
    const ofOther = addDeviceCall(parseInvitation(link), other.address, 'phone')
    await assert.rejects((await newWallet()).send(ofOther), /the signature is not valid/)
    const outcomes = await Promise.allSettled([use(link), use(`https://cdn.test/#device/${link}`), use(link)])
    assert.equal(outcomes.filter(({ status }) => status === 'fulfilled').length, 1)
    assert.equal((await team()).people.devices.validOf(ada.address).length, 1)
  })

  test("a device has its member's present rights and name", async () => {
    const ben = await admit('ben', { role: 'publisher', sites: ['blog'] })
    const phone = await use(await linkBy(ben))
    await assert.rejects(names(phone).setContenthash('shop', content('b')), /ben has no right to shop/)
    await names(phone).register('notes', { contenthash: content('b') })
    await names(ben).setContenthash('notes', content('c'))
    for (const role of ['administrator', 'viewer', 'publisher'] as const) {
      await setRole(chain, server, {
        member: 'ben',
        role,
        sites: role === 'administrator' ? 'all' : ['shop'],
      })
      const present = await team()
      const rightsOf = ({ address }: Wallet) =>
        ['shop', 'notes'].map(label =>
          actions.filter(one => may(present, address, one, { owner: '', label }, 0)),
        )
      assert.deepEqual(rightsOf(phone), rightsOf(ben), role)
    }
    await names(phone).setContenthash('shop', content('b'))
    const history = await ChainHistory.open(chain.rpc, chain.addresses)
    const changes = (await history.changes({ limit: 20 })).filter(({ account }) => account === phone.address)
    assert.deepEqual(
      changes.map(({ by, what }) => `${by} ${what}`),
      [
        'ben published shop',
        'ben published notes',
        'ben registered notes',
        'ben signed in on the device phone',
      ],
    )
    assert.ok(history.team.people.accountsOf('ben').includes(phone.address))
    const promotion = teamCall({ kind: 'role', account: phone.address, role: 'administrator', sites: 'all' })
    await assert.rejects(server.send(promotion), /there is no such member/)
    await assert.rejects(admit('twin', { role: 'viewer' }, phone), /is or was a device/)
  })

  test('a revocation ends the device with its keys, invitations and links', async () => {
    const [cleo, dan] = [
      await admit('cleo', { role: 'administrator' }),
      await admit('dan', { role: 'publisher' }),
    ]
    const phone = await use(await linkBy(cleo))
    const tablet = await use(await linkBy(phone))
    const [ofPhone, ofCleo] = [await newKey(phone, 'of-phone'), await newKey(cleo, 'of-cleo')]
    const { invitation } = await invite(chain, phone, { role: 'administrator' })
    const link = await linkBy(phone)
    await assert.rejects(revoke(dan, phone), /dan is not an administrator/)
    await assert.rejects(revoke(ofCleo, phone), /needs a member/)
    await revoke(tablet, phone)

    const revoked = /the device phone of cleo was revoked/
    for (const wallet of [phone, ofPhone])
      await assert.rejects(names(wallet).setContenthash('shop', content('d')), revoked)
    await assert.rejects(phone.send(teamCall({ kind: 'revoked', account: ofCleo.address })), revoked)
    await assert.rejects(revoke(phone, tablet), revoked)
    await assert.rejects(linkBy(phone), revoked)
    await assert.rejects(use(link), ended)
    await assert.rejects(
      join('mallory', invitation),
      /the device phone of cleo, which created it, was revoked/,
    )
    await assert.rejects(use(await linkBy(cleo), phone), /is or was a member/)
    for (const wallet of [cleo, tablet, ofCleo]) await names(wallet).setContenthash('shop', content('d'))
    assert.ok(hasEverActed(await team(), phone.address, { owner: '', label: 'shop' }, 'secrets'))
  })

  test('a revocation ends the devices that a thief has linked, also after signing out', async () => {
    const ida = await admit('ida', { role: 'publisher' })
    const phone = await use(await linkBy(ida))
    const first = await use(await linkBy(phone))
    const second = await use(await linkBy(first))
    const key = await newKey(second, 'of-thief')
    for (const device of [first, phone]) await revoke(device, device, true)
    assert.deepEqual(await areValid(phone, first, second), [false, false, true])
    await revoke(ida, phone)
    for (const wallet of [second, key])
      await assert.rejects(names(wallet).setContenthash('shop', content('d')), /was revoked/)
    await assert.rejects(revoke(ida, phone), /revoked already/)
  })

  test('the history shows what a stolen device did, and who came in through it', async () => {
    const lea = await admit('lea', { role: 'administrator' })
    const phone = await use(await linkBy(lea))
    const id = phone.address.slice(2, 10)
    const unused = await invite(chain, phone, { role: 'viewer' })
    await revokeInvitation(chain, server, unused.id)
    const made = await invite(chain, phone, { role: 'administrator', uses: 2 })
    const thief = await join('thief', made.invitation)
    await join('friend', (await invite(chain, thief, { role: 'viewer' })).invitation)
    await join('colleague', (await invite(chain, lea, { role: 'viewer' })).invitation)
    const linked = await use(await linkBy(phone))
    await names(linked).setContenthash('shop', content('f'))
    await revoke(lea, phone)
    await network.members(server).revoke(server, invitationAddress(parseInvitation(made.invitation)))

    const changesOf = async (subject?: string) => (await readHistory(chain, { subject, limit: 30 })).changes
    const changes = await changesOf(id)
    assert.deepEqual(await changesOf(phone.address), changes)
    assert.deepEqual(
      changes.map(({ by, device, invitation }) => [by, device?.id ?? invitation]),
      [
        ['lea', undefined],
        ['lea', linked.address.slice(2, 10)],
        ['lea', linked.address.slice(2, 10)],
        ['lea', id],
        ['thief', made.id],
        ['lea', id],
        ['lea', id],
        ['lea', id],
      ],
    )
    assert.ok((await changesOf('phone')).some(({ device }) => device?.id === id))
    const texts = (await changesOf()).map(({ what }) => what)
    assert.equal(
      texts[0],
      `revoked the invitation ${made.id} automatically, because the device phone of lea had lost the right to invite`,
    )
    assert.ok(texts.includes(`revoked the invitation ${unused.id}`))
    const invited = async () => membersInvitedBy((await team()).people, [phone.address])
    assert.deepEqual(await invited(), ['thief (administrator)', 'friend (viewer)'])
    await network.members(lea).remove(lea, thief.address)
    assert.deepEqual(await invited(), ['friend (viewer)'])
  })

  test("an administrator's removal ends the devices that they linked for colleagues", async () => {
    const [jon, kim] = [
      await admit('jon', { role: 'administrator' }),
      await admit('kim', { role: 'administrator' }),
    ]
    const [ofJon, ofKim] = [await use(await linkBy(jon, kim)), await use(await linkBy(jon, kim))]
    const further = await use(await linkBy(ofJon))
    await newKey(further, 'of-jon')
    const leaver = findMember((await listMembers(chain)).members, 'jon')
    const plan = await planRemoval(chain, leaver, { sender: ofKim.address })
    assert.equal(plan.linkedDevices.length, 2, 'the device of the sender stays')
    assert.equal(plan.linkedDevices.at(-1), `phone of kim (${further.address.slice(2, 10)}; keys: of-jon)`)
    await removeMember(chain, ofKim, plan)
    assert.deepEqual(await areValid(ofJon, further, ofKim, kim), [false, false, true, true])
  })

  test('only an administrator links a device of a colleague, and only while in that role', async () => {
    const [eve, fay] = [
      await admit('eve', { role: 'administrator' }),
      await admit('fay', { role: 'publisher' }),
    ]
    await assert.rejects(linkBy(fay, eve), /fay is not an administrator/)
    await assert.rejects(linkBy(await newKey(fay, 'ci'), fay), /needs a member/)
    await assert.rejects(linkBy(eve, server), /only that server/)
    const rescued = await use(await linkBy(eve, fay))
    assert.equal(nameOf((await team()).people, rescued.address), 'fay')
    const link = await linkBy(eve, fay)
    const own = await use(await linkBy(eve))
    const { invitation } = await invite(chain, own, { role: 'viewer' })
    const askFirst = async (question: object) => !JSON.stringify(question).includes('phone of fay')
    await assert.rejects(setRole(chain, server, { member: 'eve', role: 'publisher', askFirst }), {
      code: 'input/declined',
    })
    assert.deepEqual(await areValid(rescued), [true])
    const demotion = await setRole(chain, server, { member: 'eve', role: 'publisher' })
    assert.equal(demotion.endedInvitations.length, 1)
    assert.deepEqual(demotion.endedDevices, [`phone of fay (${rescued.address.slice(2, 10)})`])
    assert.deepEqual(await areValid(rescued, own), [false, true])
    await assert.rejects(use(link), ended)
    await assert.rejects(join('mallory', invitation), /because eve was removed or lost the role/)
  })

  test('a removal ends the devices and their keys, also if the member joins again', async () => {
    const gus = await admit('gus', { role: 'publisher' })
    const phone = await use(await linkBy(gus))
    const [key, link] = [await newKey(phone, 'of-gus'), await linkBy(gus)]
    const plan = await planRemoval(chain, findMember((await listMembers(chain)).members, 'gus'))
    assert.deepEqual(plan.keys, [{ name: 'of-gus', account: key.address }])
    await removeMember(chain, server, plan)
    await assert.rejects(names(phone).setContenthash('shop', content('e')), /gus was removed/)
    await admit('gus', { role: 'publisher' }, gus)
    for (const wallet of [phone, key])
      await assert.rejects(names(wallet).setContenthash('shop', content('e')), /was revoked/)
    await assert.rejects(use(link), ended)
  })

  test('devices and links are limited', async () => {
    const [present, member] = [await team(), (await admit('hal', { role: 'viewer' })).address]
    present.apply({ block: 0, kind: 'joined', account: member, name: 'hal' })
    const next = { kind: 'deviceLinkCreated', key: 'next', member } as const
    for (let i = 0; i < 50; i++)
      present.apply({ block: 0, at: 0, kind: 'changed', by: member, change: { ...next, key: `${i}` } })
    assert.match(changeRefusal(present, member, member, next, 0)!, /at most 50 links a day/)
    assert.equal(changeRefusal(present, member, member, next, 25 * 3_600_000), undefined)
    for (let i = 0; i < 20; i++) {
      const change = {
        kind: 'deviceAdded',
        account: `device${i}`,
        key: `${i}`,
        name: '',
        signature: '',
      } as const
      present.apply({ block: 0, kind: 'changed', by: change.account, change })
    }
    assert.match(changeRefusal(present, member, member, next, 25 * 3_600_000)!, /hal has 20 devices/)
  })
})
