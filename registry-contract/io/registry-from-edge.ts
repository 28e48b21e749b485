// Takes the registry over from another edge, and checks it, so that a first start does not read the whole history.
//
// At endpoints that list the events of few blocks at a time, that would take days. Every name is compared with its
// storage proof at the newest block, many in a request; edges and claims with what most endpoints read from the
// contracts. So no other edge can invent or change an entry. It could leave entries out: so it must have all that this
// edge knows, and as many names as most of the queried edges report. A registry that fails is dropped, then the next
// edge is queried, and in the end the history is read. That also happens if no endpoint offers proofs.

import { Interface } from 'ethers/abi'
import * as v from 'valibot'
import { edgeApi } from '../../base/api/edge.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { createHttpClient } from '../../base/io/http-client.ts'
import { parseJson } from '../../base/schema.ts'
import type { Addresses } from '../deployment/contract-addresses.ts'
import { claimCalls, edgeCalls } from '../deployment/contract-functions.ts'
import { hashFlaw } from '../names/contenthash.ts'
import type { ClaimEntry } from '../names/domain-claims.ts'
import { ipText } from '../names/edge-address.ts'
import { childNode } from '../names/label.ts'
import type { NameEntry } from '../names/name-entry.ts'
import type { Draft, Registry } from '../names/registry.ts'
import type { EdgeEntry } from '../names/registry-state.ts'
import { readRecords } from '../proofs/name-proof.ts'
import { firstAnswer } from '../sync/first-answer.ts'
import { requestHeader, type TrustedHeader } from '../sync/header-sources.ts'
import type { Header } from '../sync/parse-answers.ts'
import type { Snapshots } from '../sync/sync-registry.ts'
import { Voting } from '../sync/vote-on-answer.ts'
import { quantity } from './chain-endpoint.ts'
import { createViewCaller } from './contract-call.ts'
import type { Rpc } from './json-rpc.ts'
import { nodesFrom } from './request-proof.ts'

export interface SnapshotOptions {
  readonly endpoints: readonly Rpc[]
  readonly addresses: Addresses
  /** URLs. */
  readonly edges: readonly string[]
  readonly onWarning?: ((host: string, what: string) => void) | undefined
}

/** checkpoint-file.ts has the same limit. */
const bytesMax = 1024 * 1024 * 1024
const connectMs = 5_000
const idleMs = 30_000
const statusMs = 5_000
/** Names in one proof: the answer has about 200 KB. */
const namesPerProof = 50
/** Names, edges or claims that are checked at the same time. */
const together = 4

/** Consecutive failed attempts to check a registry before it is dropped. */
const failuresMax = 3
/** Delay before the next pass over all edges. */
const passPauseMs = 60_000
/** Registered edges that are asked after the configured ones. */
const furtherMax = 16

export class EdgeSnapshots implements Snapshots {
  readonly #options: SnapshotOptions
  readonly #client = createHttpClient({ connectionsMax: 1, idleConnectionMs: 1_000 })
  #waiting: string[] = []
  #nextPassAt = Number.NEGATIVE_INFINITY
  #namesMin = 0
  #checkedNames = 0
  #failures = 0

  constructor(options: SnapshotOptions) {
    this.#options = options
  }

  async next(draft: Draft, further: readonly EdgeEntry[]): Promise<Draft | undefined> {
    const { onWarning } = this.#options
    if (realClock.now() >= this.#nextPassAt) {
      const edges = [...new Set([...this.#options.edges, ...urlsOf(further)])]
      this.#nextPassAt = Number.POSITIVE_INFINITY
      this.#waiting = [...edges]
      this.#namesMin = median(await Promise.all(edges.map(url => this.#nameCountAt(url).catch(() => 0))))
    }
    this.#checkedNames = 0
    this.#failures = 0
    for (let url = this.#waiting.shift(); url !== undefined; url = this.#waiting.shift()) {
      try {
        await this.#download(url, draft)
        return draft
      } catch (error) {
        onWarning?.(new URL(url).host, `Its registry cannot be used: ${(error as Error).message}`)
      }
    }
    this.#endPass()
    return undefined
  }

  async isTrue(draft: Draft, latest: Header, known: Registry): Promise<boolean> {
    const { onWarning } = this.#options
    try {
      await this.#check(draft, latest, known)
      this.#endPass()
      return true
    } catch (error) {
      if (!isFault(error)) throw error
      if (error.code === 'proof/invalid') {
        onWarning?.('an edge', `Its registry is false: ${error.message}`)
        return false
      }
      if (++this.#failures < failuresMax) throw error
      onWarning?.('an edge', `Its registry cannot be checked, so the history is read: ${error.message}`)
      this.#endPass()
      return false
    }
  }

  #endPass(): void {
    this.#waiting = []
    this.#nextPassAt = Math.min(this.#nextPassAt, realClock.now() + passPauseMs)
  }

  async #check(draft: Draft, latest: Header, known: Registry): Promise<void> {
    const options = this.#options
    const header = await firstAnswer(options.endpoints, async endpoint => {
      const found = await requestHeader(endpoint, { hash: latest.hash })
      if (found === undefined) throw new Fault('chain/unreachable', `There is no block ${latest.hash}.`)
      return found
    })
    const names = [...draft.names()]
    if (names.length !== draft.nameCount() || names.length < this.#namesMin) refuse('names are missing')
    const labels = new Set(names.map(({ label }) => label))
    for (const { label } of known.names()) if (!labels.has(label)) refuse(`${label} is missing`)
    while (this.#checkedNames < names.length) {
      const parts = Array.from({ length: together }, (_, i) => this.#checkedNames + i * namesPerProof)
      await Promise.all(
        parts.map(from => checkNames(options, header, names.slice(from, from + namesPerProof))),
      )
      this.#checkedNames += together * namesPerProof
      this.#failures = 0
    }
    await checkEntries(options, draft, latest, known)
  }

  async #nameCountAt(url: string): Promise<number> {
    const limits = { bytesMax: 16 * 1024 * 1024, totalMs: statusMs }
    const { body } = await this.#client.request(url + edgeApi.status.path, limits)
    return parseJson(v.pick(edgeApi.status.response, ['names']), `${body}`, 'edge/failed', 'the status').names
  }

  async #download(url: string, draft: Draft): Promise<void> {
    const { status, body } = await this.#client.request(url + edgeApi.registry.path, {
      bytesMax,
      connectMs,
      idleMs,
    })
    if (status !== 200 || body === undefined)
      throw new Fault('state/broken', `It answered with status ${status}.`)
    draft.restore(new Uint8Array(body.buffer, body.byteOffset, body.length), { isForeign: true })
  }
}

