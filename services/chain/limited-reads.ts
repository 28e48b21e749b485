// Answers a caller with a limited view (privacy/caller-view.ts) from the built-in chain.
//
// Knowing a name's node or a transaction's hash gives access to its data, so no answer has those of other sites. The
// present record of a name that the caller knows is public, and commands need it to tell whether the name is free.

import * as v from 'valibot'
import { parse } from '../../base/schema.ts'
import {
  newestFilterSchema,
  newestMethod,
  newestTransactions,
  type PastTransaction,
} from '../../registry-contract/built-in/newest-transactions.ts'
import type { RpcRequest } from '../../registry-contract/built-in/signatures.ts'
import type { Addresses } from '../../registry-contract/deployment/contract-addresses.ts'
import { latestLogsMethod } from '../../registry-contract/io/read-names.ts'
import { teamEventsIn, teamMethod } from '../../registry-contract/io/read-team.ts'
import type { Rpc, RpcAnswer } from '../../registry-contract/io/rpc-endpoint.ts'
import { decodeEvent, type Log } from '../../registry-contract/names/decode-events.ts'
import { domainHash } from '../../registry-contract/names/domain-claims.ts'
import { notForLimited, notForPreviewKeys, outsideView, type View } from '../access/caller-view.ts'
import { eventsInView, namedNodes, ownNodes, type SignersOf, withoutMembers } from './visible-events.ts'

interface Parts {
  readonly request: Rpc['request']
  readonly addresses: Addresses
  readonly noteSignersOf: SignersOf
}

const lowerCase = v.pipe(v.string(), v.toLowerCase())
const callSchema = v.object({ to: lowerCase, data: v.optional(lowerCase), input: v.optional(lowerCase) })
const subjectSchema = v.object({ topics: v.looseTuple([v.unknown(), lowerCase]) })

export class LimitedReads {
  readonly #parts: Parts
  readonly #view: View

  constructor(parts: Parts, view: View) {
    this.#parts = parts
    this.#view = view
  }

