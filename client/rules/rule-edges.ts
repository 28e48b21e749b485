// Reads the rules and bans of a site from all edges, and sends a change to all of them, over the encrypted channel.

import { asFault, Fault, isFault, withoutFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import type { Infer } from '../../base/schema.ts'
import { listed } from '../../base/text/counted.ts'
import { decodeRule } from '../../edge/rules/encoded-rule.ts'
import { ruleLimits } from '../../edge/rules/site-rule.ts'
import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { ruleChangeText } from '../../registry-contract/signed/rule-change.ts'
import { signerOfText } from '../../registry-contract/signed/signed-text.ts'
import {
  liftBansRoot,
  logsRoot,
  signInTestRoot,
  statisticsRoot,
} from '../../registry-contract/signed/upload-grant.ts'
import { isPass, type RuleChange, ruleApi } from '../../services/rules/api.ts'
import { readRights, requireRight, type SiteRights } from '../access/rights.ts'
import { signedGrant } from '../access/signed-grant.ts'
import { isLeftOut } from '../checks/named-edges.ts'
import { reportIncomplete } from '../edges/incomplete-list.ts'
import { listEdges } from '../edges/registry-from-edges.ts'
import { deadFault, type EdgeReport, edgeReports, isDead, requireLive } from '../edges/status.ts'
import { PrivateEdges } from '../io/private-edges.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import { withWallet } from '../operations/signed-request.ts'
import { type SiteRequest, siteOf } from '../operations/site-request.ts'
import { whenRegistered } from '../publish/await-registration.ts'
import { withdrawalWarnings } from '../publish/leave-partners.ts'
import { pagesOfSite } from '../smoke-test/choose-pages.ts'
import type { SmokeTarget } from '../smoke-test/smoke-test.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { mergeChanges } from './rule-changes.ts'
import type { SignInAnswer } from './sign-in-test.ts'

interface RuleSite {
  readonly chain: OpenChain
  readonly wallet: Wallet
  readonly edges: readonly NetworkEdge[]
  readonly name: string
}

type Bans = Infer<typeof ruleApi.listBans.response>
export type EdgeBans = Bans & { readonly edge: string }

const grantMs = 60_000
const timeoutMs = 15_000
const signInTestersMax = 5

const faultLines = (faults: ReadonlyMap<string, Fault>): string =>
  [...faults].map(([address, { message }]) => `\n${address}: ${message}`).join('')
const addressesOf = (reports: readonly EdgeReport[]): string[] => reports.map(({ edge }) => edge.address)

/** Faults: access/denied, net/unreachable, chain/*. */
export async function withRuleEdges<T>(
  request: SiteRequest,
  right: 'logs' | 'manage',
  use: (edges: RuleEdges, name: string, chain: OpenChain) => Promise<T>,
): Promise<T> {
  const name = await siteOf(request)
  return withWallet(request, async (chain, wallet) => {
    await requireRight(chain, wallet.address, right, name)
    const edges = await RuleEdges.open({ chain, wallet, name, edges: request.network.edges })
    return await use(edges, name, chain)
  })
}

export class RuleEdges {
  readonly rights: SiteRights
  readonly isPrivate: boolean
  readonly #site: RuleSite
  readonly #reports: readonly EdgeReport[]
  readonly #channel: PrivateEdges
  readonly #stored = new Map<NetworkEdge, readonly RuleChange[]>()
  /** The changes as they were signed, by signature. Callers get them decoded. */
  readonly #signed = new Map<string, RuleChange>()

  private constructor(site: RuleSite, rights: SiteRights, reports: EdgeReport[], channel: PrivateEdges) {
    this.rights = rights
    this.#site = site
    this.#reports = reports
    this.#channel = channel
    this.isPrivate = isPrivateNetwork(site.chain.addresses)
  }

  /** Faults: net/unreachable, chain/*. */
  static async open(site: RuleSite): Promise<RuleEdges> {
    const [rights, reports] = await Promise.all([readRights(site.chain, site.name), edgeReports(site)])
    requireLive(reports)
    return new RuleEdges(site, rights, reports, await PrivateEdges.open(site.chain))
  }

  /** Returns the last change of each rule, the oldest first. Faults: access/denied, net/unreachable. */
  async read(): Promise<{ changes: RuleChange[]; unanswered: string[] }> {
    const { name } = this.#site
    const { holder } = this.#channel
    const call = { params: { name }, authorization: await this.#grant(logsRoot), timeoutMs }
    const ask = async ({ edge }: EdgeReport): Promise<void> => {
      const answer = await whenRegistered(() => callEdge(this.#channel.encrypted(edge), ruleApi.list, call))
      this.#stored.set(edge, answer.changes)
    }
    const [fault] = await Promise.all(
      this.#reports.flatMap(one => (one.status ? ask(one).catch(asFault) : [])),
    )
    if (this.#stored.size === 0 && fault) throw fault
    // The pass of a former member is in force, although most edges cannot report it.
    const hasPass = !this.isPrivate && [...this.#stored.values()].flat().some(isPass)
    const trusted = hasPass ? await this.#trusted().catch(withoutFault) : undefined
    const atTrusted = trusted?.reports.flatMap(({ edge }) => this.#stored.get(edge) ?? []) ?? []
    const passes = new Set(atTrusted.filter(isPass).map(one => JSON.stringify(one)))
    const isAuthentic = (change: RuleChange): boolean =>
      this.isPrivate ||
      (isPass(change) && passes.has(JSON.stringify(change))) ||
      (this.rights.refusal(change.by, 'manage') === undefined &&
        signerOfText(ruleChangeText(holder.network, name, change), change.signature) === change.by)
    return {
      changes: mergeChanges([...this.#stored.values()], isAuthentic).map(one => this.#decoded(one)),
      unanswered: addressesOf(this.#reports.filter(({ edge }) => !this.#stored.has(edge))),
    }
  }

  /** `faults` are by the address of the edge. Faults: access/denied, net/unreachable. */
  async readBans(): Promise<{ answers: EdgeBans[]; faults: ReadonlyMap<string, Fault> }> {
    const call = { params: { name: this.#site.name }, authorization: await this.#grant(logsRoot), timeoutMs }
    return this.#askForBans(edge => callEdge(this.#channel.encrypted(edge), ruleApi.listBans, call))
  }

  /** Returns the lifted bans. Faults: rule/unconfirmed, or the refusal of all edges. */
  async liftBans(address: string | undefined, warn: (text: string) => void = () => {}): Promise<EdgeBans[]> {
    const authorization = await this.#grant(liftBansRoot)
    const call = { params: { name: this.#site.name }, body: { address }, authorization, timeoutMs }
    const { answers, faults } = await this.#askForBans(edge =>
      callEdge(this.#channel.encrypted(edge), ruleApi.liftBans, call),
    )
    if (faults.size === 0) return answers
    if (!this.#areLeftOut(faults.keys()))
      throw new Fault('rule/unconfirmed', `these edges may still ban the client:${faultLines(faults)}`, {
        meaning: 'The other edges have lifted their bans.',
        hint: 'Try again when these edges answer. An edge that restarts forgets its bans.',
      })
    warn(`These edges are not in DNS, and did not answer: ${listed([...faults.keys()])}`)
    return answers
  }

  async #askForBans(call: (edge: NetworkEdge) => Promise<Bans>) {
    const outcomes = await Promise.all(
      this.#reports.map(one => this.#unlessDead(one, () => whenRegistered(() => call(one.edge)))),
    )
    const answers = [] as EdgeBans[]
    const faults = new Map<string, Fault>()
    for (const [i, outcome] of outcomes.entries())
      if (isFault(outcome)) faults.set(this.#reports[i]!.edge.address, outcome)
      else answers.push({ ...outcome, edge: this.#reports[i]!.edge.address })
    const [first] = faults.values()
    if (answers.length === 0 && first !== undefined) throw first
    return { answers, faults }
  }

  /** Returns the edges that enforce rules, and the pages that visitors request. Faults: wallet/*. */
  async smokeTarget(): Promise<SmokeTarget> {
    const { chain, name: label } = this.#site
    const edges = this.#serving().map(({ edge }) => edge)
    const pages = await pagesOfSite({
      edges: this.#channel.wayTo(edges).edges,
      label,
      suffix: chain.addresses.suffix,
      authorization: await this.#grant(statisticsRoot),
    })
    return { edges, pages }
  }

  /** Asks a few edges, because their settings may differ. Faults: wallet/*. */
  async testSignIn(body: Record<'url' | 'host' | 'path', string>): Promise<SignInAnswer[]> {
    const testers = this.#serving().slice(0, signInTestersMax)
    const authorization = await this.#grant(signInTestRoot)
    const params = { name: this.#site.name }
    const call = { params, body, authorization, timeoutMs: ruleLimits.signInTestMs + timeoutMs }
    const ask = async ({ edge }: EdgeReport): Promise<SignInAnswer | never[]> => {
      const answer = await callEdge(this.#channel.encrypted(edge), ruleApi.testSignIn, call).catch(
        withoutFault,
      )
      return answer === undefined ? [] : { edge: edge.address, ...answer }
    }
    return (await Promise.all(testers.map(ask))).flat()
  }

  /** Faults: input/invalid, wallet/*. */
  async sign(terms: Omit<RuleChange, 'by' | 'signature'>): Promise<RuleChange> {
    const { wallet, name } = this.#site
    const signature = await wallet.sign(ruleChangeText(this.#channel.holder.network, name, terms))
    const change = { ...terms, by: wallet.address.toLowerCase(), signature: signature.toLowerCase() }
    if (Buffer.byteLength(JSON.stringify(change)) <= ruleLimits.ruleBytesMax) return this.#decoded(change)
    throw new Fault('input/invalid', `the rule has more than ${ruleLimits.ruleBytesMax} bytes`, {
      hint: 'Split its addresses into several rules.',
    })
  }

  /** Returns the addresses of the edges that confirmed. Faults: rule/unconfirmed, or the refusal of all edges. */
  async send(change: RuleChange, warn?: (text: string) => void): Promise<string[]> {
    const call = {
      params: { name: this.#site.name },
      body: this.#signed.get(change.signature) ?? change,
      timeoutMs,
    }
    const query = { share: warn && ('partners' as const) }
    const { keys, reports = this.#reports } = isPass(change) && !this.isPrivate ? await this.#trusted() : {}
    const warnings = new Set<string>()
    const faults = new Map<string, Fault>()
    const sendTo = async (report: EdgeReport): Promise<void> => {
      const { edge } = report
      const answer = await this.#unlessDead(report, () =>
        callEdge(this.#channel.encrypted({ ...edge, ...(keys && { keys }) }), ruleApi.change, {
          ...call,
          query,
        }),
      )
      // An edge may refuse a repeated change whose signer has left since.
      const isStored = this.#stored.get(edge)?.some(({ signature }) => signature === change.signature)
      if (isFault(answer) && !isStored) faults.set(edge.address, answer)
      if (isFault(answer)) return
      const { leftPartners: left = [], unreachedPartners: unreached = [], readingPartners: readers } = answer
      for (const warning of withdrawalWarnings(this.#site.name, { left, unreached, readers }))
        warnings.add(warning)
    }
    await Promise.all(reports.map(sendTo))
    for (const warning of warnings) warn?.(warning)
    const confirmed = addressesOf(reports).filter(address => !faults.has(address))
    const [first] = faults.values()
    if (first === undefined) return confirmed
    if (confirmed.length === 0 && ![...faults.values()].some(({ code }) => code.startsWith('net/')))
      throw first
    if (confirmed.length > 0 && this.#areLeftOut(faults.keys())) {
      warn?.(`These edges are not in DNS, and get the change when they return: ${listed([...faults.keys()])}`)
      return confirmed
    }
    const what = `${change.rule ? 'rule' : 'the removal of rule'} ${change.id}`
    const count = `only ${confirmed.length} of ${reports.length} edges`
    // The action no longer finds a rule that some edges have removed.
    const hint = `Repair or remove these edges. Then run: inxt rule remove ${call.params.name} ${change.id}`
    throw new Fault(
      'rule/unconfirmed',
      `${count} confirmed ${what}. These did not:${faultLines(faults)}`,
      change.rule ? {} : { hint },
    )
  }

  /** Faults: net/unreachable, and those of `trustedKeys`. */
  async #trusted(): Promise<{ keys: readonly string[]; reports: readonly EdgeReport[] }> {
    const { chain, edges, name } = this.#site
    const keys = (await (await import('../trust/require-trust.ts')).trustedKeys(chain, edges, name))!
    const registered = (await listEdges(chain)).filter(({ peerKey }) => keys.includes(peerKey))
    const reports = this.#reports.filter(({ edge }) =>
      registered.some(one => one.addresses[0] === edge.address),
    )
    if (reports.length > 0) return { keys, reports }
    throw new Fault('net/unreachable', `no edge that ${name} trusts is available`)
  }

  async #unlessDead<T>({ edge, status }: EdgeReport, call: () => Promise<T>): Promise<T | Fault> {
    const statuses = this.#reports.map(one => one.status)
    return status === undefined && isDead(edge.address, statuses) ? deadFault() : await call().catch(asFault)
  }

  #decoded(change: RuleChange): RuleChange {
    this.#signed.set(change.signature, change)
    return change.rule ? { ...change, rule: decodeRule(change.rule) } : change
  }

  /** An edge that is left out enforces nothing, and the others have every confirmed change. Fault net/unreachable. */
  reportUnanswered(request: SiteRequest, addresses: readonly string[]): void {
    if (addresses.length > 0 && !this.#areLeftOut(addresses))
      reportIncomplete(request, `the answer of ${listed(addresses)} is missing`)
  }

  /** An owner cannot repair or remove the dead edge of another operator. */
  #areLeftOut(addresses: Iterable<string>): boolean {
    const statuses = this.#reports.map(({ status }) => status)
    return !this.isPrivate && [...addresses].every(one => isLeftOut(one, statuses))
  }

  #serving(): EdgeReport[] {
    const live = this.#reports.filter(({ status }) => status !== undefined)
    const named = live.filter(({ edge, status }) => status!.serving.includes(edge.address))
    return named.length > 0 ? named : live
  }

  #grant(root: string): Promise<string> {
    const { wallet, name } = this.#site
    return signedGrant(wallet, { name, root, untilAt: Date.now() + grantMs, holder: this.#channel.holder })
  }
}
