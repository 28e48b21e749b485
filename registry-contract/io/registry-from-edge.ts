// Takes the registry over from another edge, and checks it, so that a first start does not read the whole history.
//
// At endpoints that list the events of few blocks at a time, that would take days. Every name is compared with its
// storage proof at the newest block, many in a request; edges and claims with what most endpoints read from the
// contracts. So no other edge can invent or change an entry. It could leave names out: so there must be as many as most
// of the edges report that were queried. A registry that fails is dropped, then the next edge is queried, and in the
// end the history is read.

import * as v from 'valibot'
import { edgeApi } from '../../base/api/edge.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { createHttpClient } from '../../base/io/http-client.ts'
import { parseJson } from '../../base/schema.ts'
import type { Addresses } from '../deployment/contract-addresses.ts'
import { claimCalls, edgeCalls } from '../deployment/contract-functions.ts'
import { hashFlaw } from '../names/contenthash.ts'
import { ipv4Text, ipv6Text } from '../names/edge-address.ts'
import { childNode } from '../names/label.ts'
import type { NameEntry } from '../names/name-entry.ts'
import type { Draft, Registry } from '../names/registry.ts'
import type { EdgeEntry } from '../names/registry-state.ts'
import { readRecords } from '../proofs/name-proof.ts'
import { requestHeader, type TrustedHeader } from '../sync/header-sources.ts'
import type { Header } from '../sync/parse-answers.ts'
import type { Snapshots } from '../sync/sync-registry.ts'
import { quantity } from './chain-endpoint.ts'
import type { Rpc } from './json-rpc.ts'
import { nodesFrom } from './request-proof.ts'

export interface SnapshotOptions {
  readonly endpoints: readonly Rpc[]
  readonly addresses: Addresses
  /** Edges are given by their URLs. */
  readonly edges: readonly string[]
  readonly onWarning?: ((host: string, what: string) => void) | undefined
}

/** checkpoint-file.ts has the same limit. */
const bytesMax = 1024 * 1024 * 1024
const [connectMs, idleMs, statusMs] = [5_000, 30_000, 5_000]
/** Names in one proof: the answer has about 200 KB. */
const namesPerProof = 50
/** Names, edges or claims that are checked at the same time. */
const together = 4

export function createSnapshots(options: SnapshotOptions): Snapshots {
  const { edges, onWarning = () => {} } = options
  const client = createHttpClient({ connectionsMax: 1, idleConnectionMs: 1_000 })
  const waiting = [...edges]
  let namesMin: number | undefined
  let checkedNames = 0
  const nameCountAt = async (url: string): Promise<number> => {
    const { body } = await client.request(url + edgeApi.status.path, {
      bytesMax: 16 * 1024 * 1024,
      totalMs: statusMs,
    })
    return parseJson(v.pick(edgeApi.status.response, ['names']), `${body}`, 'edge/failed', 'the status').names
  }
  const take = async (url: string, draft: Draft): Promise<void> => {
    const { status, body } = await client.request(url + edgeApi.registry.path, {
      bytesMax,
      connectMs,
      idleMs,
    })
    if (status !== 200 || body === undefined)
      throw new Fault('state/broken', `It answered with status ${status}.`)
    draft.restore(new Uint8Array(body.buffer, body.byteOffset, body.length))
  }
  return {
    async next(draft) {
      namesMin ??= median(await Promise.all(edges.map(url => nameCountAt(url).catch(() => 0))))
      checkedNames = 0
      for (let url = waiting.shift(); url !== undefined; url = waiting.shift()) {
        try {
          await take(url, draft)
          return draft
        } catch (error) {
          onWarning(new URL(url).host, `Its registry cannot be used: ${(error as Error).message}`)
        }
      }
      return undefined
    },
    async isTrue(draft, latest) {
      try {
        const header = await requestHeader(options.endpoints[0]!, { hash: latest.hash })
        if (header === undefined) throw new Fault('chain/unreachable', `There is no block ${latest.hash}.`)
        const names = [...draft.names()]
        if (names.length !== draft.nameCount() || names.length < (namesMin ?? 0)) refuse('names are missing')
        for (; checkedNames < names.length; checkedNames += together * namesPerProof) {
          const parts = Array.from({ length: together }, (_, i) => checkedNames + i * namesPerProof)
          await Promise.all(
            parts.map(from => checkNames(options, header, names.slice(from, from + namesPerProof))),
          )
        }
        await checkEntries(options, draft, latest)
        return true
      } catch (error) {
        if (!isFault(error, 'proof/invalid')) throw error
        onWarning('an edge', `Its registry is false: ${error.message}`)
        return false
      }
    },
  }
}

