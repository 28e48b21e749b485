// `npm run test:long -- year`: an open network with the production contracts outlives its founder.
//
// After the first day, the founder only runs the timer of the delegation, and the publisher is offline. In a year of
// chain time, all edges are replaced twice, half of them without `edge leave`, and one moves. The chain grows by
// 43,200 blocks a day, and everybody reads it through one of the free endpoints of endpoint-models.ts.
//
// The static site needs nobody. A second one has a domain, which only its trusted edges serve, so another machine with
// the publisher's wallet signs that list again whenever an edge joins.

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import type { RegisteredEdge } from '../../base/api/edge.ts'
import { delegationIn } from '../e2e/domain-lab.ts'
import { stopProcess, until } from '../harness/processes.ts'
import { searchPath } from '../tools.ts'
import { type Outcome, runCommands } from './commands.ts'
import { chainAddress, endpointsPort, endpointUrl, modelNames, modelOf } from './endpoint-models.ts'
import { addressOf, Operator } from './operator.ts'
import { chainId, parentAddress, suffix, World, yearDays } from './world.ts'

process.env['PATH'] = searchPath

type Event = readonly ['joins' | 'leaves' | 'vanishes' | 'moves', operator: number]

/** One event every four weeks. The last entry to be abandoned has time to lapse. */
const events: readonly Event[] = [
  ['joins', 4],
  ['vanishes', 1],
  ['leaves', 2],
  ['joins', 5],
  ['joins', 6],
  ['vanishes', 3],
  ['moves', 4],
  ['joins', 7],
  ['vanishes', 5],
  ['leaves', 4],
  ['joins', 8],
  ['joins', 9],
  ['leaves', 6],
]
const stepDays = 14
const abandoned = [1, 3, 5]
const newcomer = 10
const movedAddress = addressOf(11)
const relayProgram = fileURLToPath(new URL('../bed/chain-relay.ts', import.meta.url))
const relayPort = 8546
const profile = `${chainId}-network.json`
const siteWithDomain = 'myshop'
const hosts = [`mysite.${suffix}`, 'example.com']

