// The built-in chain in an edge of a private network: its copy, the exchange with other edges, and its routes.

import { join } from 'node:path'
import * as v from 'valibot'
import { chainApi, type Envelope, failoverRequest, repairRequest } from '../../../base/api/chain.ts'
import type { EdgeStatus } from '../../../base/api/edge.ts'
import { toHex } from '../../../base/bytes.ts'
import { createKeyedMutex } from '../../../base/concurrency/keyed-mutex.ts'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { startInterval } from '../../../base/io/interval.ts'
import { poll } from '../../../base/io/poll.ts'
import { networkOf } from '../../../base/ip-address.ts'
import { FairShare } from '../../../base/limits/fair-share.ts'
import { RateLimiter } from '../../../base/limits/rate-limiter.ts'
import type { Infer } from '../../../base/schema.ts'
import { isJustSigned } from '../../../base/signed-texts.ts'
import { edgeDefaultsOf } from '../../../config/certificate-settings.ts'
import { ownEndpoint } from '../../../config/listen-addresses.ts'
import { publicEdgeAddress } from '../../../config/public-ports.ts'
import type { Routes } from '../../../edge/dependencies.ts'
import { serve } from '../../../edge/serve-route.ts'
import { clockToleranceMs } from '../../../overlay/health/clock-vote.ts'
import { openIdentity } from '../../../overlay/io/identity.ts'
import { publicKeyOf } from '../../../overlay/peer-id.ts'
import { selector } from '../../../registry-contract/built-in/call-data.ts'
import { distinctPeers, edgeUrls, parseEdgeUrls } from '../../../registry-contract/built-in/edge-urls.ts'
import { listedEdgesMax } from '../../../registry-contract/built-in/edge-views.ts'
import { ChainCopy } from '../../../registry-contract/built-in/io/chain-copy.ts'
import type { Comparison } from '../../../registry-contract/built-in/io/compare-copies.ts'
import { resultOf } from '../../../registry-contract/built-in/io/edge-rpc.ts'
import { httpTransport } from '../../../registry-contract/built-in/io/http-transport.ts'
import type { LedgerCalls, NewContent } from '../../../registry-contract/built-in/io/ledger.ts'
import { offerWalletFile } from '../../../registry-contract/built-in/io/offer-keys.ts'
import { openLedger } from '../../../registry-contract/built-in/io/open-ledger.ts'
import { Replica, usualTimes } from '../../../registry-contract/built-in/io/replica.ts'
import { needsClock } from '../../../registry-contract/built-in/needs-clock.ts'
import {
  askerOfEdgeDefaults,
  edgeDefaultsMethod,
} from '../../../registry-contract/built-in/new-edge-defaults.ts'
import {
  openEnvelope,
  peerKeyOf,
  type RpcRequest,
  rpcText,
  signText,
} from '../../../registry-contract/built-in/signatures.ts'
import { expiryOfInvitation, staleKeyMark } from '../../../registry-contract/built-in/team-calls.ts'
import type { Addresses, BuiltInChain } from '../../../registry-contract/deployment/contract-addresses.ts'
import type { Rpc, RpcAnswer } from '../../../registry-contract/io/json-rpc.ts'
import { withReceipt } from '../../../registry-contract/io/rpc-endpoint.ts'
import type { Call } from '../../../registry-contract/io/wallet/contract-reader.ts'
import type { Caller } from '../../access/key-check.ts'
import type { StorageContext } from '../../edge-context.ts'
import type { Problems } from '../../health/problems.ts'
import type { LiveEdge } from '../../live-edges.ts'
import { answerRead, type ReadParts } from '../client-reads.ts'
import { keepHeadAnswers } from '../head-answers.ts'
import { operatorKey } from '../operator-key.ts'
import { PossibleEdges } from '../possible-edges.ts'
import { chainFile, checkChainFiles, refuseOlderChain, watchChainFiles } from './damaged-chain.ts'

const sendParams = v.tuple([
  v.pipe(
    v.string(),
    v.regex(/^0x[0-9a-f]+$/i),
    v.check(text => text.length % 2 === 0),
    v.toLowerCase(),
  ),
  v.optional(v.picklist(['forwarded', withReceipt])),
])
/** Limit on client requests queued for the ledger. */
const waitingMax = 512
/** Rate limit on the ledger time that one client network may use. */
const workMs = { perS: 250, burst: 20_000, clientsMax: 8192 }

/** The part of the edge that reads blocks into its table of names. */
interface Follower {
  readonly wake: () => void
  readonly height: () => number
}