function refuse(what: string): never {
  throw new Fault('proof/invalid', `Registry: ${what}.`)
}

/** Returns the count that at least half of the edges report or exceed. */
function median(counts: readonly number[]): number {
  return counts.toSorted((a, b) => b - a)[Math.floor(counts.length / 2)] ?? 0
}

async function checkNames(
  { endpoints, addresses }: SnapshotOptions,
  header: TrustedHeader,
  names: readonly NameEntry[],
): Promise<void> {
  if (names.length === 0) return
  const { address: registry, codeHash } = addresses.contracts.NameRegistry
  const nodes = names.map(({ label }) => childNode(addresses.suffixNode, label))
  const nodesOf = nodesFrom(endpoints[0]!, registry, header.number)
  const proven = await readRecords(header.bytes, { registry, codeHash }, nodes, nodesOf)
  for (const [i, record] of proven.entries()) {
    const { label, ...entry } = names[i]!.plain()
    const [contenthash, zonehash] = [record.contenthash, record.zonehash].map(hash =>
      hashFlaw(hash) ? '0x' : hash,
    )
    const expected = JSON.stringify(Object.entries({ ...record, contenthash, zonehash }).sort())
    if (JSON.stringify(Object.entries(entry).sort()) !== expected) refuse(`${label} has another record`)
  }
}

async function checkEntries(options: SnapshotOptions, draft: Registry, latest: Header): Promise<void> {
  // An edge needs it at its first start only.
  const { Interface } = await import('ethers/abi')
  const [edgeViews, claimViews] = [new Interface(edgeCalls), new Interface(claimCalls)]
  const { EdgeRegistry, DomainClaims } = options.addresses.contracts
  const read = (to: string, data: string): Promise<string> => readAgreed(options.endpoints, to, data, latest)
  const checkEdge = async (edge: EdgeEntry): Promise<void> => {
    const words = edgeViews.encodeFunctionData('edge', [edge.peerKey, edge.owner])
    const [found] = edgeViews.decodeFunctionResult('edge', await read(EdgeRegistry.address, words))
    const { endpoint } = found
    const isSame =
      found.operatorKey.toLowerCase() === edge.operatorKey &&
      found.stake === edge.stakeWei &&
      ipv4Text(endpoint.ipv4) === edge.address &&
      ipv6Text(endpoint.ipv6) === edge.ipv6 &&
      (['dnsPort', 'httpPort', 'httpsPort', 'overlayPort'] as const).every(
        port => Number(endpoint[port]) === edge[port],
      )
    if (!isSame) refuse(`the edge ${edge.peerKey} has another entry`)
  }
  const checks = [
    ...draft.edges().map(edge => () => checkEdge(edge)),
    ...draft.claims().map(({ domain, name, owner, site }) => async () => {
      const words = claimViews.encodeFunctionData('siteOf', [domain, owner])
      if ((await read(DomainClaims.address, words)) !== site) refuse(`${name} is not claimed by ${owner}`)
    }),
  ]
  for (let at = 0; at < checks.length; at += together)
    await Promise.all(checks.slice(at, at + together).map(check => check()))
}

/** The answer of a contract that most endpoints return. */
async function readAgreed(endpoints: readonly Rpc[], to: string, data: string, at: Header): Promise<string> {
  const ask = (rpc: Rpc): Promise<unknown> =>
    rpc.call('eth_call', [{ to, data }, quantity(at.number)]).catch(() => undefined)
  const answers = await Promise.all(endpoints.map(ask))
  const groups = [...Map.groupBy(answers, answer => answer)]
  const [agreed] = groups.find(([, group]) => group.length > endpoints.length / 2) ?? []
  if (typeof agreed === 'string') return agreed
  throw new Fault('chain/unreachable', `The endpoints do not agree on an answer of ${to}.`)
}
