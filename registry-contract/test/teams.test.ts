// Compares TeamRegistry.sol with `may` after each step of a random history of a team.

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { Interface } from 'ethers/abi'
import { isFault } from '../../base/fault.ts'
import { integerBelow, seededRandom } from '../../base/random.ts'
import { teamCalls } from '../deployment/contract-functions.ts'
import { type Devchain, startDevchain } from '../io/deployment/testing-chain.ts'
import { readName } from '../io/read-name.ts'
import { readTeam } from '../io/read-team.ts'
import { setTextCall } from '../io/text-records.ts'
import { type Call, createReader, zeroAddress } from '../io/wallet/contract-reader.ts'
import { NameTransactions } from '../io/wallet/name-transactions.ts'
import {
  callAsTeam,
  consentText,
  createTeamCall,
  teamChangeCall,
  teamRegistryOf,
  type WantedChange,
  withTeams,
} from '../io/wallet/team-transactions.ts'
import type { Wallet } from '../io/wallet/wallet.ts'
import { type Action, may } from '../names/rights.ts'
import type { Team } from '../names/team.ts'
import { keyScopes, type Sites, teamRoles } from '../names/team-change.ts'

const labels = ['shop', 'blog']
const hash = `0xe30101701220${'aa'.repeat(32)}`

