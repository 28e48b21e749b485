// Random sequences of calls to the edge registry, compared with a model in TypeScript: every INXT that was staked is
// still there, was returned once, was burned, or belongs to a reporter. Two people have entries for the same two keys.

import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { AbiCoder } from 'ethers/abi'
import { keccak256, SigningKey, sha256 } from 'ethers/crypto'
import * as fc from 'fast-check'
import { deploymentPresets } from '../deployment/parameters.ts'
import type { Devchain } from '../io/deployment/testing-chain.ts'
import type { Contract, ModelChain } from './model-chain.ts'
import { openEdgeContracts } from './testing-edge-contracts.ts'

const one = 10n ** 18n
const { stakeMin, unbondingS, rewardBips } = deploymentPresets.devnet.edges
const keys = ['e1', 'e2'].map(byte => `0x${byte.repeat(32)}`)
const operator = new SigningKey(`0x${'05'.repeat(32)}`)
const operatorAddress = `0x${keccak256(`0x${operator.publicKey.slice(4)}`).slice(26)}`
const endpoint = ['0x7f000101', `0x${'00'.repeat(16)}`, 53, 80, 0, 4001]
const served = '0x626164'
const requested = sha256('0x676f6f64')
const emptyWord = `0x${'00'.repeat(32)}`
/** The served bytes are one part (SlashPolicy.sol), so its leaf is the root. */
const part = [0, served, requested, [], emptyWord, emptyWord, []]
const leaf = keccak256(
  AbiCoder.defaultAbiCoder().encode(['uint64', 'bytes32', 'bytes32'], [0, requested, keccak256(served)]),
)

let chain: Devchain
let modelChain: ModelChain
let people: readonly string[]
let edges: Contract
let policy: Contract
let token: Contract

before(async () => {
  ;({ chain, model: modelChain, edges, policy, token, people } = await openEdgeContracts(3))
})
after(() => chain.stop())

const whats = ['enter', 'add', 'unbond', 'rebond', 'withdraw', 'lie', 'repeat', 'collect', 'wait'] as const

interface Step {
  readonly what: (typeof whats)[number]
  readonly which: number
  readonly who: number
  readonly amount: bigint
  readonly seconds: number
}

interface Edge {
  entry: number
  stake: bigint
  withdrawableAt: number
}

interface Model {
  /** By key, then by owner. */
  edges: Edge[][]
  entries: number
  rewards: bigint[]
  /** What each person has gained or lost outside the registry. */
  moved: bigint[]
  burned: bigint
}

interface Lie {
  readonly statement: readonly unknown[]
  readonly signature: string
}

async function lieOf({ which, who }: Step, servedAt: number): Promise<Lie> {
  const [edge] = await modelChain.read(edges, 'edge', keys[which]!, people[who]!)
  const statement = [keys[which]!, edge.entry, requested, 3, leaf, servedAt]
  const [evidence] = await modelChain.read(policy, 'evidenceOf', statement)
  return { statement, signature: operator.sign(String(evidence)).serialized }
}

/** Changes the model when the call must succeed at this second; false when it must be refused. */
function decide(model: Model, step: Step, at: number): boolean {
  const edge = model.edges[step.which]![step.who]!
  const mine = edge.entry !== 0
  switch (step.what) {
    case 'enter':
      if (mine || step.amount < stakeMin) return false
      model.edges[step.which]![step.who] = { entry: ++model.entries, stake: step.amount, withdrawableAt: 0 }
      model.moved[step.who]! -= step.amount
      return true
    case 'add':
      if (!mine || edge.withdrawableAt !== 0 || edge.stake + step.amount < stakeMin) return false
      edge.stake += step.amount
      model.moved[step.who]! -= step.amount
      return true
    case 'unbond':
      if (!mine || edge.withdrawableAt !== 0) return false
      edge.withdrawableAt = at + unbondingS
      return true
    case 'rebond':
      if (edge.withdrawableAt === 0) return false
      edge.withdrawableAt = 0
      return true
    case 'withdraw':
      if (!mine || edge.withdrawableAt === 0 || at < edge.withdrawableAt) return false
      model.moved[step.who]! += edge.stake
      model.edges[step.which]![step.who] = { entry: 0, stake: 0n, withdrawableAt: 0 }
      return true
    case 'lie': {
      if (edge.stake === 0n) return false
      const reward = (edge.stake * BigInt(rewardBips)) / 10_000n
      model.rewards[step.who]! += reward
      model.burned += edge.stake - reward
      edge.stake = 0n
      return true
    }
    case 'collect':
      model.moved[step.who]! += model.rewards[step.who]!
      model.rewards[step.who] = 0n
      return true
    default:
      return false
  }
}

