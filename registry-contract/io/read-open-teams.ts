// Reads the changes of teams from TeamRegistry.sol. Edges never load ethers, so the call is encoded here.

import { hash } from 'node:crypto'
import { keccak_256 } from '@noble/hashes/sha3.js'
import { toHex, utf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { decodeWord, encodeTuple, formOf } from '../names/abi.ts'
import { decodeChange, OpenTeams, type StoredChange } from '../names/open-teams.ts'
import { parseData } from '../sync/parse-answers.ts'
import type { Rpc } from './rpc-endpoint.ts'

export interface TeamSource {
  readonly rpc: Pick<Rpc, 'call'>
  /** Address of the TeamRegistry. */
  readonly contract: string
}

/** Number of changes read across all teams, and the digest after them. */
export interface Position {
  readonly count: number
  readonly digest: string
}

export const startPosition: Position = { count: 0, digest: `0x${'00'.repeat(32)}` }

const allTeams = `0x${'00'.repeat(20)}`
const selector = toHex(keccak_256(utf8('changes(address,uint256)')).subarray(0, 4))
const addressForm = formOf('address')
const numberForm = formOf('uint64')
const pageBytesMax = 65_536
const pageLengthMax = 25

async function readPage({ rpc, contract }: TeamSource, team: string, skipped: number, block: unknown) {
  const data = `0x${selector}${toHex(encodeTuple([addressForm, numberForm], [team, skipped]))}`
  const answer = await rpc.call('eth_call', [{ to: contract, data }, block])
  const digits = parseData(answer, 'list of changes', { bytesMax: pageBytesMax }).slice(2)
  const bytesAt = (at: number, length: number): string => `0x${digits.slice(2 * at, 2 * (at + length))}`
  const numberAt = (at: number): number => decodeWord(numberForm, bytesAt(at, 32)) as number
  const count = numberAt(0)
  const length = numberAt(96)
  const heads = 128
  if (length !== Math.min(Math.max(count - skipped, 0), pageLengthMax))
    throw new Fault('bytes/malformed', 'The endpoint has left out changes of teams.')
  const page = Array.from({ length }, (_, i) => {
    const at = heads + numberAt(heads + 32 * i)
    return bytesAt(at + 32, numberAt(at))
  })
  return { count, digest: bytesAt(32, 32), page }
}

/** A command should not take more than about a minute. */
const changesOfTeamMax = 25_000

/** Returns the teams among these accounts. Faults: chain/unreachable, bytes/malformed, bytes/too-large. */
export async function readOpenTeams(source: TeamSource, accounts: readonly string[]): Promise<OpenTeams> {
  const teams = new OpenTeams()
  for (const account of new Set(accounts).difference(new Set([allTeams])))
    for (let read = 0, count = 1; read < count;) {
      const next = await readPage(source, account, read, 'latest')
      if (next.count > changesOfTeamMax)
        throw new Fault('bytes/too-large', `The team ${account} has more than ${changesOfTeamMax} changes.`)
      for (const encoded of next.page) teams.add(decodeChange(encoded))
      read += next.page.length
      count = next.count
    }
  return teams
}

/** Returns the teams whose changes after the first `skipped` of all teams name an account. Faults as above. */
export async function teamsNaming(source: TeamSource, account: string, skipped: number): Promise<string[]> {
  const teams: string[] = []
  for (let read = skipped, count = skipped + 1; read < count; read += pageLengthMax) {
    const next = await readPage(source, allTeams, read, 'latest')
    teams.push(
      ...next.page.map(decodeChange).flatMap(change => (change.account === account ? change.team : [])),
    )
    count = next.count
  }
  return teams
}

/**
 * Passes the changes of all teams after `from` to `take`, as they are at a block. Returns undefined if they do not
 * continue `from`, which a reorganisation causes. Faults: chain/unreachable, bytes/malformed.
 */
export async function readAllChanges(
  source: TeamSource,
  from: Position,
  blockHash: string,
  take: (change: StoredChange) => void,
): Promise<Position | undefined> {
  let { count, digest } = from
  for (;;) {
    // By its hash (EIP-1898), so that a node that lags or is on another fork refuses.
    const next = await readPage(source, allTeams, count, { blockHash })
    for (const encoded of next.page) {
      take(decodeChange(encoded))
      digest = `0x${hash('sha256', Buffer.from(digest.slice(2) + encoded.slice(2), 'hex'))}`
    }
    count += next.page.length
    if (count >= next.count) return digest === next.digest ? { count, digest } : undefined
  }
}