describe('teams of an open network', () => {
  let chain: Devchain
  let wallets: Wallet[]
  let founder: Wallet
  let owner: string
  before(async () => {
    chain = await startDevchain()
    wallets = await Promise.all([0, 1, 2, 3].map(chain.wallet))
    founder = wallets[0]!
    const call = createTeamCall(chain.addresses, 'ada')
    owner = `0x${(await founder.read(call)).slice(26)}`
    await founder.send(call)
    const names = await chain.registrar(0)
    for (const label of labels) {
      await names.register(label)
      await names.transfer(label, owner)
    }
  })
  after(() => chain.stop())

  const read = async (): Promise<Team> => (await readTeam(chain.rpc, chain.addresses, [owner]))!
  const accepts = (address: string, call: Call): Promise<boolean> =>
    createReader({ rpc: chain.rpc, chainId: founder.chainId, address })
      .read(call)
      .then(
        () => true,
        error => (isFault(error, 'chain/reverted') ? false : Promise.reject(error)),
      )
  const change = (by: Wallet, wanted: WantedChange) => by.send(teamChangeCall(chain.addresses, owner, wanted))
  const joining = async (number: number) => {
    const wallet = await chain.wallet(number)
    return { account: wallet.address, consent: await wallet.sign(consentText(owner)) }
  }

  test('a wallet sends the calls for a name through its team, and says why the team refuses', async () => {
    const { addresses } = chain
    const [bob, stranger] = [wallets[1]!, wallets[2]!]
    const names = (wallet: Wallet) =>
      new NameTransactions({ wallet: withTeams(wallet, addresses), addresses })
    await change(founder, {
      kind: 'joined',
      ...(await joining(1)),
      name: 'bob',
      role: 'publisher',
      sites: ['shop'],
    })
    await names(bob).setContenthash('shop', hash)
    assert.equal((await readName(bob, addresses, 'shop')).contenthash, hash)
    const denied = { code: 'access/denied', message: /no right/ }
    await assert.rejects(names(bob).setContenthash('blog', hash), denied)
    await assert.rejects(names(stranger).setContenthash('shop', hash), denied)
    await assert.rejects(names(bob).transfer('shop', bob.address, owner), denied)
    await assert.rejects(names(founder).setDelegate('shop', bob.address), { hint: /inxt key new/ })
    await names(founder).transfer('blog', stranger.address, owner)
    await assert.rejects(names(founder).setContenthash('blog', hash), /NameWriterMismatch/)
    await names(stranger).transfer('blog', owner)
  })

  test('every field of a key reaches the roster, even next to bytes that are not text', async () => {
    const [{ account, consent }, second] = await Promise.all([joining(10), joining(11)])
    const fields = { name: 'ci', sites: labels, domains: ['example.com'], scopes: keyScopes, untilAt: 8e15 }
    await change(founder, { kind: 'key', account, consent, ...fields })
    const odd = [owner, 4, 4, 0, 0, zeroAddress, 2 ** 32 - 1, 0, second.account, '0x3078', '0x', '0xff20fe']
    await founder.send({
      to: teamRegistryOf(chain.addresses),
      data: new Interface(teamCalls).encodeFunctionData('change', [odd, second.consent]),
    })
    const [key, other] = (await read()).rosterOf(owner)!.keys()
    const made = { madeBy: founder.address, sponsor: founder.address, madeAt: key!.madeAt, isRevoked: false }
    assert.deepEqual(key, { account, ...fields, ...made })
    assert.deepEqual([other!.name, other!.domains, other!.scopes], ['0x', [], keyScopes])
  })

  test('the account sends a call exactly if `may` allows it', async () => {
    const random = seededRandom(7)
    const pick = <T>(items: readonly T[]): T => items[integerBelow(random, items.length)]!
    const { calls } = await chain.registrar(0)
    const tries: [Action, string, Call][] = []
    for (const label of labels)
      tries.push(
        ['publish', label, await calls.setContenthash(label, hash)],
        ['dns', label, await calls.setZonehash(label, hash)],
        ['manage', label, setTextCall(chain.addresses, label, 'inxt.passwords', '1')],
      )
    tries.push(['administer', 'shop', await calls.transfer('shop', founder.address, owner)])
    const members = wallets.map(({ address }) => address)
    const keys = [(await joining(10)).account]
    const people = await Promise.all([0, 1, 2, 3].map(joining))
    const seen = new Set<string>()
    for (let step = 0; step < 50; step++) {
      const sites = pick<Sites>(['all', 'all', ['shop'], ['blog', 'news'], []])
      const kind = pick(['joined', 'joined', 'role', 'removed', 'key', 'key', 'revoked', 'adopted'] as const)
      const isOfMember = ['joined', 'role', 'removed'].includes(kind)
      const subject =
        kind === 'key'
          ? await joining(20 + step)
          : isOfMember
            ? pick(people)
            : { account: pick(keys.slice(-3)) }
      const wanted: WantedChange = {
        kind,
        ...subject,
        name: `name-${step}`,
        role: pick([...teamRoles, 'publisher'] as const),
        sites,
        scopes: pick([['publish'], ['dns'], ['logs', 'secrets'], keyScopes] as const),
        untilAt: pick([0, 0, 1000 * ((await founder.now()) + 300)]),
      }
      const call = teamChangeCall(chain.addresses, owner, wanted)
      const allowed = await Promise.all(wallets.map(({ address }) => accepts(address, call)))
      const before = await read()
      for (const [i, { address }] of wallets.entries()) {
        const isAdministrator = may(before, address, 'administer', { owner }, 0)
        const isOwn = [wanted.account, before.rosterOf(owner)!.key(wanted.account)?.sponsor].includes(address)
        const isPublisher = before.rosterOf(owner)!.member(address)?.role === 'publisher'
        const isOpen = { key: isPublisher, removed: isOwn, revoked: isOwn }[kind as string]
        assert(!allowed[i] || isAdministrator || isOpen, `step ${step}: ${address} can send ${kind}`)
      }
      if (!allowed.includes(true)) continue
      await chain.rpc.call('evm_increaseTime', [60])
      await pick(wallets.filter((_, i) => allowed[i])).send(call)
      if (kind === 'key') keys.push(subject.account)
      seen.add(kind)
      const [team, now] = [await read(), 1000 * (await founder.now())]
      for (const account of [...members, ...keys.slice(-5)])
        await Promise.all(
          tries.map(async ([action, label, tried]) => {
            const expected = may(team, account, action, { owner, label }, now)
            const what = `step ${step}: ${account} ${action} ${label}`
            assert.equal(await accepts(account, callAsTeam(owner, tried)), expected, what)
            seen.add(`${keys.includes(account) ? 'key' : 'member'} ${action} ${expected}`)
          }),
        )
    }
    // Six kinds of change, and both answers for each action, except that no key manages or administers.
    assert.equal(seen.size, 6 + 8 + 6, [...seen].join())
  })
})