describe('a year of an open network', () => {
  const stack = new AsyncDisposableStack()
  const running = new Map<number, Operator>()
  const gone = new Map<number, Operator>()
  let world: World
  let firstDay: Map<string, Outcome>

  async function join(number: number, network: string, settings?: readonly string[]): Promise<Operator> {
    const operator = stack.use(new Operator(world, number, settings))
    await operator.join(network)
    running.set(number, operator)
    return operator
  }

  async function publish(machine: string, name: string, text: string): Promise<string> {
    await world.lab.type(`mkdir -p ${name} && echo ${text} >${name}/index.html`)
    return world.type(machine, `publish ${name} ${name} --network open --yes`)
  }

  /** Returns the seconds until a visitor had the page from every host. */
  async function visitorIsServed(text = 'first', visited = hosts, deadlineMs = 60_000): Promise<number> {
    const beganAt = performance.now()
    const shows = async (host: string) => (await world.visit(host)) === `${text}\n` || undefined
    await Promise.all(visited.map(host => until(`a visitor reaches ${host}`, deadlineMs, () => shows(host))))
    const tookMs = performance.now() - beganAt
    assert.ok(tookMs <= deadlineMs, `the visitor waited ${Math.round(tookMs)} ms`)
    return Math.round(tookMs / 1000)
  }

  async function runTimer(): Promise<void> {
    const network = `--network ${profile} --rpc ${endpointUrl(modelOf(world.day / stepDays), 'timer')}`
    await world.type('timer', `network delegation --update ${parentAddress} --tsig-file timer.key ${network}`)
  }

  /** The publisher's own machine stays offline, and knows only the edges of the first day. */
  async function trustRunningEdges(): Promise<void> {
    const edges = [...running.values()].map(({ address }) => address).join()
    const wallet = `${world.machine('publisher').home}/inxt/wallet.json`
    await world.type('laptop', `trust ${siteWithDomain} --edges ${edges} --network open --wallet ${wallet}`)
  }

  /** Returns the outcome of every command behind every endpoint. */
  async function runAllCommands(): Promise<Map<string, Outcome>> {
    const [operator] = running.values()
    const run = async (model: (typeof modelNames)[number]) =>
      [...(await runCommands(world, model, operator!))].map(
        ([command, outcome]) => [`${model}: ${command}`, outcome] as const,
      )
    return new Map((await Promise.all(modelNames.map(run))).flat())
  }

  function assertSucceeded(outcomes: ReadonlyMap<string, Outcome>): void {
    const failures = [...outcomes].flatMap(([command, { failure }]) =>
      failure === undefined ? [] : `${command}\n${failure}`,
    )
    assert.ok(failures.length === 0, failures.join('\n'))
  }

  async function assertDelegationWorks(): Promise<void> {
    const delegated = await world.delegatedAddresses()
    const live = [...running.values()].map(({ address }) => address)
    assert.ok(delegated.length >= 2, `the parent names only ${delegated}`)
    assert.deepEqual(
      delegated.filter(address => !live.includes(address)),
      [],
    )
  }

  async function lapsedAddresses([operator]: Iterable<Operator> = running.values()): Promise<string[]> {
    const edges: RegisteredEdge[] = JSON.parse(await operator!.request('/inxt/edges')).edges
    return edges.flatMap(({ addresses, isLapsed }) => (isLapsed ? addresses : [])).sort()
  }

  /**
   * The running edges would have read each block in time, so the endpoints have no limits until they have renewed their
   * entries. The last step keeps the limits, as if all edges had been off: two of them then depend on the third.
   */
  async function passStep(): Promise<void> {
    await world.setEndpointLimits(world.day + stepDays === yearDays)
    const block = await world.passDays(stepDays)
    await until('the running edges renew their entries', 120_000, async () =>
      (await world.countEdgeEvents(block)) >= running.size ? true : undefined,
    )
    await world.setEndpointLimits(true)
    await runTimer()
    await visitorIsServed()
  }

  /** Two weeks of the chain pass in a second, but edges need some real seconds to notice that one has gone. */
  async function edgesDropTheGone(): Promise<void> {
    for (const judge of running.values())
      for (const { name, address } of gone.values())
        await until(`${judge.name} drops ${name}`, 60_000, async () =>
          (await world.vouchesFor(judge.address, address)) ? undefined : true,
        )
  }

  async function happen([kind, number]: Event): Promise<void> {
    if (kind === 'joins') {
      await join(number, suffix)
      return trustRunningEdges()
    }
    const operator = running.get(number)!
    if (kind === 'moves') return operator.move(movedAddress)
    running.delete(number)
    gone.set(number, operator)
    if (kind === 'leaves') await operator.leave()
    await operator.switchOff()
  }

  before(async () => {
    const addresses = Array.from({ length: 11 }, (_, i) => addressOf(i + 1))
    world = await World.open(stack, addresses)
  })
  after(() => stack.disposeAsync())

  test('on the first day, the founder sets everything up, and somebody publishes', async () => {
    const founder = await world.newWallet('founder')
    const accounts = ['holder', 'governor', 'treasury'].map(role => `--${role} ${founder}`).join(' ')
    const terms = `--preset production --suffix ${suffix} --supply 1000000 ${accounts}`
    const rpc = endpointUrl('base-narrow', 'public')
    await world.type('founder', `network deploy --rpc ${rpc} ${terms} --out . --yes`)
    await world.type('founder', `shop --price 0.0001 --add 100000 --network ${profile} --yes`)
    await Promise.all([1, 2, 3].map(number => join(number, profile)))
    await runTimer()
    await assertDelegationWorks()
    for (const operator of running.values())
      await until(`${operator.name} has a certificate`, 120_000, () => operator.request('/', suffix))
    // The resolver may remember for some seconds that the suffix did not exist.
    assert.match(await until('the start page is reached', 60_000, () => world.visit(suffix)), /earns nothing/)

    await world.newWallet('publisher')
    for (const machine of ['publisher', 'laptop'])
      await world.type(machine, `network add ${suffix} --name open --rpc ${endpointUrl('sepolia', machine)}`)
    for (const name of ['mysite', siteWithDomain]) {
      await world.type('publisher', `name register ${name} --years 2 --network open --yes`)
      await publish('publisher', name, 'first')
    }
    const claimed = await world.type(
      'publisher',
      `domain claim example.com ${siteWithDomain} --edges all --network open --yes`,
    )
    await world.delegateDomain(delegationIn(claimed))
    await visitorIsServed('first', hosts, 180_000)
  })

  test('on the first day, every command works behind every endpoint', async () => {
    firstDay = await runAllCommands()
    assertSucceeded(firstDay)
  })

  test('an empty wallet is a fault of the funds, and no failure for visitors', async () => {
    const { name, wallet, files } = running.get(1)!
    await world.giveEth(wallet, 0n)
    const { code, stdout } = await world.try(name, `doctor ${files} --json`)
    await world.giveEth(wallet)
    assert.notEqual(code, 0)
    assert.match(stdout, /the wallet has 0 ETH/)
    assert.equal(JSON.parse(stdout).verdict.readers.state, 'ok')
  })

  for (const [i, event] of events.entries()) {
    test(`in week ${4 * i + 2}, operator ${event[1]} ${event[0]}, and visitors are served`, async t => {
      await passStep()
      await happen(event)
      t.diagnostic(`served after ${await visitorIsServed()} s, before the timer ran`)
      await edgesDropTheGone()
      await passStep()
      await assertDelegationWorks()
    })
  }

  test('after a year, only the abandoned entries have lapsed', async () => {
    assert.equal(world.day, yearDays)
    assert.deepEqual(await lapsedAddresses(), abandoned.map(addressOf))
    for (const operator of running.values())
      await until(`${operator.name} recovers from the last step`, 60_000, async () => {
        assert.deepEqual((await operator.status()).problems, [])
        return true
      })
  })

  test('on the last day, no command fails, or sends more than twice as many requests', async t => {
    const lastDay = await runAllCommands()
    const counts = [...lastDay].map(([command, { requests }]) => ({
      command,
      first: firstDay.get(command)!.requests,
      last: requests,
    }))
    for (const { command, first, last } of counts) t.diagnostic(`${command}: ${first}, then ${last} requests`)
    assertSucceeded(lastDay)
    assert.deepEqual(
      counts.filter(({ first, last }) => last > 2 * first),
      [],
    )
  })

  test('the publisher returns to other edges, and an operator who has left gets the stake', async () => {
    assert.match(await world.type('publisher', 'sites --network open'), /mysite/)
    assert.match(await world.type('publisher', 'domain list --network open'), /example\.com/)
    await gone.get(4)!.leave()
  })

  test('a stranger joins, another publishes, and an edge without an endpoint gets the new name', async () => {
    // The draw needs the events of a day. Without those of 28 days, the abandoned entries would count as attesters.
    const relayWords = [relayProgram, chainAddress, `${relayPort}`, chainAddress, `${endpointsPort}`]
    const relay = await world.lab.namespace.start('relay', process.execPath, relayWords)
    const edge = await join(newcomer, suffix, [
      `chain.rpc=${endpointUrl('base-wide', 'newcomer', relayPort)}`,
    ])
    await until('the new edge has read the draw', 60_000, async () => (await edge.hasDraw()) || undefined)
    await until('the new edge has found the lapsed entries', 400_000, async () =>
      (await lapsedAddresses([edge])).length === abandoned.length ? true : undefined,
    )
    await stopProcess(relay)

    await world.newWallet('stranger')
    await world.type('stranger', `network add ${suffix} --name open`)
    const output = await publish('stranger', 'fresh', 'second')
    assert.match(output, /Live/)
    for (const number of abandoned) assert.ok(!output.includes(addressOf(number)), output)
    const host = `fresh.${suffix}`
    await visitorIsServed('second', [host])
    await until('the edge without an endpoint serves the name', 60_000, async () =>
      (await edge.request('/', host)) === 'second\n' ? true : undefined,
    )
    assert.equal((await edge.status()).chain.namesFrom, 'records')
    await visitorIsServed()
  })
})