async function act(step: Step, lies: Lie[]): Promise<boolean> {
  const who = people[step.who]!
  const key = keys[step.which]!
  switch (step.what) {
    case 'enter':
      return modelChain.send(who, edges, 'register', [
        key,
        operatorAddress,
        who,
        endpoint,
        step.amount,
        [0, '0x'],
      ])
    case 'add':
      return modelChain.send(who, edges, 'addStake', [key, step.amount])
    case 'unbond':
    case 'rebond':
      return modelChain.send(who, edges, step.what, [key])
    case 'withdraw':
      return modelChain.send(who, edges, 'withdraw', [key])
    case 'lie': {
      const lie = await lieOf(step, modelChain.now())
      const accepted = await modelChain.send(who, policy, 'report', [lie.statement, who, lie.signature, part])
      if (accepted) lies.push(lie)
      return accepted
    }
    case 'repeat': {
      const lie = lies.at(-1)
      return (
        lie !== undefined && modelChain.send(who, policy, 'report', [lie.statement, who, lie.signature, part])
      )
    }
    case 'collect':
      return modelChain.send(who, edges, 'collect', [])
    case 'wait':
      modelChain.wait(step.seconds)
      return false
  }
}

const balanceOf = async (who: string): Promise<bigint> => (await modelChain.read(token, 'balanceOf', who))[0]

async function check(model: Model, before: readonly bigint[]): Promise<void> {
  let held = 0n
  for (const [which, owned] of model.edges.entries()) {
    for (const [who, edge] of owned.entries()) {
      const [found] = await modelChain.read(edges, 'edge', keys[which]!, people[who]!)
      const { stake } = found
      const plain = { entry: Number(found.entry), stake, withdrawableAt: Number(found.withdrawableAt) }
      assert.deepEqual(plain, edge)
      held += edge.stake
    }
  }
  for (const [i, person] of people.entries()) {
    held += model.rewards[i]!
    assert.equal(await balanceOf(person), before[i]! + model.moved[i]!)
  }
  assert.equal(await balanceOf(edges.address), held)
  const [burned] = await modelChain.read(edges, 'BURNED')
  assert.equal(await balanceOf(burned), model.burned)
}

const anyStep: fc.Arbitrary<Step> = fc.record({
  what: fc.constantFrom(...whats, 'enter', 'unbond', 'withdraw', 'wait'),
  which: fc.nat(keys.length - 1),
  who: fc.nat(1),
  amount: fc.oneof(fc.bigInt(0n, 2n * stakeMin), fc.bigInt(stakeMin, stakeMin + one)),
  seconds: fc.integer({ min: 1, max: 2 * unbondingS }),
})

test('stakes are those of a model after any sequence of calls', async () => {
  const seen = new Set<string>()
  const rows = fc.array(anyStep, { minLength: 14, maxLength: 28 })
  const property = fc.property(rows, async steps => {
    await modelChain.restore()
    const before = await Promise.all(people.map(balanceOf))
    const none = (): Edge => ({ entry: 0, stake: 0n, withdrawableAt: 0 })
    const model: Model = {
      edges: keys.map(() => [none(), none()]),
      entries: 0,
      rewards: [0n, 0n, 0n],
      moved: [0n, 0n, 0n],
      burned: 0n,
    }
    const lies: Lie[] = []
    for (const step of steps) {
      const accepted = await act(step, lies)
      const shown = JSON.stringify({ ...step, amount: `${step.amount}` })
      assert.equal(accepted, decide(model, step, modelChain.now()), shown)
      seen.add(`${step.what} ${accepted}`)
    }
    await check(model, before)
  })
  await fc.assert(property, { numRuns: 20, seed: 7, endOnFailure: true })
  for (const what of ['enter', 'add', 'unbond', 'withdraw', 'lie']) {
    assert.ok(seen.has(`${what} true`) && seen.has(`${what} false`), `${what} was both accepted and refused`)
  }
})