  /** Faults: access/denied, input/invalid, net/*. */
  async answer({ method, params }: RpcRequest): Promise<RpcAnswer> {
    const { request, addresses } = this.#parts
    switch (method) {
      case 'eth_gasPrice':
      case 'eth_maxPriorityFeePerGas':
      case 'eth_getBalance':
      case 'eth_getTransactionCount':
      case 'eth_getTransactionByHash':
        return request(method, params)
      case 'eth_call':
      case 'eth_estimateGas':
        this.#requireCall(method, params)
        return request(method, params)
      case 'eth_getBlockByNumber':
      case 'eth_getBlockByHash':
        return this.#withOwnTransactions(await request(method, params))
      case 'eth_getLogs':
        return this.#logs(params)
      case teamMethod:
        return this.#team(params[2])
      case newestMethod:
        return this.#newest(params[0])
      case latestLogsMethod:
        if (`${params[0]}`.toLowerCase() !== addresses.contracts.NameRegistry.address)
          throw notForLimited(this.#view, 'the events of this contract')
        return request(method, params)
      case 'eth_getProof':
        throw outsideView(this.#view, 'storage proofs, which show parts of other sites')
      default:
        return { refusal: { code: -32601, message: 'the built-in chain has no such method', data: '0x' } }
    }
  }

  #requireCall(method: string, [call, block = 'latest']: readonly unknown[]): void {
    const { builtIn, contracts } = this.#parts.addresses
    const { to, input = '0x', data = input } = parse(callSchema, call, 'input/invalid', 'the call')
    if (to === builtIn!.members.toLowerCase()) {
      if (this.#view.isForPreviews) throw notForPreviewKeys()
      return
    }
    if (method !== 'eth_call' || to === contracts.EdgeRegistry.address) return
    if (to === contracts.DomainClaims.address) throw outsideView(this.#view, 'the claims of all domains')
    const isPresent = block === 'latest' || block === 'pending'
    if (!isPresent && !ownNodes(this.#view).has(`0x${data.slice(10, 74)}`))
      throw outsideView(this.#view, 'the history of other sites')
  }

  /** A wallet looks in a whole block for the transaction that has replaced its own. */
  #withOwnTransactions(answer: RpcAnswer): RpcAnswer {
    if (!('result' in answer) || !answer.result) return answer
    const block = answer.result as { transactions: { from?: string }[] }
    const transactions = block.transactions.filter(({ from = '' }) => this.#view.accounts.has(from))
    return { result: { ...block, transactions } }
  }

  async #logs(params: readonly unknown[]): Promise<RpcAnswer> {
    const view = this.#view
    // An empty list would say that the site has never been published.
    const { success, output } = v.safeParse(subjectSchema, params[0])
    const label = success ? view.team.labelOf(output.topics[1]) : undefined
    if (label !== undefined && !namedNodes(view).has(view.team.nodeOf(label)!)) throw outsideView(view, label)
    const answer = await this.#parts.request('eth_getLogs', params)
    if (!('result' in answer)) return answer
    const logs = answer.result as (Log & { blockNumber: string })[]
    const isVisible = this.#logFilter()
    // Block 0 only creates the contracts. Without its events, a follower takes the chain for pruned.
    return { result: logs.filter(log => log.blockNumber === '0x0' || isVisible(log)) }
  }

  #logFilter(): (log: Log) => boolean {
    const { EdgeRegistry, DomainClaims } = this.#parts.addresses.contracts
    const own = ownNodes(this.#view)
    const named = namedNodes(this.#view)
    const domains = new Set(this.#domainHashes())
    return log => {
      const [, subject = '', , site] = log.topics
      if (log.address === EdgeRegistry.address) return true
      if (log.address === DomainClaims.address)
        return domains.has(subject) && (site === undefined || named.has(site))
      if (own.has(subject)) return true
      const event = named.has(subject) ? decodeEvent('NameRegistry', log)?.event : undefined
      return event === 'NameRegistered' || event === 'ZonehashChanged'
    }
  }

  #domainHashes(): string[] {
    return [...this.#view.domains].map(domain => domainHash(domain)!)
  }

  async #team(domain: unknown): Promise<RpcAnswer> {
    const view = this.#view
    const { request, noteSignersOf } = this.#parts
    const claim = view.team.claims().find(({ name }) => name === domain)
    if (claim !== undefined && !view.domains.has(claim.name)) throw outsideView(view, claim.name)
    const team = teamEventsIn(await request(teamMethod, ['latest', null, domain ?? null]))
    const events = eventsInView(team.events, view)
    return {
      result: {
        ...team,
        events: view.isForPreviews ? withoutMembers(events, view, noteSignersOf) : events,
        ownDomains: [...view.domains],
      },
    }
  }

  /** The caller takes a short page for the last one, so this reads on until the page is full. */
  async #newest(given: unknown): Promise<RpcAnswer> {
    if (this.#view.isForPreviews) throw notForPreviewKeys()
    const { count, ...filter } = parse(newestFilterSchema, given, 'input/invalid', 'the filter')
    const own = new Set([...ownNodes(this.#view), ...this.#domainHashes()])
    const wantsAll = filter.senders.length + filter.subjects.length === 0
    const subjects = wantsAll ? [...own] : filter.subjects.filter(subject => own.has(subject))
    const result: PastTransaction[] = []
    if (filter.senders.length + subjects.length === 0) return { result }
    const isVisible = this.#logFilter()
    const blocks = new Set<number>()
    for await (const transaction of newestTransactions(this.#parts, { ...filter, subjects })) {
      const logs = transaction.logs.filter(isVisible)
      if (logs.length === 0) continue
      if (blocks.add(transaction.block).size > count) break
      result.push({ ...transaction, logs })
    }
    return { result }
  }
}
