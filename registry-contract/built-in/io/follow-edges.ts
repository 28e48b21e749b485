// Finds the present edges of a private network: asks the known ones, those that they list, and those that DNS names.

import { withoutFault } from '../../../base/fault.ts'
import { delay, realClock } from '../../../base/io/clock.ts'
import { shareConnection } from '../../../base/io/edge-client.ts'
import { noteSuffix } from '../../../base/io/pinned/edge-hosts.ts'
import type { ChainPeer } from '../blocks.ts'
import { distinctPeers, edgeUrls, parseEdgeUrls } from '../edge-urls.ts'
import {
  accepts,
  agree,
  areRivals,
  chooseView,
  disagreement,
  type EdgeView,
  isRegistered,
  listedEdgesMax,
} from '../edge-views.ts'
import { isSameAddress, type ServerAddress } from '../whereabouts.ts'
import { askPatiently } from './edge-rpc.ts'
import { addressesInDns, greet, type Search } from './find-edges.ts'

/**
 * Waits for further answers: before the first one, after two known edges agree, after a single one, and after a single
 * one that calls a silent edge removed.
 */
const usualPatience = { firstMs: 8000, agreedMs: 250, aloneMs: 1000, removedMs: 3000 }
/** Time for a block to reach all edges, which disagree meanwhile if it adds one. */
const blockMs = 300
/** A command opens its network several times, and should wait for a dead edge only once. */
const reuseMs = 10_000
const askedMax = 3 * listedEdgesMax

export interface Following extends Pick<Search, 'suffix' | 'known' | 'lookUp'> {
  /** Excludes the servers of an earlier network with the same suffix, to which DNS may still lead. */
  readonly chainId?: number | undefined
  readonly patience?: typeof usualPatience
  /** Returns a number that rises with each restore of the edge. */
  readonly askEpoch: (edge: ChainPeer) => Promise<number>
}

interface Result {
  readonly following: Following
  readonly at: number
  readonly urls: string
  readonly hasWaited: boolean
}

/** Last result, by the URLs that it began or ended with. */
const results = new Map<string, Result>()

/** Returns the URLs of the edges, the best first, or undefined if none answers. Faults: chain/disputed, net/*. */
export async function followEdges(following: Following): Promise<string | undefined> {
  noteSuffix(following.suffix)
  const known = edgeUrls(following.known)
  const last = results.get(known)
  if (last?.hasWaited && isFresh(last)) return last.urls
  let survey = await new Survey(following).run()
  if (survey.views.length === 0) return undefined
  let chosen = chooseView(survey.views, survey.untrusted)
  if (chosen === undefined) {
    await delay(blockMs)
    survey = await new Survey(following, survey).run()
    chosen = chooseView(survey.views, survey.untrusted)
    if (chosen === undefined) throw disagreement(following.suffix, survey.views, survey.untrusted)
  }
  const urls = edgeUrls(distinctPeers([chosen.edge, ...chosen.edges]))
  const result = { following, at: Date.now(), urls, hasWaited: survey.hasWaited }
  results.set(known, result).set(urls, result)
  return urls
}

/** Renews an earlier result, for a program that keeps its network open. Other URLs are returned as they are. */
export async function followAgain({ chainId }: Pick<Following, 'chainId'>, urls: string): Promise<string> {
  const last = results.get(urls)
  if (last === undefined || isFresh(last)) return last?.urls ?? urls
  const known = parseEdgeUrls(last.urls)
  const present = (await followEdges({ ...last.following, chainId, known })) ?? last.urls
  results.set(urls, results.get(present)!)
  return present
}

/** Uses the system clock, because the monotonic one stops while a laptop sleeps. */
const isFresh = ({ at }: Result): boolean => Math.abs(Date.now() - at) < reuseMs

interface Answers {
  readonly views: readonly EdgeView[]
  readonly untrusted: readonly EdgeView[]
  /** Whether an edge or DNS was still silent at the end. */
  readonly hasWaited: boolean
}

class Survey {
  readonly #following: Following
  readonly #earlier: Answers | undefined
  readonly #patience: typeof usualPatience
  readonly #over = new AbortController()
  readonly #end = Promise.withResolvers<void>()
  readonly #asked = new Set<string>()
  /** Keys of the known edges and of those that they list, in order of preference. */
  readonly #trusted: Set<string>
  readonly #views: EdgeView[] = []
  #running = 0
  #cancelWait = (): void => {}

