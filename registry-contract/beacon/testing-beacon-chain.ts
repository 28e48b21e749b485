// A beacon chain for tests, with complete states, bodies and signatures.
//
// States and bodies are Lodestar's types with only the relevant fields set, so roots and branches are computed over
// the real trees of the fork. The secret keys of a committee are 512 consecutive numbers. The sum of the signers'
// keys is the secret key of the aggregate, so one signature is enough.

import { SecretKey } from '@chainsafe/blst'
import { type BeaconConfig, createBeaconConfig } from '@lodestar/config'
import { networksChainConfig } from '@lodestar/config/networks'
import { DOMAIN_SYNC_COMMITTEE, isForkPostGloas } from '@lodestar/params'
import { ssz } from '@lodestar/types'
import { fromHex, toHex } from '../../base/bytes.ts'
import type { SyncCommittee } from './decode-messages.ts'
import { periodOf } from './light-client.ts'

const seats = 512

/** A fork schedule like mainnet's in which Gloas begins at an epoch, or never. */
export function testChainConfig(gloasEpoch = Number.POSITIVE_INFINITY): BeaconConfig {
  const chain = { ...networksChainConfig.mainnet, GLOAS_FORK_EPOCH: gloasEpoch, GAS_LIMIT_SCHEDULE: [] }
  return createBeaconConfig(chain, new Uint8Array(32).fill(0x4b))
}

function secret(value: number): SecretKey {
  return SecretKey.fromBytes(fromHex(value.toString(16).padStart(64, '0'))!)
}

/** The committee of a period, each with its own range of keys. */
const committees = new Map<number, SyncCommittee>()
function firstKey(period: number): number {
  return 1 + (period % 1000) * seats
}
function committeeOf(period: number): SyncCommittee {
  const known = committees.get(period)
  if (known) return known
  const pubkeys = Array.from({ length: seats }, (_, i) =>
    secret(firstKey(period) + i)
      .toPublicKey()
      .toBytes(),
  )
  const sum = seats * firstKey(period) + (seats * (seats - 1)) / 2
  const made = { pubkeys, aggregatePubkey: secret(sum).toPublicKey().toBytes() }
  committees.set(period, made)
  return made
}

/** The part of an SSZ tree node that a Merkle branch needs. */
interface Node {
  readonly root: Uint8Array
  readonly left: Node
  readonly right: Node
}

/** Siblings from the leaf up. */
function branchTo(node: Node, gindex: bigint): Uint8Array[] {
  const branch: Uint8Array[] = []
  for (const bit of gindex.toString(2).slice(1)) {
    branch.unshift(bit === '0' ? node.right.root : node.left.root)
    node = bit === '0' ? node.left : node.right
  }
  return branch
}

/** Hashed once, because a state has 100,000 leaves. Clones rehash only the paths of changed fields. */
const emptyStates = new Map<boolean, { clone(): unknown }>()
function emptyState(gloas: boolean) {
  const type = (gloas ? ssz.gloas.BeaconState : ssz.electra.BeaconState) as typeof ssz.electra.BeaconState
  let empty = emptyStates.get(gloas)
  if (!empty) {
    const made = type.toViewDU(type.defaultValue())
    made.hashTreeRoot()
    emptyStates.set(gloas, (empty = made))
  }
  return empty.clone() as ReturnType<typeof type.toViewDU>
}

type Path = Parameters<typeof ssz.electra.BeaconState.getPathInfo>[0]
const paths = {
  finalized: ['finalizedCheckpoint', 'root'],
  committee: ['currentSyncCommittee'],
  nextCommittee: ['nextSyncCommittee'],
} satisfies Record<string, Path>

export interface UpdateOptions {
  readonly finalizedSlot: number
  readonly attestedSlot: number
  readonly signatureSlot: number
  /** Hash that the finalised beacon block commits to, as 0x and 64 digits. */
  readonly executionHash: string
  /** Number of the 512 members that sign; all by default. */
  readonly signers?: number
  /** By default the committee of the signature's slot signs. */
  readonly signedBy?: number
  readonly kind?: 'update' | 'finality'
}

/** Messages as a beacon node sends them: JSON values, which tests can corrupt. */
export interface TestChain {
  /** `root` is the checkpoint. */
  bootstrap(slot: number, executionHash: string): { readonly root: string; readonly answer: unknown }
  update(options: UpdateOptions): { version: string; data: unknown }
}

function gloasAt(config: BeaconConfig, slot: number): boolean {
  return isForkPostGloas(config.getForkName(slot))
}

function stateAt(config: BeaconConfig, slot: number, finalizedRoot: Uint8Array): Node {
  const state = emptyState(gloasAt(config, slot))
  state.slot = slot
  state.finalizedCheckpoint = ssz.phase0.Checkpoint.toViewDU({ epoch: 0, root: finalizedRoot })
  state.currentSyncCommittee = ssz.altair.SyncCommittee.toViewDU(committeeOf(periodOf(slot)))
  state.nextSyncCommittee = ssz.altair.SyncCommittee.toViewDU(committeeOf(periodOf(slot) + 1))
  state.commit()
  return state.node as Node
}