interface Parts {
  readonly follower: Follower
  readonly context: StorageContext
  readonly addresses: Addresses
  readonly key: Parameters<typeof peerKeyOf>[0]
  readonly ledger: LedgerCalls
  readonly copy: ChainCopy
  readonly replica: Replica
  readonly possibleEdges: PossibleEdges
}

/** The edge reads its own copy through this endpoint. */
export class BuiltIn implements Rpc {
  readonly host = 'the built-in chain'
  readonly #parts: Parts
  readonly #self: string
  readonly #waiting = new FairShare(waitingMax)
  readonly #workMs = new RateLimiter(workMs)
  readonly #turns = createKeyedMutex()
  readonly #query: Rpc['request']
  #problems: Problems | undefined
  #checkDomain: ((domain: string) => void) | undefined
  #checkContent: ((content: NewContent) => Promise<void>) | undefined

  private constructor(parts: Parts) {
    this.#parts = parts
    this.#self = peerKeyOf(parts.key)
    const { ledger, copy } = parts
    this.#query = keepHeadAnswers(
      (method, params) => ledger.query(method, params, copy.confirmed.number),
      () => `${copy.tip.hash} ${copy.confirmed.number}`,
    )
  }

  /** A first start downloads the chain. Faults: chain/unreachable, state/*, config/unreadable, input/invalid. */
  static async open(
    context: StorageContext,
    addresses: Addresses,
    { genesis, members }: BuiltInChain,
    follower: Follower,
  ): Promise<BuiltIn> {
    const { settings, log, stack } = context
    const folder = join(context.folder, 'chain')
    const bootstrap = parseEdgeUrls(settings['chain.rpc'])
    const { key } = await openIdentity(join(context.folder, 'identity.pem'))
    const edgeRegistry = addresses.contracts.EdgeRegistry.address
    // A new edge is a member before it is registered.
    await offerWalletFile(addresses, settings['chain.wallet'] || join(context.folder, 'operator.json'))
    const { guards, intactBlocks } = await checkChainFiles(context, peerKeyOf(key))
    const ledger = openLedger({
      folder,
      chainId: addresses.chainId,
      members,
      edgeRegistry,
      genesis,
      key,
      ...guards,
    })
    stack.defer(() => ledger.close())
    if (guards.guardsOnlyCopy) await ledger.tip().catch(error => refuseOlderChain(context, error))
    const self = peerKeyOf(key)
    const copy = await ChainCopy.open({
      ledger,
      roleFile: join(folder, 'role.json'),
      self,
      bootstrap,
      log,
      onBlocks: follower.wake,
    })
    const possibleEdges = new PossibleEdges(context)
    const replica = new Replica({
      copy,
      ledger,
      key,
      place: publicEdgeAddress(settings),
      transport: {
        ...httpTransport,
        sync: (to, ...rest) => httpTransport.sync({ ...to, ownKey: key }, ...rest),
      },
      log,
      possibleEdges: (known, stopped) => possibleEdges.list(known, stopped),
    })
    stack.defer(() => replica.stop())
    if (!copy.isEdge(self)) {
      log.info({ block: copy.tip.number }, 'fetching the chain from another edge')
      await replica.download()
    }
    await replica.start()
    await watchChainFiles(context, copy, intactBlocks)
    return new BuiltIn({ context, addresses, key, ledger, copy, replica, possibleEdges, follower })
  }

  get possibleEdges(): PossibleEdges {
    return this.#parts.possibleEdges
  }

  /** URLs of the chain for other processes on this machine. */
  get url(): string {
    const { settings } = this.#parts.context
    const own = { ...ownEndpoint(settings), peerKey: this.#self }
    return edgeUrls(distinctPeers([own, ...this.#parts.copy.confirmed.edges]))
  }

  /** URLs of the chain for clients. */
  get publicUrls(): string {
    const { edges } = this.#parts.copy.confirmed
    const own = edges.filter(({ peerKey }) => peerKey === this.#self)
    return edgeUrls(distinctPeers([...own, ...edges]).slice(0, listedEdgesMax))
  }

  request(method: string, params: readonly unknown[]): Promise<RpcAnswer> {
    return this.#query(method, params)
  }

  async call(method: string, params: readonly unknown[]): Promise<unknown> {
    return resultOf(await this.request(method, params), method)
  }

  /** Number of the newest confirmed block. */
  get height(): number {
    return this.#parts.copy.confirmed.number
  }

  async isOpenInvitation(key: string): Promise<boolean> {
    return (await this.openInvitationsAmong([key])).length > 0
  }

  async openInvitationsAmong(keys: readonly string[]): Promise<string[]> {
    if (keys.length === 0) return []
    const call = { to: this.#parts.addresses.builtIn!.members, data: selector('invitations()') }
    const invitations = `${await this.call('eth_call', [call])}`
    return keys.filter(key => Date.now() < expiryOfInvitation(invitations, key))
  }

  get isSequencer(): boolean {
    return this.#parts.copy.isSequencer
  }

  /** Faults: wallet/refused, access/denied, and those of the chain. */
  async revokeInvitation(key: string): Promise<void> {
    const { Members } = await import('../../../registry-contract/built-in/io/members.ts')
    const wallet = await this.#openWallet()
    await new Members(wallet, this.#parts.addresses).revoke(wallet, key)
  }

  /** Sends a transaction of this edge's account. Faults as `revokeInvitation`. */
  async send(call: Call): Promise<void> {
    await (await this.#openWallet()).send(call)
  }

  /** Does nothing: the edge's disposable stack closes the copy. */
  async close(): Promise<void> {}

  /** Sets the check for each domain that a transaction adds or claims. A Fault refuses the transaction. */
  checkDomains(check: (domain: string) => void): void {
    this.#checkDomain = check
  }

  /** Sets the check for transactions that point a name to content. A Fault refuses the transaction. */
  checkContent(check: (content: NewContent) => Promise<void>): void {
    this.#checkContent = check
  }

  routes({ keys, noteSignersOf }: Pick<ReadParts, 'keys' | 'noteSignersOf'>): Routes {
    const { addresses, key, copy, replica } = this.#parts
    // The registry follows only confirmed blocks, so it may lack the edge that has to confirm them.
    const isEdge = ({ peer }: Caller): boolean =>
      peer !== undefined && copy.isEdge(`0x${toHex(publicKeyOf(peer))}`)
    const readParts = {
      chain: this,
      addresses,
      keys,
      noteSignersOf,
      untilFollowed: () => this.untilFollowed(),
    }
    return {
      ...serve(chainApi.rpc, async ({ body, ...caller }) => {
        const { client } = caller
        const answer = await this.#answer(body, client, () =>
          answerRead({ ...readParts, inTurn: work => this.#inTurn(client, work) }, body, caller),
        )
        const edges = this.publicUrls
        const signature = signText(key, 'rpc', rpcText(body, answer, edges))
        const outcome = 'result' in answer ? answer : { error: answer.refusal }
        return { jsonrpc: '2.0', id: body.id, ...outcome, edges, signature }
      }),
      ...serve(chainApi.sync, ({ body, signal, ...caller }) =>
        replica.answerSync(
          body,
          signal,
          work => this.#inTurn(caller.client, work),
          async () => (isEdge(caller) ? undefined : keys.refusalOfChain(caller)),
        ),
      ),
      ...serve(chainApi.takeOver, ({ body }) =>
        replica.takeOver(this.#openOwn(body, 'take-over', failoverRequest).without),
      ),
      ...serve(chainApi.repair, ({ body }) => this.#repair(this.#openOwn(body, 'repair', repairRequest))),
    }
  }

  /** Returns whether another edge has blocks that this one cannot take, because of a split or of its disk. */
  hasOldChain(): boolean {
    return this.#parts.replica.outdated() !== undefined
  }

  /** As `Replica.handOver`. */
  handOver(signal: AbortSignal): Promise<void> {
    return this.#parts.replica.handOver(signal)
  }

  /** As `Replica.isOutrun`. */
  isOutrun(): boolean {
    return this.#parts.replica.isOutrun()
  }

  /** Returns the address of the sequencer, and why no change could be made through this edge now. */
  changes(): Pick<EdgeStatus['chain'], 'sequencer' | 'obstacle'> {
    const { context, copy, replica } = this.#parts
    const obstacle = copy.isEdge(this.#self) ? replica.obstacle() : notRegistered
    const isDamaged = copy.tip.edges.length === 1 && context.damage.has(chainFile)
    return { sequencer: copy.addressOf(copy.term.sequencer), obstacle: isDamaged ? damaged : obstacle }
  }

  /** Returns whether neither the chain nor the parent zone knows of another edge. */
  async isOnlyEdge(): Promise<boolean> {
    const { copy, possibleEdges } = this.#parts
    return copy.peers().length === 0 && possibleEdges.isOnlyNameServer(new AbortController().signal)
  }

  /** Returns the height of the chain if another edge answers, and none that answers has more. */
  async heightOfNetwork(): Promise<number | undefined> {
    const { isBehind, height } = await this.compare(usualTimes.retryMs)
    return !isBehind && this.#parts.replica.hasCompany() ? height : undefined
  }

  /** As `Replica.compare`. Clients see the chain up to `height` afterwards. */
  async compare(patienceMs: number): Promise<Comparison & { readonly height: number }> {
    const { replica, copy } = this.#parts
    return { ...(await replica.compare(patienceMs)), height: copy.confirmed.number }
  }

  /** Reports a split at once, and an obstacle to changes after some seconds, because each start has a short one. */
  watch(problems: Problems, members: () => readonly LiveEdge[]): void {
    const { context, copy, replica } = this.#parts
    this.#problems = problems
    const runs = (key: string): boolean => members().some(edge => edge.peerKey === key && !edge.isSilent)
    let clearAt = realClock.now()
    let rightAt = realClock.now()
    const check = async (): Promise<void> => {
      await replica.checkDisk(problems.diskFault)
      const split = replica.split()
      problems.set('split', split?.what, split?.hint)
      const obstacle = copy.isEdge(this.#self) ? replica.obstacle(runs) : notRegistered
      if (obstacle === undefined) clearAt = realClock.now()
      const hasLasted = realClock.now() - clearAt > usualTimes.answerMs
      const isNews = hasLasted && obstacle?.what !== split?.what
      problems.set('changes', isNews ? obstacle?.what : undefined, obstacle?.hint)
      // Commands and resolvers take the time of the newest block for the present. The delay leaves the other edges time
      // to say that this clock is the wrong one.
      if (!copy.isSequencer || problems.has('clock') || !(await this.#isTipInFuture()))
        rightAt = realClock.now()
      if (realClock.now() - rightAt > usualTimes.answerMs) await replica.renewTime().catch(withoutFault)
    }
    const onError = (err: unknown): void =>
      context.log.error({ err }, 'checking the chain failed because of a bug')
    context.stack.defer(startInterval(usualTimes.retryMs, check, onError))
  }

  async #isTipInFuture(): Promise<boolean> {
    const block = await this.call('eth_getBlockByNumber', ['latest', false]).catch(withoutFault)
    return (
      1000 * Number((block as { timestamp: string } | undefined)?.timestamp) > Date.now() + clockToleranceMs
    )
  }

  async #answer(
    { method, params }: RpcRequest,
    client: string,
    read: () => Promise<RpcAnswer>,
  ): Promise<RpcAnswer> {
    const { addresses, ledger, copy, replica } = this.#parts
    if (method === 'inxt_addresses') return { result: addresses }
    const outdated = replica.outdated()
    // Commands try the next edge after this Fault.
    if (outdated !== undefined)
      throw new Fault('net/unreachable', `${copy.addressOf(this.#self)} lacks the last changes: ${outdated}`)
    if (this.#problems?.has('clock') && needsClock({ method, params })) {
      const what = `Nothing was changed: the clock of ${copy.addressOf(this.#self)} is wrong, and invitations need it.`
      const hint = 'Start a time service there, and run the command again.'
      const meaning = 'An invitation expires by the clock of the sequencer.'
      throw new Fault(copy.isSequencer ? 'chain/unreachable' : 'net/unreachable', what, { meaning, hint })
    }
    if (method === edgeDefaultsMethod) return this.#inTurn(client, () => this.#edgeDefaults(params))
    if (method !== 'eth_sendRawTransaction') return read()
    const { success, output } = v.safeParse(sendParams, params)
    if (!success)
      return { refusal: { code: -32602, message: 'the transaction is not hexadecimal', data: '0x' } }
    // A block appended after the damage could not be read back.
    if (copy.tip.edges.length === 1) this.#parts.context.damage.requireIntact(chainFile, 'the chain')
    const [transaction, mode] = output
    const dryRun = await this.#inTurn(client, () => ledger.attempt(transaction))
    if ('edges' in dryRun) for (const domain of dryRun.domains ?? []) this.#checkDomain?.(domain)
    if ('edges' in dryRun && dryRun.content !== undefined) await this.#checkContent?.(dryRun.content)
    if (transaction.includes(staleKeyMark) && 'hash' in dryRun) {
      const { replaceStaleRegistration } = await import(
        '../../../registry-contract/built-in/io/replace-stale-registration.ts'
      )
      const openWallet = () => this.#openWallet()
      const answer = await replaceStaleRegistration(
        { copy, replica, addresses, openWallet },
        transaction,
        dryRun,
      )
      if (answer !== undefined) return answer
    }
    const sent = await replica.send(transaction, dryRun, mode !== 'forwarded')
    return mode === withReceipt && 'result' in sent ? this.#receiptOf(sent.result) : sent
  }

  /** Answers when this edge acts on the block. If its copy lacks the block, the client gets the hash, and polls. */
  async #receiptOf(hash: unknown): Promise<RpcAnswer> {
    const receipt = await this.call('eth_getTransactionReceipt', [hash]).catch(withoutFault)
    await this.untilFollowed()
    return { result: receipt ?? hash }
  }

  /** Waits a short while for the edge's table of names to reach the newest confirmed block. */
  async untilFollowed(): Promise<void> {
    const { height } = this
    await poll({ withinMs: 3000, pauseMs: 2, pauseMsMax: 10 }, () => this.#parts.follower.height() >= height)
  }

  async #openWallet() {
    const { context, addresses } = this.#parts
    const { createWallet } = await import('../../../registry-contract/io/wallet/wallet.ts')
    const key = await operatorKey(context, addresses)
    if (key === undefined) throw new Fault('wallet/refused', 'this edge has no key to sign a change')
    const request: Rpc['request'] = (method, params) =>
      this.#answer({ id: 0, method, params }, context.settings['edge.address'], () =>
        this.request(method, params),
      )
    const call: Rpc['call'] = async (method, params) => resultOf(await request(method, params), method)
    const rpc = { url: this.url, host: this.host, request, call, close: this.close }
    return createWallet({ rpc, chainId: addresses.chainId, key })
  }

  async #edgeDefaults(params: unknown): Promise<RpcAnswer> {
    const { addresses, context } = this.#parts
    const from = askerOfEdgeDefaults(addresses.chainId, params, Date.now())
    // Creating an invitation needs the same right as revoking one. The ledger decides that on its own thread.
    const data = selector('revoke(address)') + '0'.repeat(64)
    const dryRun = await this.request('eth_estimateGas', [{ from, to: addresses.builtIn!.members, data }])
    return 'refusal' in dryRun ? dryRun : { result: edgeDefaultsOf(context.settings) }
  }

  /** Serves client networks round-robin, one request at a time, so that a flood barely delays others. */
  async #inTurn<T>(client: string, work: () => Promise<T>): Promise<T> {
    const network = networkOf(client, 32)
    if (!this.#workMs.take(network, realClock.now()) || !this.#waiting.acquire(network))
      throw new Fault('net/limited', 'this client sent too many requests for the chain')
    const timed = (): Promise<T> => {
      const startedAt = realClock.now()
      return work().finally(() => this.#workMs.charge(network, realClock.now() - startedAt))
    }
    try {
      return await this.#turns(network, () => this.#turns('', timed))
    } finally {
      this.#waiting.release(network)
    }
  }

  #openOwn<S extends typeof failoverRequest | typeof repairRequest>(
    envelope: Envelope,
    purpose: 'take-over' | 'repair',
    schema: S,
  ): Infer<S> {
    if (envelope.key !== this.#self)
      throw new Fault('access/denied', 'the request lacks the key of this edge')
    const request = openEnvelope(envelope, purpose, schema)
    if (!isJustSigned('request to the own edge', request.at, Date.now()))
      throw new Fault('access/denied', 'the request is too old')
    return request
  }

  async #repair({ discard }: Infer<typeof repairRequest>) {
    const { addresses, ledger, replica } = this.#parts
    const plan = await replica.planRepair()
    if (plan === undefined) return {}
    if (discard !== undefined) return { file: await replica.repair({ ...plan, hash: discard }) }
    // It loads the interfaces of the contracts, which an edge does not need otherwise.
    const { describeChanges } = await import('../../../registry-contract/built-in/io/describe-changes.ts')
    const { peer, from, to, hash } = plan
    return {
      split: { edge: peer.address, from, to, hash, changes: await describeChanges(ledger, addresses, plan) },
    }
  }
}

const damaged = { what: `${chainFile} is damaged`, hint: 'Run `sudo inxt edge repair` on the server.' }

const notRegistered = {
  what: 'this edge was removed from the network, or is not registered yet',
  hint: 'A removed edge returns with `inxt edge join` and a new invitation.',
}