  /** An objection in `earlier` stands unless its edge withdraws it. */
  constructor(following: Following, earlier?: Answers) {
    this.#following = following
    this.#earlier = earlier
    this.#patience = following.patience ?? usualPatience
    this.#trusted = new Set(following.known.map(({ peerKey }) => peerKey))
  }

  async run(): Promise<Answers> {
    const cancel = realClock.after(this.#patience.firstMs, this.#end.resolve)
    for (const edge of this.#following.known) this.#ask(edge)
    this.#start(() => this.#askDns())
    await this.#end.promise.finally(() => {
      cancel()
      this.#cancelWait()
    })
    const hasWaited = this.#running > 0
    this.#over.abort()
    const isSilent = ({ edge }: EdgeView): boolean => !this.#hasAnswered(edge)
    const views = [...this.#trustedViews(), ...(this.#earlier?.views.filter(isSilent) ?? [])]
    const justFound = this.#views.filter(view => !this.#trusted.has(view.edge.peerKey) && isRegistered(view))
    const untrusted = [...justFound, ...(this.#earlier?.untrusted.filter(isSilent) ?? [])]
    return { views: await this.#withoutReplaced(views), untrusted, hasWaited }
  }

  /** A server that a restore has replaced has the key of its successor, and often the longer chain. */
  async #withoutReplaced(views: readonly EdgeView[]): Promise<EdgeView[]> {
    const epochs = await Promise.all(
      views.map(view =>
        views.some(other => areRivals(view, other)) ? this.#following.askEpoch(view.edge) : 0,
      ),
    )
    return views.filter(
      (view, i) => !views.some((other, j) => areRivals(view, other) && epochs[j]! > epochs[i]!),
    )
  }

  #start(work: () => Promise<void>): void {
    this.#running++
    work()
      .catch(withoutFault)
      .then(() => --this.#running === 0 && this.#end.resolve(), this.#end.reject)
  }

  async #askDns(): Promise<void> {
    const { signal } = this.#over
    const isKnown = (server: ServerAddress): boolean =>
      this.#following.known.some(edge => isSameAddress(edge, server))
    for (const server of await addressesInDns(this.#following, signal)) {
      if (isKnown(server) || signal.aborted) continue
      this.#start(async () => {
        const { peer, addresses } = await greet(server, signal)
        const { chainId = addresses.chainId } = this.#following
        if (addresses.chainId === chainId) this.#ask(peer)
      })
    }
  }

  #ask(edge: ChainPeer): void {
    const url = edgeUrls([edge])
    const { signal } = this.#over
    if (this.#asked.has(url) || signal.aborted) return
    this.#asked.add(url)
    shareConnection(edge)
    this.#start(async () => {
      const limits = { timeoutMs: this.#patience.firstMs, signal }
      const { answer, edges } = await askPatiently(edge, 'eth_blockNumber', [], limits)
      if (signal.aborted) return
      const height = ('result' in answer && typeof answer.result === 'string' && Number(answer.result)) || 0
      this.#views.push({ edge, height, edges: edges.slice(0, listedEdgesMax) })
      if (!this.#trusted.has(edge.peerKey)) return
      for (const other of edges.slice(0, listedEdgesMax)) {
        if (this.#asked.size >= askedMax) break
        this.#trusted.add(other.peerKey)
        if (!this.#hasAnswered(other)) this.#ask(other)
      }
      this.#limitWait()
    })
  }

  #limitWait(): void {
    const views = this.#trustedViews()
    if (views.length === 0) return
    const { known } = this.#following
    const { agreedMs, aloneMs, removedMs } = this.#patience
    const isAgreed =
      known.filter(edge => this.#hasAnswered(edge)).length > 1 && views.every(view => agree(view, views[0]!))
    const dropsSilent = known.some(edge => !this.#hasAnswered(edge) && !accepts(views[0]!, edge))
    const waitMs = views.length > 1 && isAgreed ? agreedMs : dropsSilent ? removedMs : aloneMs
    this.#cancelWait()
    this.#cancelWait = realClock.after(waitMs, this.#end.resolve)
  }

  #hasAnswered({ peerKey }: ChainPeer): boolean {
    return this.#views.some(({ edge }) => edge.peerKey === peerKey)
  }

  #trustedViews(): EdgeView[] {
    return [...this.#trusted].flatMap(key =>
      this.#views.filter(view => view.edge.peerKey === key && isRegistered(view)),
    )
  }
}