/** Root of a body that commits to the execution block, and the matching fields of a light header. */
function bodyOf(config: BeaconConfig, slot: number, executionHash: Uint8Array, inGloas: boolean) {
  if (gloasAt(config, slot)) {
    const body = ssz.gloas.BeaconBlockBody.defaultValue()
    body.signedExecutionPayloadBid.message.parentBlockHash = executionHash
    const path = ['signedExecutionPayloadBid', 'message', 'parentBlockHash']
    const tree = ssz.gloas.BeaconBlockBody.toView(body).node as Node
    const gindex = ssz.gloas.BeaconBlockBody.getPathInfo(path).gindex
    const fields = { executionBlockHash: executionHash, executionBranch: branchTo(tree, gindex) }
    return { bodyRoot: tree.root, fields }
  }
  const body = ssz.electra.BeaconBlockBody.defaultValue()
  body.executionPayload.blockHash = executionHash
  const tree = ssz.electra.BeaconBlockBody.toView(body).node as Node
  const gindex = (path: string[]): bigint => ssz.electra.BeaconBlockBody.getPathInfo(path).gindex
  if (inGloas) {
    const branch = branchTo(tree, gindex(['executionPayload', 'blockHash']))
    const executionBranch = [new Uint8Array(32), new Uint8Array(32), ...branch]
    return { bodyRoot: tree.root, fields: { executionBlockHash: executionHash, executionBranch } }
  }
  const { transactions, withdrawals, ...payload } = body.executionPayload
  const execution = {
    ...payload,
    transactionsRoot: ssz.electra.ExecutionPayload.fields.transactions.hashTreeRoot(transactions),
    withdrawalsRoot: ssz.electra.ExecutionPayload.fields.withdrawals.hashTreeRoot(withdrawals),
  }
  const executionBranch = branchTo(tree, gindex(['executionPayload']))
  return { bodyRoot: tree.root, fields: { execution, executionBranch } }
}

/** A light header of the slot over the state, in the message format of `eraSlot`. */
function headerAt(config: BeaconConfig, slot: number, stateRoot: Uint8Array, hash: string, eraSlot: number) {
  const { bodyRoot, fields } = bodyOf(config, slot, fromHex(hash)!, gloasAt(config, eraSlot))
  const parentRoot = new Uint8Array(32).fill(slot % 256)
  const beacon = { slot, proposerIndex: 1, parentRoot, stateRoot, bodyRoot }
  return { header: { beacon, ...fields }, root: ssz.phase0.BeaconBlockHeader.hashTreeRoot(beacon) }
}

function sign(config: BeaconConfig, given: UpdateOptions, objectRoot: Uint8Array) {
  const count = given.signers ?? seats
  const domain = config.getDomain(given.signatureSlot - 1, DOMAIN_SYNC_COMMITTEE)
  const message = ssz.phase0.SigningData.hashTreeRoot({ objectRoot, domain })
  const first = firstKey(given.signedBy ?? periodOf(given.signatureSlot))
  const sum = count * first + (count * (count - 1)) / 2
  const aggregate = ssz.altair.SyncAggregate.defaultValue()
  for (let i = 0; i < count; i++) aggregate.syncCommitteeBits.set(i, true)
  aggregate.syncCommitteeSignature = secret(Math.max(1, sum)).sign(message).toBytes()
  return aggregate
}

function gindexIn(config: BeaconConfig, slot: number, what: keyof typeof paths): bigint {
  const types = gloasAt(config, slot) ? ssz.gloas : ssz.electra
  return types.BeaconState.getPathInfo(paths[what]).gindex
}

export function createTestChain(config: BeaconConfig): TestChain {
  return {
    bootstrap(slot, executionHash) {
      const state = stateAt(config, slot, new Uint8Array(32))
      const { header, root } = headerAt(config, slot, state.root, executionHash, slot)
      const message = {
        header,
        currentSyncCommittee: committeeOf(periodOf(slot)),
        currentSyncCommitteeBranch: branchTo(state, gindexIn(config, slot, 'committee')),
      }
      const type = (gloasAt(config, slot) ? ssz.gloas : ssz.electra).LightClientBootstrap
      const answer = { version: config.getForkName(slot), data: type.toJson(message as never) }
      return { root: `0x${toHex(root)}`, answer }
    },
    update(options) {
      const { finalizedSlot, attestedSlot, executionHash } = options
      const stateRoot = new Uint8Array(32).fill(7)
      const finalized = headerAt(config, finalizedSlot, stateRoot, executionHash, attestedSlot)
      const state = stateAt(config, attestedSlot, finalized.root)
      const attested = headerAt(config, attestedSlot, state.root, `0x${'a7'.repeat(32)}`, attestedSlot)
      const message = {
        attestedHeader: attested.header,
        finalizedHeader: finalized.header,
        finalityBranch: branchTo(state, gindexIn(config, attestedSlot, 'finalized')),
        nextSyncCommittee: committeeOf(periodOf(attestedSlot) + 1),
        nextSyncCommitteeBranch: branchTo(state, gindexIn(config, attestedSlot, 'nextCommittee')),
        syncAggregate: sign(config, options, attested.root),
        signatureSlot: options.signatureSlot,
      }
      const types = gloasAt(config, attestedSlot) ? ssz.gloas : ssz.electra
      const type = options.kind === 'finality' ? types.LightClientFinalityUpdate : types.LightClientUpdate
      return { version: config.getForkName(attestedSlot), data: type.toJson(message as never) }
    },
  }
}
