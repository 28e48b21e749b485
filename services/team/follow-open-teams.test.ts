import assert from 'node:assert/strict'
import { EventEmitter, once } from 'node:events'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { silentLog } from '../../base/io/log.ts'
import { type Devchain, startDevchain } from '../../registry-contract/io/deployment/testing-chain.ts'
import { followChain } from '../../registry-contract/io/follow-chain.ts'
import type { Rpc } from '../../registry-contract/io/json-rpc.ts'
import {
  consentText,
  createTeamCall,
  teamChangeCall,
  teamRegistryOf,
  type WantedChange,
} from '../../registry-contract/io/wallet/team-transactions.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { OpenTeams } from '../../registry-contract/names/open-teams.ts'
import { may } from '../../registry-contract/names/rights.ts'
import { OpenTeamFollower } from './follow-open-teams.ts'

describe('an edge follows the teams of an open network', () => {
  let chain: Devchain
  let founder: Wallet
  let owner: string
  let bob: string
  let eve: string
  const consents = new Map<string, string>()
  const change = (wanted: WantedChange) => founder.send(teamChangeCall(chain.addresses, owner, wanted))
  const add = (account: string) =>
    change({
      kind: 'joined',
      account,
      consent: consents.get(account),
      name: 'bob',
      role: 'publisher',
      sites: 'all',
    })
  const publishes = (teams: OpenTeams, account: string) =>
    may(teams, account, 'publish', { owner, label: 'shop' }, 0)
  before(async () => {
    chain = await startDevchain()
    founder = await chain.wallet(0)
    const call = createTeamCall(chain.addresses, 'ada')
    owner = `0x${(await founder.read(call)).slice(26)}`
    await founder.send(call)
    for (const wallet of await Promise.all([1, 2].map(chain.wallet)))
      consents.set(wallet.address, await wallet.sign(consentText(owner)))
    ;[bob, eve] = [...consents.keys()] as [string, string]
  })
  after(() => chain.stop())

  async function follow(name: string, contract = teamRegistryOf(chain.addresses)) {
    const rounds = new EventEmitter()
    const reads = { count: 0 }
    const call: Rpc['call'] = (method, params) => {
      reads.count++
      return chain.rpc.call(method, params)
    }
    const file = join(chain.folder, name)
    const teams = await OpenTeamFollower.open({
      rpc: { call },
      contract,
      file,
      log: silentLog,
      onChange() {},
    })
    const start = () =>
      followChain({
        rpc: chain.rpc,
        addresses: chain.addresses,
        pollMs: 20,
        onBlock: changes => teams.note(changes),
        afterRound: head => teams.catchUp(head).then(() => void rounds.emit('round', head.hash)),
      })
    const level = async (): Promise<OpenTeams> => {
      const { hash } = (await chain.rpc.call('eth_getBlockByNumber', ['latest', false])) as { hash: string }
      const signal = AbortSignal.timeout(60_000)
      while ((await once(rounds, 'round', { signal }))[0] !== hash);
      return teams.teams
    }
    return { teams, reads, start, level }
  }

  test('changes count with their block, are undone with it, and cost no request while there is none', async t => {
    const { teams, reads, start, level } = await follow('live.json')
    const follower = await start()
    t.after(() => follower.stop().then(() => teams.close()))
    assert.equal(publishes(await level(), founder.address), true)
    const snapshot = await chain.rpc.call('evm_snapshot', [])
    const { blockNumber } = await add(bob)
    assert.equal(publishes(await level(), bob), true)
    assert.equal(teams.height, blockNumber)

    const before = reads.count
    await chain.rpc.call('evm_mine', [])
    await level()
    assert.equal(reads.count, before)

    await chain.rpc.call('evm_revert', [snapshot])
    await add(eve)
    await chain.rpc.call('evm_mine', [])
    assert.deepEqual([publishes(await level(), bob), publishes(teams.teams, eve)], [false, true])
    assert.equal(teams.teams.rosterOf(), undefined)
  })

  test('a start has the teams of the last run, and reads more than a page of what it missed', async t => {
    for (let i = 0; i < 26; i++) await change({ kind: 'role', account: eve, role: 'publisher', sites: 'all' })
    await change({ kind: 'removed', account: eve })
    const { teams, reads, start, level } = await follow('live.json')
    assert.equal(publishes(teams.teams, eve), true)
    const follower = await start()
    t.after(() => follower.stop().then(() => teams.close()))
    assert.equal(publishes(await level(), eve), false)
    assert.equal(reads.count, 2)
    assert.equal((await follow('live.json', bob)).teams.teams.rosterOf(owner), undefined)

    const stored = teams.teams.stored()
    const full = new OpenTeams(stored, stored.length - 1)
    assert.deepEqual(
      [publishes(full, eve), full.stored()],
      [false, []],
      'a full table must not miss a removal',
    )
  })
})