/** Prefers the edges that have renewed their entries last, because these are probably alive. */
function urlsOf(edges: readonly EdgeEntry[]): string[] {
  return edges
    .filter(({ address }) => address !== '')
    .sort((a, b) => (b.renewedBlock ?? 0) - (a.renewedBlock ?? 0))
    .slice(0, furtherMax)
    .map(({ address, httpPort }) => `http://${address}:${httpPort}`)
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
  const proven = await firstAnswer(endpoints, endpoint =>
    readRecords(header.bytes, { registry, codeHash }, nodes, nodesFrom(endpoint, registry, header.number)),
  )
  for (const [i, record] of proven.entries()) {
    const { label, ...entry } = names[i]!.plain()
    const [contenthash, zonehash] = [record.contenthash, record.zonehash].map(hash =>
      hashFlaw(hash) ? '0x' : hash,
    )
    const expected = JSON.stringify(Object.entries({ ...record, contenthash, zonehash }).sort())
    if (JSON.stringify(Object.entries(entry).sort()) !== expected) refuse(`${label} has another record`)
  }
}

async function checkEntries(
  options: SnapshotOptions,
  draft: Registry,
  latest: Header,
  known: Registry,
): Promise<void> {
  const edgeViews = new Interface(edgeCalls)
  const claimViews = new Interface(claimCalls)
  const { EdgeRegistry, DomainClaims } = options.addresses.contracts
  const voting = new Voting({ endpoints: options.endpoints, now: realClock.now })
  const callView = createViewCaller({
    read: call =>
      voting.vote(
        `an answer of ${call.to}`,
        async rpc => `${await rpc.call('eth_call', [call, quantity(latest.number)])}`,
      ),
  })
  const isRegistered = async (edge: EdgeEntry): Promise<boolean> => {
    const [found] = await callView(EdgeRegistry.address, edgeViews, 'edge', edge.peerKey, edge.owner)
    const { endpoint } = found
    return (
      found.operatorKey.toLowerCase() === edge.operatorKey &&
      found.stake === edge.stakeWei &&
      found.withdrawableAt === 0n &&
      ipText(endpoint.ipv4) === edge.address &&
      ipText(endpoint.ipv6) === edge.ipv6 &&
      (['dnsPort', 'httpPort', 'httpsPort', 'overlayPort'] as const).every(
        port => Number(endpoint[port]) === edge[port],
      )
    )
  }
  const isClaimed = async ({ domain, owner, site }: ClaimEntry): Promise<boolean> =>
    (await callView(DomainClaims.address, claimViews, 'siteOf', domain, owner))[0] === site
  const keys = new Set(draft.edges().map(({ peerKey }) => peerKey))
  const claims = new Set(draft.claims().map(({ domain, owner }) => domain + owner))
  const checks = [
    ...draft.edges().map(edge => async () => {
      if (!(await isRegistered(edge))) refuse(`the edge ${edge.peerKey} has another entry`)
    }),
    ...known.edges().map(edge => async () => {
      if (!keys.has(edge.peerKey) && (await isRegistered(edge))) refuse(`the edge ${edge.peerKey} is missing`)
    }),
    ...draft.claims().map(claim => async () => {
      if (!(await isClaimed(claim))) refuse(`${claim.name} is not claimed by ${claim.owner}`)
    }),
    ...known.claims().map(claim => async () => {
      if (!claims.has(claim.domain + claim.owner) && (await isClaimed(claim)))
        refuse(`${claim.name} is missing`)
    }),
  ]
  for (let at = 0; at < checks.length; at += together)
    await Promise.all(checks.slice(at, at + together).map(check => check()))
}
